#!/usr/bin/env bash
# setup.sh [--build-only | --arm64 | --all]: installs what is not there yet, from Debian's packages
# and npm. It needs root only when a Debian package is missing. Debian has neither Node.js 26, which
# the tests need, nor CMake 4.4, which --all needs. Where GCC 16 is missing, clang 22 is used.
#
#   --build-only   for the build and tools/package.sh, on Debian 12 or 13
#   --arm64        also for tools/package.sh --arm64
#   no argument    for the build and tools/test.sh, on Debian 12
#   --all          for all of these, tools/test.sh --release and the benchmarks, on Debian 12
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

for_arm64=false for_tests=false for_all=false
case $* in
  --build-only) ;;
  --arm64) for_arm64=true ;;
  "") for_tests=true ;;
  --all) for_arm64=true for_tests=true for_all=true ;;
  *)
    echo "usage: tools/setup.sh [--build-only | --arm64 | --all]" >&2
    exit 2
    ;;
esac

if $for_tests; then
  tools/supported_system.sh "tools/test.sh${*:+ $*}" 12
elif $for_arm64; then
  tools/supported_system.sh "tools/package.sh --arm64" 12 13
else
  tools/supported_system.sh tools/package.sh 12 13
fi

# has_version PROGRAM LEAST: whether the PROGRAM is installed, in that version or a later one.
has_version() {
  local version
  command -v "$1" >/dev/null || return 1
  version=$("$1" --version | grep --only-matching --extended-regexp '[0-9]+(\.[0-9]+)+' | sed -n 1p)
  dpkg --compare-versions "${version:-0}" ge "$2"
}

require_version() {
  has_version "$1" "$2" && return
  echo "setup.sh: the tests need $1 $2 or later in $PATH, and Debian has no such package." >&2
  exit 1
}

# Tests have the PATH of .bazelrc.
! $for_tests || PATH=/usr/local/bin:/usr/bin:/bin require_version node 26
! $for_all || require_version cmake 4.4

mapfile -t libraries < <(grep --invert-match '^#' bazel/deps/debian_packages.txt)
packages=(
  bazel-bootstrap bazel-rules-java bazel-rules-proto binutils dpkg-dev g++ git lld pkgconf
  protobuf-compiler protobuf-compiler-grpc python3 python3-setuptools python3-wheel
  "${libraries[@]}"
)

if has_version gcc 16; then
  rm -f compiler.bazelrc
else
  packages+=(clang-22)
  echo "common --repo_env=CC=clang-22" >compiler.bazelrc
fi

if $for_arm64; then
  # They compile its programs, strip them, and run them for their manual pages.
  packages+=(binutils-aarch64-linux-gnu clang-22 qemu-user-static)
fi

if $for_tests; then
  # The checks, and the sanitizers.
  packages+=(clang-22 clang-format-22 clang-tidy-22 flake8 libclang-rt-22-dev mypy shellcheck)
  # What tests call nodes with, and make their hosts and networks with.
  packages+=(curl iproute2 mount openssl python3-django python3-grpcio python3-protobuf)
fi

# Some of these ask for the exact version of systemd, login or perl, and so may upgrade them.
if $for_all; then
  # What tests/bench compares with. Not redis-server, which would start a service: redis-tools holds
  # the same program under the name redis-check-rdb.
  packages+=(etcd-server fio libleveldb-dev liblmdb-dev libtkrzw-dev redis-tools)
  # What tests/integration/packages checks, installs and runs the packages with.
  packages+=(
    bash-completion buildah dnsmasq-base fish lintian mandoc mmdebstrap python3-seccomp python3-yaml
    systemd systemd-container zsh
  )
  # Debian's kubectl cannot be installed beside that of another package.
  command -v kubectl >/dev/null || packages+=(kubernetes-client)
  # What tests/clients installs the wheel with, and runs the library under.
  packages+=(python3-gevent python3-pip)
  # What tests/sessions runs Django under.
  packages+=(gunicorn)
  # What it reaches the Redis port with.
  packages+=(
    haproxy php-cli php-illuminate-redis php-redis python3-django-redis python3-flask-session
    ruby-activesupport ruby-redis
  )
  # What tests/programs runs against that port.
  packages+=(php-predis php-symfony-cache php-symfony-lock python3-limits)
  # What the Go library is generated, built and tested with.
  packages+=(
    golang-github-golang-protobuf-1-5-dev golang-go golang-google-grpc-dev protoc-gen-go
    protoc-gen-go-grpc
  )
  # What slipctl sync configures.
  packages+=(nginx)
  # The browser for the page.
  packages+=(chromium fonts-dejavu-core)
fi

# Packages ask policy-rc.d before they start a service. A machine that has its own keeps it. Ours
# refuses only what this script installs, so it does no harm if a kill leaves it behind.
without_starting_services() (
  policy=/usr/sbin/policy-rc.d
  if [[ ! -e $policy ]]; then
    trap 'rm "$policy"' EXIT
    printf '#!/bin/sh\n[ -z "$%s" ] || exit 101\n' SLIPSTREAM_SETUP >"$policy"
    chmod 755 "$policy"
  fi
  SLIPSTREAM_SETUP=1 "$@"
)

install_debian_packages() {
  local package status missing=()
  for package in "${packages[@]}"; do
    status=$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null) || true
    [[ $status == installed ]] || missing+=("$package")
  done
  [[ ${#missing[@]} -gt 0 ]] || return 0

  local install=(apt-get install --yes --no-install-recommends "${missing[@]}")
  if [[ $EUID -ne 0 ]]; then
    echo "Packages are missing. As root, run:" >&2
    echo "  apt-get update && ${install[*]}" >&2
    exit 1
  fi
  apt-get update
  DEBIAN_FRONTEND=noninteractive without_starting_services "${install[@]}"
  # Only their programs are wanted: the next boot is not to start them either.
  [[ " ${missing[*]} " != *" etcd-server "* ]] || systemctl disable etcd.service
  [[ " ${missing[*]} " != *" haproxy "* ]] || systemctl disable haproxy.service
  [[ " ${missing[*]} " != *" nginx "* ]] || systemctl disable nginx.service
}

# promtool checks the metrics. Its package would start a server and bring along that server's pages,
# so only the program is taken out of it.
install_promtool() (
  if [[ $EUID -ne 0 ]]; then
    echo "promtool is missing. As root, run tools/setup.sh" >&2
    exit 1
  fi
  folder=$(mktemp -d)
  trap 'rm -r "$folder"' EXIT
  cd "$folder"
  apt-get update
  apt-get -o APT::Sandbox::User=root download prometheus
  dpkg-deb --fsys-tarfile prometheus_*.deb |
    tar --extract --directory=/usr/local --strip-components=2 ./usr/bin/promtool
)

install_npm_packages() {
  local folder
  for folder in "$@"; do
    # npm writes this file last, so an interrupted install is made again.
    [[ $folder/node_modules/.package-lock.json -nt $folder/package-lock.json ]] ||
      npm --prefix "$folder" ci --ignore-scripts --no-audit --no-fund
  done
}

install_debian_packages
# A server of Bazel remembers which libraries were missing, and their versions.
bazel sync --only=system_libraries
if $for_tests; then
  command -v promtool >/dev/null || install_promtool
  # buf, which lints the API, and what builds and tests the library for Node.js and the page.
  install_npm_packages tools/buf clients/node node/page/web
fi
if $for_all; then
  install_npm_packages tests/programs
fi
