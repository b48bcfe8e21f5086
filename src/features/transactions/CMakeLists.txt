ottla_module(transactions
    SOURCES handlers/producer_ids.cc handlers/transaction_admin.cc handlers/transactions.cc state/transaction.cc
        state/transaction_rules.cc state/transactions.cc state/transactions_admin.cc transaction_calls.cc
        transaction_coordinators.cc transaction_entry.cc transaction_markers.cc transaction_peers.cc)
