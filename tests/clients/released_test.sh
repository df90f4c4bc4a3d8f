#!/usr/bin/env bash
# Runs both libraries against the daemon of 0.2.0. Ends with 77 if this clone lacks its commit.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

daemon=${XDG_CACHE_HOME:-$HOME/.cache}/slipstream
daemon+=/65b7fa199543c0b9c29cc0f3802af6e3f34a6521/slipstreamd
# The test of the upgrade builds that daemon, and leaves it there.
[[ -x $daemon ]] || tests/released/upgrade_test.sh 0.2.0
for library in python node; do
  bazel run "//tests/clients:${library}_released_test" -- --released="$daemon"
done
