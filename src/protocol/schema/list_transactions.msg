# SPDX-License-Identifier: Apache-2.0
# Transactions of a coordinator, filtered by state, producer, age (v1) and name pattern (v2).
api 66 ListTransactions broker
versions 0-2
flexible 0

request
  state_filters            [string]
  producer_id_filters      [int64]
  duration_filter          int64 = -1 v1+
  transactional_id_pattern string?    v2+

response
  throttle_time_ms      int32
  error_code            int16
  unknown_state_filters [string]
  transaction_states    [TransactionState]
    transactional_id  string
    producer_id       int64
    transaction_state string
  ottla_failed_partitions [int32] tag 20000  # their coordinators cannot load, so their transactions are missing
