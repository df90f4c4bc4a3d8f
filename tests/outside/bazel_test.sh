#!/usr/bin/env bash
# bazel_test.sh: another workspace takes this repository as docs/library.md says. It runs a program
# with the engine, and a node with two clients.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# Stays for the next run, which builds only what has changed; `bazel clean --expunge` removes it.
outside=$(bazel info output_base)/outside
repository=$outside/slipstream.git
workspace=$outside/workspace
bazel=(bazel --batch --output_base="$outside/output")

# What stands in this tree, as a commit of its own. So a change can be tried before it is committed,
# and the history may be cut, as in a shallow clone. The same files make the same commit.
rm -rf "$repository" "$workspace"
git init --quiet --bare "$repository"
git=(git --git-dir="$repository" --work-tree=. -c user.name=test -c user.email=test@localhost)
"${git[@]}" add --all
GIT_AUTHOR_DATE='@0 +0000' GIT_COMMITTER_DATE='@0 +0000' \
  "${git[@]}" commit --quiet --no-gpg-sign --message="The tree under test"
commit=$("${git[@]}" rev-parse HEAD)

cp -r tests/outside/bazel "$workspace"
cp tests/outside/first_store.cc "$workspace"
sed -i "s|COMMIT|$commit|; s|URL|file://$repository|" "$workspace/WORKSPACE"
cd "$workspace"

# Debian switches sandbox_debug on, which says much about each action.
flags=(--nosandbox_debug --show_progress_rate_limit=20)
# These objects are shared between clones in the same way as those of .bazelrc.
flags+=('--disk_cache=~/.cache/slipstream/objects' --host_platform=@slipstream//bazel:host
  --modify_execution_info=CppLink=+no-cache)

store=$(mktemp -d)
trap 'rm -rf "$store"' EXIT
said=$("${bazel[@]}" run "${flags[@]}" //:first_store -- "$store")
[[ $said == hello ]] || { echo "first_store said: $said"; exit 1; }
"${bazel[@]}" test "${flags[@]}" --keep_going --nocache_test_results --test_output=errors //...
