#!/usr/bin/env bash
# Runs every library against the released daemons. Ends with 77 if this clone lacks their commits.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# Version 0.2.0 lacks calls that most scenarios make, so it has scenarios of its own.
daemon=$(tests/released/daemon.sh 0.2.0)
bazel test //tests/clients:released_tests --test_arg=--daemon="$daemon"
bazel test //tests/sessions:scenarios --test_arg=--daemon="$daemon" \
  --test_arg=-k --test_arg=a_logout_wins

for version in 0.3.0 0.4.0; do
  daemon=$(tests/released/daemon.sh "$version")
  bazel test //tests/clients:scenarios //tests/sessions:scenarios --test_arg=--daemon="$daemon"
done
