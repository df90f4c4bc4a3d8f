"""The image of deploy/container, built by buildah and run by chroot: no engine is needed."""

import errno
import functools
import json
import subprocess
import unittest
from pathlib import Path
from typing import NamedTuple, Optional, Sequence

import seccomp

from tests import harness
from tests.integration.packages import machines
from tests.integration.packages.shipped import PACKAGES, PATH, new_directory, run


class Image(NamedTuple):
  root: Path
  config: dict  # As the OCI has it: User, Entrypoint, Env, Volumes.


class Mount(NamedTuple):
  source: Path
  target: str
  mode: str = "rw"


def build_image(context: Path, *flags: str) -> Image:
  """Builds the Dockerfile on a bare Debian, which stands in for the base from a registry."""
  debian = machines.bare_debian()
  buildah = functools.partial(run, "buildah", "--storage-driver=vfs", f"--root={new_directory()}",
                              f"--runroot={new_directory()}", HOME=str(new_directory()),
                              TMPDIR=str(new_directory()), **machines.proxy())
  base = buildah("from", "scratch").strip()
  root = buildah("mount", base).strip()
  run("cp", "--archive", "--link", f"{debian}/.", root)
  # As in the slim image, and each byte is copied several times.
  run("rm", "-r", *(f"{root}/{path}" for path in (
      "usr/share/locale", "usr/share/man", "var/cache/apt", "var/lib/apt")))
  run("find", f"{root}/usr/share/doc", "-type", "f", "!", "-name", "copyright", "-delete")
  buildah("commit", "--rm", base, "localhost/bare")
  buildah("bud", "--isolation=chroot", "--pull-never", "--build-arg=BASE=localhost/bare",
          "--build-arg=BUILDER=localhost/bare", "--tag=localhost/slipstream",
          "--file=deploy/container/Dockerfile", *flags, context)
  container = buildah("from", "--pull-never", "localhost/slipstream").strip()
  return Image(Path(buildah("mount", container).strip()),
               json.loads(buildah("inspect", container))["OCIv1"]["config"])


@functools.cache
def image() -> Image:
  """Returns the image of the packages under test."""
  return build_image(PACKAGES)


def new_volume(target: str) -> Path:
  """Returns a volume as Docker makes it: a copy of what the image has at `target`."""
  volume = new_directory()
  if Path(f"{image().root}{target}").exists():
    run("cp", "--archive", f"{image().root}{target}/.", volume)
  return volume


def _forbid_io_uring() -> None:
  """As the default profiles of Docker and containerd do."""
  calls = seccomp.SyscallFilter(seccomp.ALLOW)
  calls.add_rule(seccomp.ERRNO(errno.EPERM), "io_uring_setup")
  calls.load()


class Container:
  """The image with a root that is read-only, in the namespace `name` of `network`."""

  def __init__(self, network: machines.Network, name: str, mounts: Sequence[Mount],
               user: Optional[str] = None, variables: Optional[dict[str, str]] = None):
    root = machines.Root([image().root]).path
    network.write_resolver(root)
    for mount in mounts:
      machines.bind(mount.source, Path(f"{root}{mount.target}"), mount.mode)
    run("mount", "--types=proc", "none", root / "proc")
    run("mount", "--options=remount,bind,ro", root)
    self._enter = ["nsenter", f"--net=/run/netns/{name}", "chroot",
                   f"--userspec={user or image().config['User']}", str(root)]
    self._variables = {"PATH": PATH, **dict(entry.split("=", 1) for entry in image().config["Env"]),
                       **(variables or {})}
    self.log = new_directory() / "log"

  def run(self, *command: str) -> str:
    return run(*self._enter, *command, **self._variables)

  def start(self, test: unittest.TestCase, arguments: Sequence[str] = (),
            open_files: str = "1024:4096") -> subprocess.Popen:
    """Starts the entry point, and waits until it serves. `open_files` is SOFT:HARD."""
    with self.log.open("w") as log:
      process = subprocess.Popen(
          ["prlimit", f"--nofile={open_files}", *self._enter, *image().config["Entrypoint"],
           *arguments], env=self._variables, preexec_fn=_forbid_io_uring, stdout=log, stderr=log)
    test.addCleanup(process.wait)
    test.addCleanup(process.kill)
    harness.wait_until(
        lambda: process.poll() is not None or "slipstreamd listening" in self.log.read_text(),
        machines.WAIT_SECONDS_MAX, "the container serves")
    test.assertIsNone(process.poll(), self.log.read_text())
    return process


def start_balancer(test: unittest.TestCase, network: machines.Network, name: str,
                   command: Sequence[str], directory: Path, variables: dict[str, str]) -> None:
  """Starts this machine's HAProxy in the namespace `name`, in place of its image."""
  root = new_directory()
  (root / "etc").mkdir()
  network.write_resolver(root)
  # The name server has all names in one domain.
  nodes = {node: variables[node].removesuffix(".slipstream.svc.cluster.local") + ".test"
           for node in ("NODE1", "NODE2", "NODE3")}
  process = subprocess.Popen(
      ["nsenter", f"--net=/run/netns/{name}", "unshare", "--mount", "sh", "-ec",
       'mount --bind "$0" /etc/resolv.conf; exec "$@"', root / "etc/resolv.conf", *command],
      cwd=directory, env={"PATH": PATH, **variables, **nodes})
  test.addCleanup(process.wait)
  test.addCleanup(process.kill)
