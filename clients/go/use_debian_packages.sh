#!/usr/bin/env bash
# use_debian_packages.sh: lets the Go module in the current directory take gRPC and what that needs
# from Debian's golang-google-grpc-dev, so that it builds without a network.
set -euo pipefail

[[ $# -eq 0 ]] || { echo "usage: use_debian_packages.sh" >&2; exit 2; }
for module in github.com/golang/protobuf golang.org/x/{net,sys,text} \
  google.golang.org/{genproto,grpc,protobuf}; do
  directory=/usr/share/gocode/src/$module
  if [[ ! -f $directory/go.mod ]]; then
    echo "$directory is missing: install golang-google-grpc-dev" >&2
    exit 1
  fi
  # A directory stands for any version. With one above all real ones, Go sees no need to fetch the
  # other modules that these name.
  go mod edit -require="$module@v1.999.0" -replace="$module=$directory"
done
