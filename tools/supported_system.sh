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
# Tests make network namespaces, and some use io_uring. A container forbids both unless
# it is privileged.
case $command in
  tools/test.sh*) rights=" --privileged" ;;
  *) rights= ;;
esac
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cat >&2 <<END
$command needs Debian $versions, and this is ${system:-$(uname -s)}. Run it in a container:

  cd $(printf %q "$repository")
  docker run --rm --init --tty --interactive$rights \\
    --volume "\$PWD:/src:ro" --volume slipstream-cache:/root/.cache/slipstream \\
    debian:12 bash -c 'cp -R /src /slipstream && /slipstream/$command'

Podman takes the same arguments. The volume keeps what was compiled for the next time.
END
exit 1
