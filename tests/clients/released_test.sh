#!/usr/bin/env bash
# Runs every library against the released daemons. Ends with 77 if this clone lacks their commits.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# try VERSION ARGUMENT...: runs tests with that version's daemon. They mostly wait for it.
try() {
  local daemon jobs=$((3 * $(nproc)))
  daemon=$(tests/released/daemon.sh "$1")
  bazel test --nocache_test_results --jobs="$jobs" --local_test_jobs="$jobs" \
    --show_progress_rate_limit=20 --test_arg=--daemon="$daemon" "${@:2}"
}

# Version 0.2.0 lacks calls that most scenarios make, so it has scenarios of its own.
try 0.2.0 //tests/clients:released_tests
try 0.2.0 //tests/sessions:scenarios --test_arg=-k --test_arg=a_logout_wins
try 0.3.0 //tests/clients:scenarios //tests/sessions:scenarios
try 0.4.0 //tests/clients:scenarios //tests/sessions:scenarios
try 0.5.0 //tests/clients:scenarios //tests/sessions:scenarios
