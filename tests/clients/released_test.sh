#!/usr/bin/env bash
# Runs both libraries against the daemon of 0.2.0. Ends with 77 if this clone lacks its commit.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

daemon=$(tests/released/daemon.sh 0.2.0)
for library in python node; do
  bazel run "//tests/clients:${library}_released_test" -- --released="$daemon"
done
