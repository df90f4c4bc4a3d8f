#!/usr/bin/env bash
# build_ahead.sh: makes the builds that `tools/test.sh --all` needs beside the main one, with only
# the processor time that nothing else wants. That script starts it, in a session of its own.
#
# Many tests wait for a cluster rather than compute, and these builds fill those gaps. Each leaves
# its result for a later check. One that fails here fails there again, and is reported there.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Linux may share the processors among sessions first, and heed a priority only within each. So this
# session's share is lowered too, and no build may leave it by starting a server of Bazel.
read -r _ _ _ _ _ session _ </proc/$$/stat
if [[ $session -eq $$ && -w /proc/self/autogroup ]]; then
  echo 19 >/proc/self/autogroup
fi

build() {
  local begin=$SECONDS status=0
  chrt --idle 0 "$@" >/dev/null 2>&1 || status=$?
  echo "Built ahead in $((SECONDS - begin)) s, with exit code $status: $*"
}

build tests/released/daemon.sh 0.3.0
build tests/outside/bazel_test.sh --build-only
build tests/outside/clang_test.sh
