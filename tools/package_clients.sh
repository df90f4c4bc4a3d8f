#!/usr/bin/env bash
# package_clients.sh DIRECTORY: makes the packages of the client libraries there. It needs neither
# Bazel nor the network, and one commit makes the same bytes each time.
#
#   slipstream_kv-*.whl   for pip
#   slipstream-kv-*.tgz   for npm; left out until tools/setup.sh has installed what builds it
set -euo pipefail

[[ $# -eq 1 && $1 != -* ]] || { echo "usage: tools/package_clients.sh DIRECTORY" >&2; exit 2; }
directory=$(realpath --canonicalize-missing "$1")
mkdir -p "$directory"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022

source tools/source_tree.sh
SOURCE_DATE_EPOCH=$(source_time)
export SOURCE_DATE_EPOCH

# Both are built in a copy, so that nothing is left in the tree, and nothing left there is packed.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
source_files clients proto | xargs -0 cp --parents --no-preserve=mode --target-directory="$work"
cp --no-preserve=mode LICENSE "$work/clients/python"
cp --no-preserve=mode LICENSE "$work/clients/node"

env --chdir="$work/clients/python" /usr/bin/python3 -c '
import sys, setuptools.build_meta
setuptools.build_meta.build_wheel(sys.argv[1])' "$work/wheel" >/dev/null
cp "$work"/wheel/*.whl "$directory"

if [[ -d clients/node/node_modules ]]; then
  ln -s "$PWD/clients/node/node_modules" "$work/clients/node"
  env --chdir="$work/clients/node" npm pack --offline --loglevel=error \
    --pack-destination="$directory"
else
  echo "The library for Node.js was left out: tools/setup.sh installs what builds it." >&2
fi
