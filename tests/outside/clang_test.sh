#!/usr/bin/env bash
# clang_test.sh [TARGET...]: clang 22 builds the TARGETs without a warning, as on a Debian without
# GCC 16. It also checks the annotations of locks, and that each include has a dependency. The
# default is what users build: both programs, one with the engine, and one with Abseil's templates.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ $# -gt 0 ]] || set -- //node:slipstreamd //cli:slipctl //examples:engine_example \
  //tests/outside:template_of_abseil

# Stays for the next run, which builds only what has changed; `bazel clean --expunge` removes it.
output=$(bazel info output_base)/clang
bazel --batch --output_base="$output" build --symlink_prefix=/ --show_progress_rate_limit=20 \
  --config=clang --compilation_mode=fastbuild --define=unity=all --copt=-Werror \
  --keep_going "$@"
