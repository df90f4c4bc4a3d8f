"""Machines to install on: roots with a bare Debian, a network of their own, and hosts that boot.

All of it lives in the namespaces that packages_test.sh has made, and ends with them.
"""

import functools
import os
import subprocess
import unittest
from pathlib import Path
from typing import Optional

from tests import harness
from tests.integration.packages.shipped import PACKAGES, PATH, attempt, new_directory, run

WAIT_SECONDS_MAX = 60
APT_CACHE = "var/cache/apt/archives"


@functools.cache
def _prepare() -> None:
  if os.geteuid() != 0:
    raise unittest.SkipTest("only root can install packages and boot hosts")
  if os.getpid() != 1:
    raise AssertionError("run this through tests/integration/packages_test.sh")
  run("mount", "--types=cgroup2", "none", "/sys/fs/cgroup")
  for directory in ("/run/netns", "/run/systemd/nspawn"):
    run("mount", "--mkdir", "--types=tmpfs", "none", directory)


@functools.cache
def bare_debian() -> Path:
  """Returns a root with Debian's essential packages and apt, and nothing else."""
  _prepare()
  root = new_directory()
  sources = next(path for path in ("/etc/apt/sources.list.d/debian.sources",
                                   "/etc/apt/sources.list") if os.path.exists(path))
  run("mmdebstrap", "--variant=apt", "--skip=cleanup/apt/lists", "--dpkgopt=force-unsafe-io",
      '--aptopt=APT::Get::Assume-Yes "true"', '--aptopt=APT::Install-Recommends "false"',
      '--aptopt=Acquire::Languages "none"', '--aptopt=Acquire::Retries "3"',
      "bookworm", root, sources, **proxy())
  return root


def proxy() -> dict[str, str]:
  return {name: value for name, value in os.environ.items() if name.endswith("_proxy")}


def bind(source: Path, target: Path, mode: str = "ro") -> None:
  target.parent.mkdir(parents=True, exist_ok=True)
  if source.is_dir():
    target.mkdir(exist_ok=True)
  else:
    target.touch()
  run("mount", "--bind", "--options", mode, source, target)


class Root:
  """A root directory that begins as the `layers`, the uppermost first, and leaves them alone."""

  def __init__(self, layers: list[Path]):
    self.path = new_directory()
    self.layers = [new_directory(), *layers]
    run("mount", "--types=overlay", "none", self.path, "--options",
        f"lowerdir={':'.join(map(str, layers))},upperdir={self.layers[0]},"
        f"workdir={new_directory()}")

  def shell(self, script: str) -> str:
    """Runs `script` among the packages, with the mirror in reach."""
    bind(PACKAGES, self.path / "packages")
    run("mount", "--types=proc", "none", self.path / "proc")
    return run("chroot", self.path, "sh", "-ec", f"cd /packages\n{script}", **proxy())


@functools.cache
def _debian_with_systemd() -> list[Path]:
  root = Root([bare_debian()])
  root.shell("apt-get install systemd")
  run("umount", "--recursive", root.path)
  return root.layers


