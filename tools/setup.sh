#!/usr/bin/env bash
# setup.sh [--build-only | --all]: installs what is not there yet, from Debian's packages and npm.
# It needs root only when a Debian package is missing.
#
#   --build-only   for the build and tools/package.sh, on Debian 12 or 13
#   no argument    also for tools/test.sh, on Debian 12
#   --all          also for tools/test.sh --all and the benchmarks, on Debian 12
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

case $* in
  --build-only) for_tests=false for_all=false ;;
  "") for_tests=true for_all=false ;;
  --all) for_tests=true for_all=true ;;
  *)
    echo "usage: tools/setup.sh [--build-only | --all]" >&2
    exit 2
    ;;
esac

# Each is named in bazel/deps. Those for tests are among them because Bazel's list of the system's
# headers is an input of every object: to add them later would throw the first build away.
libraries=(
  libabsl-dev libbenchmark-dev libcli11-dev libevent-dev libgmock-dev libgrpc++-dev libgtest-dev
  libhiredis-dev libisal-dev liblua5.1-0-dev liblz4-dev libprotobuf-dev libspdlog-dev libssl-dev
  libtomlplusplus-dev liburing-dev libzstd-dev nlohmann-json3-dev
)
packages=(
  bazel-bootstrap bazel-rules-java bazel-rules-proto binutils clang dpkg-dev g++ git lld pkgconf
  protobuf-compiler protobuf-compiler-grpc python3 python3-setuptools python3-wheel
  "${libraries[@]}"
)

if $for_tests; then
  # The checks, and the sanitizers.
  packages+=(clang-format-14 flake8 libclang-rt-14-dev mypy shellcheck)
  # What tests call nodes with, and cut their networks with.
  packages+=(curl iproute2 openssl python3-django python3-grpcio python3-protobuf)
  # A machine may have its own Node.js, which Debian's would not improve.
  command -v node >/dev/null || packages+=(nodejs)
  command -v npm >/dev/null || packages+=(npm ca-certificates)
fi

# Some of these ask for the exact version of systemd, login or perl, and so may upgrade them.
if $for_all; then
  # What tests/bench compares with. Not redis-server, which would start a service: redis-tools holds
  # the same program under the name redis-check-rdb.
  packages+=(etcd-server fio libleveldb-dev liblmdb-dev libtkrzw-dev redis-tools)
  # What tests/outside builds with.
  packages+=(clang-19 cmake)
  # What tests/integration/packages checks, installs and runs the packages with.
  packages+=(
    bash-completion buildah dnsmasq-base fish lintian mandoc mmdebstrap python3-seccomp python3-yaml
    qemu-user-static systemd systemd-container zsh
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
  # What the Go library is generated, built and tested with.
  packages+=(
    golang-github-golang-protobuf-1-5-dev golang-go golang-google-grpc-dev protoc-gen-go
    protoc-gen-go-grpc
  )
  # The browser for the page.
  packages+=(chromium fonts-dejavu-core)
fi

# Packages ask policy-rc.d before they start a service. A machine that has its own keeps it.
without_starting_services() (
  policy=/usr/sbin/policy-rc.d
  if [[ ! -e $policy ]]; then
    trap 'rm "$policy"' EXIT
    printf '#!/bin/sh\nexit 101\n' >"$policy"
    chmod 755 "$policy"
  fi
  "$@"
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

# buf, which lints the API, and what builds and tests the library for Node.js and the page.
install_npm_packages() {
  local folder
  for folder in tools/buf clients/node node/page/web; do
    # npm writes this file last, so an interrupted install is made again.
    [[ $folder/node_modules/.package-lock.json -nt $folder/package-lock.json ]] ||
      npm --prefix "$folder" ci --ignore-scripts --no-audit --no-fund
  done
}

# Bazel remembers which libraries were missing, and lists the system's headers once for each output
# base, for layering_check. A list made before a library was installed, even from another checkout
# at this path, does not know its headers.
refresh_bazel() {
  local header_list unlisted
  header_list="$(bazel info output_base)/external/local_config_cc/module.modulemap"
  [[ -e $header_list ]] || return 0
  unlisted=$(dpkg --listfiles "${libraries[@]}" | sort -u | grep '^/usr/include/.*\.h$' |
    grep --invert-match --line-regexp --fixed-strings \
      --file=<(sed --quiet 's/.*"\(.*\)"$/\1/p' "$header_list")) || true
  if [[ -n $unlisted ]]; then
    bazel sync --configure
  else
    bazel sync --only=system_libraries
  fi
}

install_debian_packages
refresh_bazel
if $for_tests; then
  command -v promtool >/dev/null || install_promtool
  install_npm_packages
fi
