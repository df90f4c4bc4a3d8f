#!/usr/bin/env bash
# daemon.sh: prints the path of the daemon of the last release, which it builds if need be. Ends
# with 77 if this clone lacks the release's commit.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly version=0.6.0 commit=14bb4e2de20e10c9f00aa4914844bae0890cb9ab

if [[ $# -ne 0 ]]; then
  echo "usage: tests/released/daemon.sh" >&2
  exit 2
fi

# A commit never changes, so its daemon is kept for all later runs, and for all clones.
folder=${XDG_CACHE_HOME:-$HOME/.cache}/slipstream/$commit
daemon=$folder/slipstreamd
# The tree may belong to another user, as in a container; git is only asked to read it.
git=(git -c safe.directory='*')

build_daemon() (
  work=$(mktemp -d)
  trap 'chmod -R u+w "$work"; rm -rf "$work"' EXIT
  mkdir "$work/tree"
  "${git[@]}" archive "$commit" | tar --extract --directory="$work/tree"
  # It chooses the compiler on a machine without GCC 16.
  [[ ! -f compiler.bazelrc ]] || cp compiler.bazelrc "$work/tree"
  cd "$work/tree"
  # The cache has few of a release's optimized objects once the tree has moved on. So it is cheaper
  # to optimize nothing, and to join all files of each folder. GCC 16 rejects an assertion of
  # Debian's Abseil, so those are off.
  bazel --batch --output_base="$work/output" build --show_progress_rate_limit=20 \
    --compilation_mode=dbg --copt=-g0 --copt=-DNDEBUG --define=unity=all //node:slipstreamd
  # A copy that was interrupted must not pass for the daemon.
  install bazel-bin/node/slipstreamd "$daemon.part"
  mv "$daemon.part" "$daemon"
)

# If another run is building it, this one waits for that.
mkdir -p "$folder"
exec {lock}<"$folder"
if ! flock --nonblock "$lock"; then
  echo "Waiting for another process, which builds the daemon of $version." >&2
  flock "$lock"
fi

if [[ ! -x $daemon ]]; then
  if ! "${git[@]}" cat-file -e "$commit" 2>/dev/null; then
    echo "This clone lacks commit $commit, version $version. To get it: git fetch --unshallow" >&2
    exit 77
  fi
  build_daemon >&2
fi
echo "$daemon"
