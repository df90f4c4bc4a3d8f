#!/usr/bin/env bash
# run.sh SLIPSTREAMD SLIPCTL [ARGUMENT...]: runs the table against these programs, without Bazel.
# The ARGUMENTs are those of table_test.py.
set -euo pipefail

if [[ $# -lt 2 || ! -x $1 || ! -x $2 ]]; then
  sed -n '2,3s/^# //p' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
binaries=$(mktemp --directory)
trap 'rm -r "$binaries"' EXIT
# They are copied, so that a build may replace them meanwhile.
install -D "$1" "$binaries/node/slipstreamd"
install -D "$2" "$binaries/cli/slipctl"
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
mkdir -p "$binaries/tests/faults"
for library in tests/faults/{clock_offset,disk_trouble}; do
  "${CXX:-g++}" -std=c++23 -O1 -shared -fPIC "$library.cc" -o "$binaries/$library.so"
done
SLIPSTREAM_BINARIES=$binaries tests/python.sh tests/faults/table/table_test.py "${@:3}"
