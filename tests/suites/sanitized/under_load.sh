#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# under_load.sh PRESET: builds the program with a sanitizer, and runs the mix of the endurance suite on it. Any report of
# a node or a command fails.
set -euo pipefail
cd "$(dirname "$0")/../../.."
./dev install llvm
./dev build "$1" ottla
reports=$PWD/build/$1/reports
rm -rf "$reports"
mkdir "$reports"
options=log_path=$reports/report:external_symbolizer_path=/usr/lib/$(./dev packages llvm)/bin/llvm-symbolizer
status=0
ASAN_OPTIONS=$options UBSAN_OPTIONS=$options:print_stacktrace=1 TSAN_OPTIONS=$options OTTLA=$PWD/build/$1/ottla \
    tests/suites/endurance/run --sanitized --minutes 1 --topics 1200 || status=$?
if [[ -n $(ls "$reports") ]]; then
    head -150 "$reports"/*
    status=1
fi
exit "$status"
