#!/usr/bin/env bash
# cmake_test.sh [PACKAGES]: a program outside builds with what tools/package.sh makes, or has made
# in PACKAGES, as docs/library.md says: with CMake and pkg-config, from the archive and the .deb.
set -euo pipefail
packages=${1:+$(realpath "$1")}
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

[[ -n $packages ]] || tools/package.sh "${packages:=$work/packages}"

mkdir "$work/tar" "$work/program"
tar --extract --file "$packages"/libslipstream-dev-*.tar.gz --directory="$work/tar" \
  --strip-components=1
dpkg-deb --extract "$packages"/libslipstream-dev_*.deb "$work/deb"
cp tests/outside/cmake/CMakeLists.txt tests/outside/first_store.cc "$work/program"
pkg_config_command=$(grep '^c++ ' docs/library.md)

# Runs $1, which opens a new store.
expect_hello() {
  local said
  said=$("$1" "$(mktemp --directory --tmpdir="$work")")
  [[ $said == hello ]] || { echo "$1 said: $said"; exit 1; }
}

for prefix in "$work/tar" "$work/deb/usr"; do
  cmake -S "$work/program" -B "$prefix/build" -DCMAKE_PREFIX_PATH="$prefix"
  cmake --build "$prefix/build"
  expect_hello "$prefix/build/first_store"

  pkgconfig=$(echo "$prefix"/lib/*/pkgconfig)
  (cd "$work/program" && PKG_CONFIG_PATH=$pkgconfig bash -c "$pkg_config_command")
  expect_hello "$work/program/first_store"
done

# pkg-config names all that the library needs, not only what this program makes use of.
read -ra libraries < <(PKG_CONFIG_PATH=$pkgconfig pkg-config --libs slipstream)
c++ -shared -o "$work/all.so" -Wl,--no-undefined \
  -Wl,--whole-archive "${libraries[@]}" -Wl,--no-whole-archive
