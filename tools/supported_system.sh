#!/usr/bin/env bash
# supported_system.sh COMMAND VERSION...: does nothing on one of these VERSIONs of Debian. Elsewhere
# it prints how to run COMMAND in a container, and ends with 1.
#
# It runs before anything is installed, also with the bash 3 of macOS.
set -eu

command=$1
shift
# Tests name another file.
os_release=${SLIPSTREAM_OS_RELEASE:-/etc/os-release}

field() {
  sed -n "s/^$1=//p" "$os_release" 2>/dev/null | tr -d "\"'"
}

versions=
for version in "$@"; do
  [[ "$(field ID) $(field VERSION_ID)" != "debian $version" ]] || exit 0
  versions=${versions:+$versions or }$version
done

system=$(field PRETTY_NAME)
flags=(--rm --init --tty --interactive --security-opt label=disable)
inside=$command image=debian:12
case $command in
  # Tests make network namespaces, and some use io_uring. A container forbids both by default.
  tools/test.sh*) flags+=(--privileged) image=node:26-bookworm ;;
  tools/package.sh*)
    flags+=(--volume "\"\$PWD:/out\"")
    inside="tools/setup.sh --build-only && $command && cp -R dist /out"
    ;;
esac
repository=$(CDPATH="" cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cat >&2 <<END
$command needs Debian $versions, and this is ${system:-$(uname -s)}. Run it in a container:

  cd $(printf %q "$repository")
  docker run ${flags[*]} \\
    --volume "\$PWD:/src:ro" --volume slipstream-cache:/root/.cache/slipstream $image \\
    bash -c 'cp -R /src /work && cd /work && $inside'

Podman takes the same arguments. The volume slipstream-cache keeps what was compiled.
END
exit 1
