#!/usr/bin/env bash
# browser_test.sh [PLAYWRIGHT_FLAG...]: how Bazel runs the tests in test/.
set -euo pipefail
export SLIPSTREAM_BINARIES=$PWD HOME=$TEST_TMPDIR
cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")"
[[ -d node_modules ]] || { echo "The page's packages are missing: run tools/setup.sh"; exit 1; }
exec node_modules/.bin/playwright test --project=tests "$@"
