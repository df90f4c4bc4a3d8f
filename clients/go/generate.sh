#!/usr/bin/env bash
# generate.sh [--check]: generates the package v1 from the protos, or checks that it is current. It
# takes the plugins of Debian 12, as later ones make code that needs a later gRPC.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

[[ $* == "" || $* == --check ]] || { echo "usage: generate.sh [--check]" >&2; exit 2; }
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

protoc -I../../proto --go_out="$work" --go-grpc_out="$work" slipstream/v1/{kv,admin}.proto
made=$work/slipstream/v1

if [[ $* == "" ]]; then
  cp "$made"/* v1
elif ! diff --recursive --brief "$made" v1; then
  echo "Run clients/go/generate.sh" >&2
  exit 1
fi
