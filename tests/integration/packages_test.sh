#!/usr/bin/env bash
# packages_test.sh [PACKAGES [TEST...]]: tries what tools/package.sh makes, or has made in PACKAGES.
# The tests are in the folder packages; a TEST is named like install_test.ArchiveTest. Without one,
# all of them run. arm64_test takes its packages from PACKAGES/arm64, and makes them if need be.
#
# Those that install need root, 6 GB of memory, and the Debian mirror that this machine uses.
# Without root the others run, and the exit code is 77 if they pass.
set -euo pipefail
packages=${1:+$(realpath "$1")}
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
[[ -n $packages ]] || tools/package.sh "${packages:=$work/packages}"

tests=("${@:2}")
[[ ${#tests[@]} -gt 0 ]] ||
  tests=({contents,processor,shell,install,container,sources,arm64}_test)
sysroot=
if [[ ${tests[*]} == *arm64_test* ]]; then
  [[ -d $packages/arm64 ]] || tools/package.sh --arm64 "$packages/arm64"
  sysroot=$(tools/sysroot.sh)
fi

mkdir "$work/tests"
unittest=(
  env PACKAGES="$packages" SYSROOT="$sysroot" TEST_TMPDIR="$work/tests"
  tests/python.sh -m unittest --verbose "${tests[@]/#/tests.integration.packages.}"
)

if [[ $EUID -eq 0 ]]; then
  # However the tests end, their processes, mounts and networks go with these namespaces. Their
  # files are in memory, as a disk takes a minute to write and remove so many.
  # shellcheck disable=SC2016
  unshare --mount --cgroup --pid --kill-child --mount-proc \
    sh -ec 'mount --types=tmpfs none "$0"; exec "$@"' "$work/tests" "${unittest[@]}"
else
  "${unittest[@]}"
  echo "Only root can install the packages and run the containers." >&2
  exit 77
fi
