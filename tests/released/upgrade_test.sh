#!/usr/bin/env bash
# upgrade_test.sh: upgrades clusters and edges of the last release to this tree:
# tests/faults/upgrade_test.py. Ends with 77 if this clone lacks the release's commit.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

if [[ $# -ne 0 ]]; then
  echo "usage: tests/released/upgrade_test.sh" >&2
  exit 2
fi

daemon=$(tests/released/daemon.sh)
bazel run //tests/faults:upgrade_test -- --released="$daemon"
