#!/usr/bin/env bash
# greet_node_test.sh SLIPSTREAMD GREET_NODE SLIPCTL: a node starts, the program greets it, and
# slipctl reads the greeting.
set -euo pipefail

mkfifo "$TEST_TMPDIR/ready"
"$1" --listen=127.0.0.1:0 --data-dir="$TEST_TMPDIR/node" >"$TEST_TMPDIR/ready" &
trap 'kill "$!"; wait' EXIT
# "slipstreamd listening on ADDRESS", and more.
read -r _ _ _ address _ <"$TEST_TMPDIR/ready"

said=$("$2" "$address")
[[ $said == hello ]] || { echo "greet_node said: $said"; exit 1; }
said=$("$3" --endpoint="$address" get greeting)
[[ $said == hello ]] || { echo "slipctl said: $said"; exit 1; }
