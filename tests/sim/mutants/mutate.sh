#!/bin/bash
# mutate.sh SOURCE RIGHT WRONG TARGET: writes SOURCE to TARGET with WRONG in place of RIGHT.
set -euo pipefail

text=$(<"$1")
if [[ $text != *"$2"* || $text == *"$2"*"$2"* ]]; then
  echo "$1 does not have this exactly once; mend tests/sim/mutants/BUILD.bazel: $2" >&2
  exit 1
fi
printf '%s\n' "${text/"$2"/"$3"}" >"$4"