class Network:
  """A network namespace for each name, on a bridge with a name server and no way out."""

  def __init__(self, test: unittest.TestCase, names: list[str],
               aliases: Optional[dict[str, str]] = None):
    _prepare()
    self.addresses = {name: f"10.0.0.{number}" for number, name in enumerate(names, 1)}
    for name in ("switch", *names):
      run("ip", "netns", "add", name)
      test.addCleanup(run, "ip", "netns", "delete", name)
    self._ip("switch", "link add br0 up type bridge", "address add 10.0.0.254/24 dev br0")
    for index, (name, address) in enumerate(self.addresses.items()):
      self._ip("switch", f"link add port{index} up master br0 type veth peer eth0 netns {name}")
      self._ip(name, f"address add {address}/24 dev eth0", "link set eth0 up", "link set lo up")
    self.addresses |= {alias: self.addresses[name] for alias, name in (aliases or {}).items()}
    self._serve_names(test)

  @staticmethod
  def _ip(namespace: str, *commands: str) -> None:
    for command in commands:
      run("ip", "-netns", namespace, *command.split())

  def _serve_names(self, test: unittest.TestCase) -> None:
    server = subprocess.Popen(
        ["ip", "netns", "exec", "switch", "dnsmasq", "--no-daemon", "--conf-file=/dev/null",
         "--no-hosts", "--no-resolv", "--local=/#/", "--log-facility=-",
         *(f"--host-record={name}.test,{address}" for name, address in self.addresses.items())],
        env={"PATH": PATH}, stderr=subprocess.PIPE, text=True)
    test.addCleanup(server.communicate)
    test.addCleanup(server.kill)
    assert server.stderr is not None
    test.assertIn("started", server.stderr.readline())

  @staticmethod
  def write_resolver(root: Path) -> None:
    """Names are found by a search domain, as in Kubernetes."""
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
    (root / "etc/resolv.conf").write_text("nameserver 10.0.0.254\nsearch test\noptions ndots:5\n")

  def get(self, url: str, *flags: object) -> tuple[int, str]:
    """Returns status and body as curl gets them on another machine; 0 and why if it gets none."""
    result = attempt("ip", "netns", "exec", "switch", "curl", "--silent", "--show-error",
                     "--compressed", "--write-out", "%{http_code}", *flags, url,
                     *(word for name, address in self.addresses.items()
                       for word in ("--connect-to", f"{name}::{address}:")))
    return int(result.text[-3:]), result.text[:-3] + result.error


class Host:
  """A bare Debian that systemd has booted, with the packages in /packages.

  It reaches no mirror: apt can install what lies in `downloads`.
  """

  def __init__(self, test: unittest.TestCase, network: Network, name: str,
               downloads: Optional[Path]):
    self.name = name
    self.root = Root(_debian_with_systemd()).path
    network.write_resolver(self.root)
    (self.root / "etc/hostname").write_text(name + "\n")
    self._group = Path("/sys/fs/cgroup", f"slipstream-{self.root.name}")
    self._group.mkdir()
    self._console = new_directory() / "console"
    with self._console.open("w") as console:
      self._process = subprocess.Popen(
          ["systemd-nspawn", "--boot", "--keep-unit", "--register=no", "--resolv-conf=off",
           "--link-journal=no", "--kill-signal=KILL", f"--machine={name}",
           f"--directory={self.root}", f"--network-namespace-path=/run/netns/{name}",
           f"--bind-ro={PACKAGES}:/packages",
           *([f"--bind={downloads}:/{APT_CACHE}"] if downloads else [])],
          preexec_fn=lambda: (self._group / "cgroup.procs").write_text("0"), env={"PATH": PATH},
          stdin=subprocess.DEVNULL, stdout=console, stderr=console)
    test.addCleanup(self._switch_off)
    self._init = harness.wait_until(self._find_init, WAIT_SECONDS_MAX, f"{name} boots")
    self.await_success("systemctl is-active multi-user.target")

  def _find_init(self) -> list[str]:
    if self._process.poll() is not None:
      raise AssertionError(f"{self.name} did not boot:\n{self._console.read_text()}")
    processes = self._group / "payload/init.scope/cgroup.procs"
    return processes.read_text().split()[:1] if processes.exists() else []

  def _switch_off(self) -> None:
    self._process.terminate()
    self._process.wait(WAIT_SECONDS_MAX)
    for group, _, _ in os.walk(self._group, topdown=False):
      os.rmdir(group)

  def attempt(self, script: str) -> harness.Result:
    return attempt("nsenter", "--target", *self._init, "--mount", "--uts", "--ipc", "--net",
                   "--pid", "bash", "-o", "pipefail", "-ec", f"cd /root\n{script}")

  def shell(self, script: str) -> str:
    """Returns the output of a script that must succeed. Root runs it, at home."""
    result = self.attempt(script)
    if result.code != 0:
      raise AssertionError(f"{self.name}: {script}\n{result.text}{result.error}\n{self.journal()}")
    return result.text

  def await_success(self, script: str) -> None:
    harness.wait_until(lambda: self.attempt(script).code == 0, WAIT_SECONDS_MAX,
                       f"{self.name}: {script}")

  def journal(self) -> str:
    return self.attempt("journalctl --sync; journalctl --unit=slipstream --output=cat").text
