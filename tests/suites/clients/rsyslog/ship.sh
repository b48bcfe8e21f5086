#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# ship.sh produce BOOTSTRAP: appends standard input to a file, which rsyslog follows until the input ends.
set -euo pipefail
export BOOTSTRAP=$2 INPUT=$PWD/input.txt
: >"$INPUT"
{ cat >>"$INPUT"; kill $$; } <&0 &
exec /usr/sbin/rsyslogd -n -iNONE -f "$(dirname "$0")/rsyslog.conf" >&2
