#!/usr/bin/env bash
# Runs the tests that stand beside the library. They start daemons of their own.
set -euo pipefail

SLIPSTREAM_BINARIES=$PWD TMPDIR=$TEST_TMPDIR exec tests/clients/go/race/library_tests "$@"
