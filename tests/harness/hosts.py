"""Hosts on which the package is as good as installed, and the operator's machine.

A host is a network namespace with a name, and its own /etc, /run and parts of /var.
The test itself is the operator's machine. None of it needs root.
"""

import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import threading
from pathlib import Path
from typing import Dict, List

from tests import harness
from tests.harness import network

SYSTEMCTL = Path(__file__).with_name("systemctl.sh").resolve()
_NO_SUCH_NAME = b"\x81\x83"  # The flags of such an answer: RFC 1035, 4.1.1.


def _cover(root: Path, *paths: str) -> str:
  """Returns commands that hide each of the machine's `paths` behind its namesake below `root`.

  It must never go the other way: what is mounted below `root` is deleted with it.
  """
  return "".join(f"mount --bind {shlex.quote(f'{root}{path}')} {path}\n" for path in paths)


def _serve_no_names():
  """A name server that knows no name, and says so at once. The hosts stand in /etc/hosts."""
  server = socket.socket(type=socket.SOCK_DGRAM)
  server.bind((network.ROUTER, 53))

  def answer():
    while True:
      question, asker = server.recvfrom(512)
      server.sendto(question[:2] + _NO_SUCH_NAME + question[4:], asker)

  threading.Thread(target=answer, daemon=True).start()


def _run(prefix: tuple, home: Path, script: str, variables: Dict[str, str]) -> str:
  done = harness.run([*prefix, "/bin/bash", "-euo", "pipefail", "-c", f"cd\n{script}"],
                     seconds=120, HOME=str(home), **variables)
  if done.code != 0:
    raise AssertionError(f"in {home}, exit code {done.code}:\n{script}\n{done.text}{done.error}")
  return done.text


class Host:

  def __init__(self, name: str, link: network.Host, root: Path, path: str):
    self.name = name
    self.home = root / "home"
    self.snapshots = root / "var/backups/slipstream"
    self._root = root
    self._path = path
    self._configuration = root / "etc/slipstream/slipstreamd.toml"
    data = root / "var/lib/slipstream"
    for folder in (self.home, self.snapshots, self._configuration.parent, data, root / "run",
                   root / "var/log"):
      folder.mkdir(parents=True)
    self._configuration.write_text('data-dir = "/var/lib/slipstream"\n')
    shutil.copytree("/etc", root / "etc", dirs_exist_ok=True)  # The few files that Site has made.
    mounts = _cover(root, "/etc", "/run", "/var/backups", "/var/lib", "/var/log")
    # Says when the namespaces are there, and keeps them until its input ends.
    self._keeper = subprocess.Popen(
        [*link.prefix, "unshare", "--mount", "--uts", "sh", "-ec", f"{mounts}echo; exec cat"],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    if not self._keeper.stdout.readline():
      raise OSError(f"cannot make the namespaces of {name}")
    self._prefix = ("nsenter", "--net", "--mount", "--uts", f"--target={self._keeper.pid}")
    self.type(f"/usr/bin/python3 -c 'import socket; socket.sethostname(\"{name}\")'")

  def type(self, script: str) -> str:
    return _run(self._prefix, self.home, script, {"PATH": self._path})

  def configure(self, lines: str):
    """Puts `lines` into the configuration file, in the place of those with the same keys."""
    text = self._configuration.read_text()
    for key in re.findall(r"^([\w-]+) =", lines, re.MULTILINE):
      text = re.sub(rf"^{key} =.*\n", "", text, flags=re.MULTILINE)
    self._configuration.write_text(text + lines)

  def log(self) -> str:
    log = self._root / "service.log"
    return log.read_text() if log.exists() else ""

  def pid(self) -> int:
    return int((self._root / "service.pid").read_text())

  def close(self):
    for file in self._root.glob("run/*.pid"):
      subprocess.run(["sh", "-c", 'kill $(cat "$0")', file], check=False)  # It may have ended.
    if (self._root / "service.pid").exists():
      try:
        os.kill(self.pid(), signal.SIGKILL)
      except ProcessLookupError:  # A start has failed, and the test with it.
        pass
    self._keeper.communicate()


class Site:
  """The operator's machine and the hosts, which know each other by name."""

  def __init__(self, directory: Path, names: List[str]):
    self.home = directory / "home"
    self._exports = ""
    self._network = network.Network(len(names))
    programs, etc = directory / "bin", directory / "etc"
    for folder in (self.home, programs, etc):
      folder.mkdir()
    (programs / "systemctl").symlink_to(SYSTEMCTL)
    # As root, nginx would look for other users.
    (programs / "nginx").write_text('#!/bin/sh\nexec unshare --map-user=1 /usr/sbin/nginx "$@"\n')
    (programs / "nginx").chmod(0o755)
    for program in (harness.SLIPSTREAMD, harness.SLIPCTL):
      (programs / os.path.basename(program)).symlink_to(program)
    self._path = f"{programs}:/usr/bin:/bin"
    addresses = [f"{link.address} {name}\n" for name, link in zip(names, self._network.hosts)]
    (etc / "hosts").write_text("".join(["127.0.0.1 localhost\n", *addresses]))
    (etc / "nsswitch.conf").write_text("hosts: files\n")
    (etc / "resolv.conf").write_text(f"nameserver {network.ROUTER}\n")
    # The namespace has one user, who is all of them.
    (etc / "passwd").write_text("slipstream:x:0:0::/:/bin/sh\n")
    (etc / "group").write_text("slipstream:x:0:\n")
    subprocess.run(["sh", "-ec", "ip link set lo up\n" + _cover(directory, "/etc")], check=True)
    _serve_no_names()
    self.hosts = {name: Host(name, link, directory / name, self._path)
                  for name, link in zip(names, self._network.hosts)}

  def type(self, script: str) -> str:
    """Runs `script` on the operator's machine, in a shell that remembers what was exported."""
    said = _run((), self.home, self._exports + script, {"PATH": self._path})
    self._exports += "".join(re.findall(r"^export .*\n", script, re.MULTILINE))
    return said

  def copy_to_host(self, name: str):
    """Copies the directory with a node's certificate to its host."""
    shutil.rmtree(self.hosts[name].home / name, ignore_errors=True)
    shutil.copytree(self.home / name, self.hosts[name].home / name)

  def put_behind_nat(self, name: str):
    """No other host can call `name` from now on. The operator's machine still can."""
    target = list(self.hosts).index(name)
    self._network.drop_calls((source, target) for source in range(len(self.hosts)))

  def disconnect(self, name: str):
    """Cuts `name` off from the other hosts, until `reconnect` is called."""
    index = list(self.hosts).index(name)
    self._network.drop_packets(network.both_ways([index], set(range(len(self.hosts))) - {index}))

  def reconnect(self):
    self._network.heal_packets()

  def close(self):
    for host in self.hosts.values():
      host.close()
    self._network.close()
