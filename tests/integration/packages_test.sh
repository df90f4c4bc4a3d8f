#!/usr/bin/env bash
# packages_test.sh [PACKAGES [TEST...]]: tries what tools/package.sh makes, or has made in PACKAGES.
# The tests are in the folder packages; a TEST is named like install_test.ArchiveTest.
#
# Those that install need root, 3 GB of memory, and the Debian mirror that this machine uses.
# Without root the others run, and the exit code is 77 if they pass.
set -euo pipefail
packages=${1:+$(realpath "$1")}
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
[[ -n $packages ]] || tools/package.sh "${packages:=$work/packages}"

mkdir "$work/tests"
unittest=(
  env PACKAGES="$packages" TEST_TMPDIR="$work/tests"
  PYTHONPATH=tests/integration:tests/integration/packages /usr/bin/python3 -B -m unittest --verbose
)
tests=("${@:2}")
if [[ ${#tests[@]} -eq 0 ]]; then
  tools/package.sh "$work/again"
  diff --recursive "$packages" "$work/again"
  tests=(contents_test processor_test shell_test install_test container_test)
fi

if [[ $EUID -eq 0 ]]; then
  # However the tests end, their processes, mounts and networks go with these namespaces. Their
  # files are in memory, as a disk takes a minute to write and remove so many.
  # shellcheck disable=SC2016
  unshare --mount --cgroup --pid --kill-child --mount-proc \
    sh -ec 'mount --types=tmpfs none "$0"; exec "$@"' "$work/tests" "${unittest[@]}" "${tests[@]}"
else
  "${unittest[@]}" "${tests[@]}"
  echo "Only root can install the packages and run the containers." >&2
  exit 77
fi
