#!/usr/bin/env bash
# clang_test.sh [TARGET...]: clang 19, the compiler of Debian 13, builds the TARGETs without a
# warning. It also finds includes without a dependency that clang 14 lets pass. The default is what
# users build: both programs, a program with the engine, and one that links a template of Abseil.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ $# -gt 0 ]] || set -- //node:slipstreamd //cli:slipctl //examples:engine_example \
  //tests/outside:template_of_abseil

# Stays for the next run, which builds only what has changed; `bazel clean --expunge` removes it.
output=$(bazel info output_base)/clang-19
bazel --batch --output_base="$output" build --symlink_prefix=/ --show_progress_rate_limit=20 \
  --repo_env=CC=clang-19 --compilation_mode=fastbuild --define=unity=all --copt=-Werror \
  --keep_going "$@"
