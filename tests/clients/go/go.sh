#!/usr/bin/env bash
# go.sh ARGUMENT...: runs `go ARGUMENT...` without a network, in a module that has the programs of
# this folder and takes the library as a user's module does. For example:
#
#   tests/clients/go/go.sh vet ./... slipstream slipstream/v1
#   tests/clients/go/go.sh run ./get_benchmark 127.0.0.1:7401
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
library=$(cd "$here/../../../clients/go" && pwd)
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

# The module's go.mod names paths of this machine, so it is made anew each time.
cp --recursive --dereference "$here"/{driver,get_benchmark} "$work"
cd "$work"
printf 'module tests\n\ngo 1.19\n' >go.mod
export GOPROXY=off
go mod edit -require=slipstream@v0.0.0 -replace=slipstream="$library"
"$library/use_debian_packages.sh"
go "$@"
