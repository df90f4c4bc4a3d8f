#!/usr/bin/env bash
# package.sh [--arm64] [DIRECTORY]: makes the packages there, or in dist. One commit makes the same
# bytes each time. They are for this machine's architecture; with --arm64 they are for that one, and
# go to dist/arm64.
#
#   slipstream_*.deb      for the Debian that makes it: the daemon and its service
#   slipctl_*.deb         for the same: the command line, and the services for backups and folders
#   slipstream-*.tar.gz   both; if made on Debian 12, for any Linux with glibc 2.34 or later
#   libslipstream-dev*    the engine as a static library, in both forms: docs/library.md
#   slipstream?kv-*       the client libraries, by package_clients.sh: docs/clients.md
#
# The first three have the manual and the changelog in share/doc.
set -euo pipefail
shopt -s inherit_errexit

native=$(dpkg --print-architecture)
architecture=$native dist=dist
if [[ ${1-} == --arm64 ]]; then
  architecture=arm64 dist=dist/arm64
  shift
fi
if [[ $# -gt 1 || ${1-} == -* ]]; then
  echo "usage: tools/package.sh [--arm64] [DIRECTORY]" >&2
  exit 2
fi
repository=$(dirname "${BASH_SOURCE[0]}")/..
directory=$(realpath --canonicalize-missing "${1-$repository/$dist}")
mkdir -p "$directory"
cd "$repository"
umask 022

source tools/source_tree.sh

version=$(sed -n 's/.* kProgramVersion = "\(.*\)";/\1/p' base/program_version.h)
triplet=$(dpkg-architecture --host-arch "$architecture" --query DEB_HOST_MULTIARCH 2>/dev/null)

# Where the libraries of that architecture are, and what builds, strips and runs its programs.
if [[ $architecture == "$native" ]]; then
  root=
  bazel=(bazel) flags=(--config=opt) strip=strip run=()
else
  tools/setup.sh --arm64
  root=$(tools/sysroot.sh)
  # An output base of its own leaves the native build as it is.
  bazel=(bazel --batch --output_base="$(bazel info output_base)/arm64")
  flags=(--config=opt --repo_env=CC="$root/bin/clang" --symlink_prefix=/)
  export PKG_CONFIG=$root/bin/pkg-config DPKG_ADMINDIR=$root/var/lib/dpkg DEB_HOST_ARCH=arm64
  strip=$triplet-strip run=(/usr/bin/qemu-aarch64-static -L "$root")
fi

# The library works only with the release of Abseil that it was compiled with, such as 20220623.
abseil=$("${PKG_CONFIG:-pkg-config}" --modversion absl_base)
maintainer=$(source_author)
SOURCE_DATE_EPOCH=$(source_time)
export SOURCE_DATE_EPOCH
date=$(date --utc --rfc-email --date="@$SOURCE_DATE_EPOCH")
day=$(date --utc --iso-8601 --date="@$SOURCE_DATE_EPOCH")
# A tree for each package.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The packages wait here until all are whole.
made=$work/made
mkdir "$made"

# Libraries of headers alone, which are compiled into the programs however these are linked.
compiled_in=(libcli11-dev libfmt-dev libspdlog-dev libtomlplusplus-dev nlohmann-json3-dev)

# Prints the template $1, filled in.
fill() {
  sed "s|@VERSION@|$version|; s|@ARCHITECTURE@|$architecture|; s|@KIBIBYTES@|${kibibytes-}|
    s|@MAINTAINER@|$maintainer|; s|@DATE@|$date|; s|@DAY@|$day|
    s|@ABSEIL@|$abseil|; s|@ABSEIL_NEXT@|$((abseil + 1))|
    s/@LIBRARIES@/${libraries-}/" "$1"
}

# Writes standard input to the file $1, and makes its folders.
put() {
  mkdir -p "$(dirname "$1")"
  cat >"$1"
}

# Copies the headers that Bazel's public labels name, and all of ours that these include, to $1.
copy_headers() {
  mkdir -p "$1/storage"
  cp storage/public/*.h "$1/storage"
  "${bazel[@]}" query 'attr(visibility, "//visibility:public", //base:all + //storage:all)' |
    sed 's|^//\(.*\):\(.*\)|#include "\1/\2.h"|' |
    c++ -std=c++23 -x c++ -MM -I"$1" -I. - |
    grep --only-matching --extended-regexp '(^| )(base|storage)/[^ ]+' | sort --unique |
    xargs cp --parents --target-directory="$1"
}

# Fills the tree $1 with the engine as a library.
put_library() {
  local usr=$1/usr library=$1/usr/lib/$triplet
  mkdir -p "$library/pkgconfig" "$library/cmake/Slipstream"

  "$strip" --strip-debug --remove-section=.comment --remove-section=.note \
    --enable-deterministic-archives -o "$library/libslipstream.a" "$built/storage/libslipstream.a"
  copy_headers "$usr/include/slipstream"
  fill deploy/library/slipstream.pc >"$library/pkgconfig/slipstream.pc"
  for file in SlipstreamConfig.cmake SlipstreamConfigVersion.cmake; do
    fill "deploy/library/$file" >"$library/cmake/Slipstream/$file"
  done
}

# Puts the program $2 below the prefix $1, with its manual page of the section $3.
put_program() {
  local name
  name=$(basename "$2" _portable)
  mkdir -p "$1/bin"
  "$strip" --remove-section=.comment --remove-section=.note -o "$1/bin/$name" "$built/$2"
  deploy/manual/make_manual.py "deploy/manual/$name.$3" "${run[@]}" "$1/bin/$name" | fill - |
    gzip -9n | put "$1/share/man/man$3/$name.$3.gz"
}

# Puts the completions below the prefix $1, where zsh looks in the folder $2.
put_completions() {
  put "$1/share/bash-completion/completions/slipctl" <deploy/completion/slipctl.bash
  put "$1/share/fish/vendor_completions.d/slipctl.fish" <deploy/completion/slipctl.fish
  put "$1/share/zsh/$2/_slipctl" <deploy/completion/slipctl.zsh
}

# Puts the systemd units $3... below $1, for programs that are installed below the prefix $2.
put_units() {
  local unit
  for unit in "${@:3}"; do
    sed "s|/usr/bin/|$2/bin/|" "deploy/systemd/$unit" | put "$1/lib/systemd/system/$unit"
  done
}

# Puts the copyright notices of the Debian packages $2... among the documents in $1.
put_notices() {
  local package
  for package in "${@:2}"; do
    put "$1/third-party/$package" <"$root/usr/share/doc/$package/copyright"
  done
}

# Prints the files of the source tree that the users' pages link to, each with a NUL behind it.
linked_files() {
  local page target
  for page in README.md docs/*.md docs/guides/*.md; do
    while read -r target; do
      target=$(dirname "$page")/$target
      [[ ! -f $target ]] || realpath --zero --no-symlinks --relative-to=. "$target"
    done < <(grep --only-matching --perl-regexp '\]\(\K[^)#:]+(?=[)#])' "$page")
  done
}

# Puts the manual and the changelog among the documents in $1. The files lie as in the source tree,
# so that the links between them work.
put_manual() {
  mkdir -p "$1"
  {
    source_files README.md CHANGELOG.md docs examples deploy/{container,kubernetes} ':!*.bazel'
    linked_files
  } | sort --zero-terminated --unique |
    xargs --null cp --parents --no-preserve=mode --target-directory="$1"
}

# Prints the configuration of the service: the defaults, but for the place of the data.
configuration() {
  "${run[@]}" "$built/node/slipstreamd" config print-default |
    sed '1s|: as it is.*|. Only data-dir is set.|
      s|^#data-dir = .*|data-dir = "/var/lib/slipstream"|'
}

# Fills the tree $1 with the daemon for Debian.
put_daemon() {
  put_program "$1/usr" node/slipstreamd 8
  configuration | put "$1/etc/slipstream/slipstreamd.toml"
  put_units "$1" /usr slipstream.service
  put_monitoring "$1/usr"
  put_api "$1/usr"
  put_manual "$1/usr/share/doc/slipstream"
  put_notices "$1/usr/share/doc/slipstream" "${compiled_in[@]}"
}

# Puts the alerts and the dashboard below the prefix $1.
put_monitoring() {
  put "$1/share/slipstream/slipstream.rules.yml" <deploy/prometheus/slipstream.rules.yml
  put "$1/share/slipstream/slipstream.json" <deploy/grafana/slipstream.json
}

# Puts what clients in other languages are generated from below the prefix $1.
put_api() {
  local file
  for file in proto/slipstream/v1/{admin,kv}.proto; do
    put "$1/share/slipstream/$file" <"$file"
  done
}

# Fills the tree $1 with the command line for Debian.
put_client() {
  put_program "$1/usr" cli/slipctl 1
  put_completions "$1/usr" vendor-completions
  put_units "$1" /usr slipstream-backup.{service,timer} slipstream-sync@.service
  put_manual "$1/usr/share/doc/slipctl"
  put_notices "$1/usr/share/doc/slipctl" "${compiled_in[@]}"
}

# Fills the prefix $1 with both programs for other distributions. They run wherever it is unpacked;
# the service expects /usr/local.
put_portable() {
  local documents=$1/share/doc/slipstream packages license
  put_program "$1" node/slipstreamd_portable 8
  put_program "$1" cli/slipctl_portable 1
  # Debian has no static form of ISA-L. Only the daemon needs it: slipctl may be copied alone.
  put "$1/lib/slipstream/libisal.so.2" <"$root/usr/lib/$triplet/libisal.so.2"
  put_completions "$1" site-functions
  put_monitoring "$1"
  put_api "$1"
  configuration | put "$1/share/slipstream/slipstreamd.toml"
  put_units "$1" /usr/local slipstream{,-sync@}.service slipstream-backup.{service,timer}
  put "$1/lib/sysusers.d/slipstream.conf" <deploy/systemd/slipstream.sysusers

  # The libraries of GCC need not be of a package. One notice covers them all.
  packages=$(realpath --zero "$output_base"/external/system_libraries/archives/*.a |
    grep --null-data --invert-match --extended-regexp '/lib(atomic|stdc\+\+)\.a$' |
    xargs --null dpkg-query --search | cut --delimiter=: --fields=1 | sort --unique)
  local -a inside
  mapfile -t inside <<<"$packages"
  inside+=(libisal2 "${compiled_in[@]}")
  put_notices "$documents" "${inside[@]}"
  put "$documents/third-party/libstdc++" </usr/share/doc/libstdc++6/copyright
  {
    dpkg-query --show "${inside[@]}"
    # Its archive lies in a folder that is named for the version of GCC.
    printf 'libstdc++\t%s\n' \
      "$(realpath "$output_base/external/system_libraries/archives/libstdc++.a" | xargs dirname |
        xargs basename)"
  } >"$documents/third-party/VERSIONS"
  # The notices point to texts that only Debian has in that place.
  for license in /usr/share/common-licenses/*; do
    if grep --quiet --recursive --fixed-strings "$license" "$documents"; then
      put "$documents/common-licenses/${license##*/}" <"$license"
    fi
  done
  put_manual "$documents"
}

# Prints the packages with the shared libraries that the programs $@ need.
needed_libraries() (
  # dpkg-shlibdeps expects to stand in a source package.
  put "$work/debian/control" </dev/null
  cd "$work"
  # Debian's folders come first, as the compiler may have brought libraries of the same names.
  dpkg-shlibdeps --warnings=0 -O -l"$root/lib/$triplet" -l"$root/usr/lib/$triplet" "$@" |
    sed 's/^shlibs:Depends=//'
)

# Packs the tree of the package $1 as a .deb.
pack_deb() {
  local name=$1 tree=$work/$1 kibibytes libraries=
  put "$tree/usr/share/doc/$name/copyright" <deploy/debian/copyright
  fill deploy/debian/changelog | gzip -9n >"$tree/usr/share/doc/$name/changelog.gz"
  # As Debian counts: each file in whole KiB, and one for whatever else there is.
  kibibytes=$(find "$tree" -mindepth 1 -printf '%y %s\n' |
    awk '{ sum += $1 == "f" ? int(($2 + 1023) / 1024) : 1 } END { print sum }')

  cp -r "deploy/debian/$name" "$tree/DEBIAN"
  (cd "$tree" && find . -type f ! -path './DEBIAN/*' ! -path './etc/*' -printf '%P\0' |
    LC_ALL=C sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
  [[ ! -d $tree/usr/bin ]] || libraries=$(needed_libraries "$tree"/usr/bin/*)
  fill "deploy/debian/$name/control" >"$tree/DEBIAN/control"
  chmod -R u=rwX,go=rX "$tree"
  dpkg-deb --root-owner-group --build "$tree" "$made"
}

# Packs the prefix $2 as the tar archive of the package $1.
pack_tar() {
  put "$2/share/doc/$1/LICENSE" <LICENSE
  tar --create --file="$made/$1-$version-$architecture.tar.gz" \
    --use-compress-program='gzip -n' --directory="$2" --transform="s|^\.|$1-$version|" \
    --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner \
    --mode=u=rwX,go=rX .
}

"${bazel[@]}" build "${flags[@]}" //storage:static_library \
  //{node:slipstreamd,cli:slipctl}{,_portable}
built=$("${bazel[@]}" info "${flags[@]}" bazel-bin)
output_base=$("${bazel[@]}" info output_base)

put_daemon "$work/slipstream"
pack_deb slipstream
put_client "$work/slipctl"
pack_deb slipctl
put_portable "$work/portable"
pack_tar slipstream "$work/portable"
put_library "$work/libslipstream-dev"
pack_deb libslipstream-dev
pack_tar libslipstream-dev "$work/libslipstream-dev/usr"
tools/package_clients.sh "$made"
mv "$made"/* "$directory"
echo "The packages are in $directory"
