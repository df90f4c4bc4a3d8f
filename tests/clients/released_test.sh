#!/usr/bin/env bash
# Runs every library against the released daemons. Ends with 77 if this clone lacks their commits.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# Version 0.2.0 lacks calls that most scenarios make, so it has scenarios of its own.
daemon=$(tests/released/daemon.sh 0.2.0)
bazel test //tests/clients:released_tests --test_arg=--daemon="$daemon"

daemon=$(tests/released/daemon.sh 0.3.0)
bazel test //tests/clients:scenarios --test_arg=--daemon="$daemon"
