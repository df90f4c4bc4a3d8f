#!/usr/bin/env bash
# sysroot.sh: unpacks Debian's arm64 libraries, unless they are there, and prints their folder. It
# needs no root, takes them from the mirror that this machine uses, and installs nothing.
#
# Beside usr and lib, the folder has what a build for arm64 is given:
#
#   bin/clang        compiles and links for arm64
#   bin/pkg-config   answers for these libraries
#   var/lib/dpkg     their versions and files, for dpkg-query and dpkg-shlibdeps
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "${BASH_SOURCE[0]}")/.."

[[ $# -eq 0 ]] || { echo "usage: tools/sysroot.sh" >&2; exit 2; }

readonly triplet=aarch64-linux-gnu
folder=${XDG_CACHE_HOME:-$HOME/.cache}/slipstream/arm64
root=$folder/root
database=$root/var/lib/dpkg
mapfile -t packages < <(grep --invert-match '^#' bazel/deps/debian_packages.txt)
packages+=("libstdc++-$(/usr/bin/g++ -dumpversion)-dev")

# apt, with lists of its own, for an arm64 machine on which nothing is installed.
apt_for_arm64() {
  apt-get --quiet --yes --no-install-recommends -o APT::Architecture=arm64 \
    -o APT::Architectures=arm64 -o Dir::State="$folder/apt" -o Dir::State::status=/dev/null \
    -o Dir::Cache="$folder/apt" -o Debug::NoLocking=true -o APT::Sandbox::User="$(id -un)" "$@"
}

# Unpacks the package file $1 without running its scripts, and enters it in the database.
unpack() {
  local name file
  name=$(dpkg-deb --field "$1" Package)
  dpkg-deb --vextract "$1" "$root" | sed "s|/$||; s|^\.|$root|" >"$database/info/$name.list"
  dpkg-deb --control "$1" "$folder/control"
  for file in shlibs symbols; do
    [[ ! -e $folder/control/$file ]] || cp "$folder/control/$file" "$database/info/$name.$file"
  done
  { cat "$folder/control/control"; printf 'Status: install ok installed\n\n'; } >>"$database/status"
  rm -r "$folder/control"
}

# A link such as libz.so names its target from the top of the system.
redirect_links() {
  local link
  find "$root" -type l -lname '/*' -print0 | while IFS= read -r -d '' link; do
    ln --symbolic --force --no-dereference "$root$(readlink "$link")" "$link"
  done
}

# Writes the script bin/$1, which runs the command $2... with its own arguments behind it.
write_program() {
  printf '#!/usr/bin/env bash\nexec%s "$@"\n' "$(printf ' %q' "${@:2}")" >"$root/bin/$1"
  chmod 755 "$root/bin/$1"
}

make_root() {
  local file
  rm -rf "$root" "$folder/apt" "$folder/contents"
  mkdir -p "$folder"/apt/{lists,archives}/partial "$database/info" "$root/bin"
  # Without the list of security updates, apt would only warn, and take old libraries.
  apt_for_arm64 update --error-on=any
  apt_for_arm64 install --download-only "${packages[@]}"
  for file in "$folder"/apt/archives/*.deb; do unpack "$file"; done
  rm -r "$folder/apt"
  redirect_links
  # clang finds its own headers by the path that it is called with.
  write_program clang "$(command -v clang-22)" --target=$triplet --sysroot="$root" \
    -ffile-prefix-map="$root="
  write_program pkg-config env PKG_CONFIG_PATH= \
    PKG_CONFIG_SYSTEM_LIBRARY_PATH=/usr/lib:/usr/lib/$triplet \
    PKG_CONFIG_LIBDIR="$root/usr/lib/$triplet/pkgconfig:$root/usr/share/pkgconfig" pkg-config
}

# The programs of the archive contain these libraries. So they are fetched anew whenever this
# machine's own have been updated.
contents=$(echo "$root" && dpkg-query --show "${packages[@]}" && sha256sum <tools/sysroot.sh)
mkdir -p "$folder"
exec {lock}<"$folder"
flock "$lock"
if [[ ! -d $root || ! -e $folder/contents || $(<"$folder/contents") != "$contents" ]]; then
  make_root >&2
  echo "$contents" >"$folder/contents"
fi
echo "$root"
