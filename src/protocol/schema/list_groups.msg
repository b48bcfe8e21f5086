# SPDX-License-Identifier: Apache-2.0
# All groups of this coordinator, filtered by state (v4) and type (v5).
api 16 ListGroups broker
versions 0-5
flexible 3

request
  states_filter [string] v4+
  types_filter  [string] v5+

response
  throttle_time_ms int32         v1+
  error_code       int16
  groups           [ListedGroup]
    group_id      string
    protocol_type string
    group_state   string v4+
    group_type    string v5+
  ottla_failed_partitions [int32] v3+ tag 20000  # their coordinators cannot load, so their groups are missing
