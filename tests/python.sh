#!/usr/bin/env bash
# python.sh ARGUMENT...: runs Debian's Python so that it finds tests.harness and slipstream_kv.
# Every test that uses the harness starts here, under Bazel too. Run it from the top of the tree:
#
#   SLIPSTREAM_BINARIES=bazel-bin tests/python.sh tests/slipctl/lock_test.py [-k PATTERN]
set -euo pipefail

if [[ ! -f tests/harness/__init__.py ]]; then
  echo "python.sh: run this from the top of the source tree" >&2
  exit 2
fi
export PYTHONPATH=$PWD:$PWD/clients/python PYTHONDONTWRITEBYTECODE=1
exec /usr/bin/python3 "$@"
