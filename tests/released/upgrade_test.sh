#!/usr/bin/env bash
# upgrade_test.sh VERSION: upgrades a cluster of a released version to this tree:
# tests/faults/upgrade_test.py. Ends with 77 if this clone lacks the version's commit.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

case $* in
  0.1.0) test=FromVersionWithoutLevelsTest ;;
  0.2.0) test=FromVersionWithLevelsTest ;;
  0.3.0) test=FromVersionWithEpochsTest ;;
  0.4.0) test=FromVersionWithMirrorsTest ;;
  0.5.0) test=FromVersionWithListsTest ;;
  *)
    echo "usage: tests/released/upgrade_test.sh 0.1.0|0.2.0|0.3.0|0.4.0|0.5.0" >&2
    exit 2
    ;;
esac

daemon=$(tests/released/daemon.sh "$1")
bazel run //tests/faults:upgrade_test -- --released="$daemon" "$test"
