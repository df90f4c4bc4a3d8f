#!/usr/bin/env bash
# daemon.sh VERSION: prints the path of the daemon of a released version, which it builds if need
# be. Ends with 77 if this clone lacks the version's commit.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

unity=on
case $* in
  0.1.0) commit=0ae8f426a64aca828c39f7a16e608f05603d58c2 ;;
  0.2.0) commit=65b7fa199543c0b9c29cc0f3802af6e3f34a6521 ;;
  0.3.0) commit=d7ffaaa87f41fbab61955dc0930653653b1c6ecb ;;
  0.4.0) commit=5998ed930cb5f09c7e85da19bafe19e8fdac0aa0 unity=all ;;
  0.5.0) commit=a1a95b253a678781ccb7b1be8a7e579e30d10cd3 unity=all ;;
  *)
    echo "usage: tests/released/daemon.sh 0.1.0|0.2.0|0.3.0|0.4.0|0.5.0" >&2
    exit 2
    ;;
esac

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
  cd "$work/tree"
  # Only this mode leaves all files of those versions unoptimized. Each version joins as many of its
  # files as it can: the first two know no unity builds.
  bazel --batch --output_base="$work/output" build --show_progress_rate_limit=20 \
    --compilation_mode=dbg --copt=-g0 --define=unity="$unity" //node:slipstreamd
  # A copy that was interrupted must not pass for the daemon.
  install bazel-bin/node/slipstreamd "$daemon.part"
  mv "$daemon.part" "$daemon"
)

# If another run is building it, this one waits for that.
mkdir -p "$folder"
exec {lock}<"$folder"
if ! flock --nonblock "$lock"; then
  echo "Waiting for another process, which builds the daemon of $1." >&2
  flock "$lock"
fi

if [[ ! -x $daemon ]]; then
  if ! "${git[@]}" cat-file -e "$commit" 2>/dev/null; then
    echo "This clone lacks commit $commit, version $1. To get it: git fetch --unshallow" >&2
    exit 77
  fi
  build_daemon >&2
fi
echo "$daemon"
