ottla_module(transactions PROTOCOL
    UNIT handlers/apis.cc handlers/producer_ids.cc handlers/transaction_admin.cc producer_id_allocator.cc
        state/transaction.cc state/transactions_admin.cc transaction_calls.cc transaction_peers.cc
        state/transaction_rules.cc
    UNIT handlers/transactions.cc transaction_coordinators.cc transaction_entry.cc transaction_markers.cc
        state/transactions.cc)
