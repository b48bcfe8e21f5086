#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# ship_json.sh SHIPPER... produce BOOTSTRAP: appends the numbers on standard input to a file of JSON lines, which the
# shipper follows until the input ends. Its configuration finds INPUT and BOOTSTRAP in the environment.
set -euo pipefail
export BOOTSTRAP=${*: -1} INPUT=$PWD/input.json
# These shippers cannot be told a partition. FNV-1a hashes these keys to the partitions 0 to 5.
keys=(ab aa aj ag af ac)
: >"$INPUT"
{
    while read -r number; do
        printf '{"key": "%s", "number": "%s"}\n' "${keys[number % 6]}" "$number"
    done >>"$INPUT"
    kill $$
} <&0 &
exec "${@:1:$#-2}" >&2
