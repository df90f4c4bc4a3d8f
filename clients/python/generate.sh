#!/usr/bin/env bash
# generate.sh [--check]: generates slipstream_kv/_generated from the .proto files, or checks that it
# is current. It takes Debian 12's protoc, as a later one makes code that needs a later protobuf.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

[[ $* == "" || $* == --check ]] || { echo "usage: generate.sh [--check]" >&2; exit 2; }
target=slipstream_kv/_generated
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

protoc -I../../proto --python_out="$work" --pyi_out="$work" --grpc_out="$work" \
  --plugin=protoc-gen-grpc="$(command -v grpc_python_plugin)" slipstream/v1/{admin,kv}.proto
made=$work/slipstream/v1
sed --in-place 's/^from slipstream\.v1 import /from . import /' "$made"/*.py*
# A message of admin.proto has a field `self`, for which protoc writes a stub that is no Python.
sed --in-place 's/def __init__(self, \(.*, self: \)/def __init__(this, \1/' "$made/admin_pb2.pyi"
echo '"""Made from the .proto files by generate.sh."""' >"$made/__init__.py"

if [[ $* == "" ]]; then
  cp "$made"/* "$target"
elif ! diff --recursive --brief --exclude=__pycache__ "$made" "$target"; then
  echo "Run clients/python/generate.sh" >&2
  exit 1
fi
