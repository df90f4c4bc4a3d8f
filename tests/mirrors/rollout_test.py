#!/usr/bin/python3
"""Versions of a folder go through a hub of three to nginx on five edges, amid accidents.

The folders are judged from outside, in two ways. Before each swap, the check notes the folder that
is in place, so none is missed. And a thread reads them at any moment in between.
"""

import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import select
import subprocess
import threading
import urllib.request
from pathlib import Path

from tests import harness
from tests.harness import cluster, edges, network
from tests.harness.secure_network import SecureNetwork

VERSION_COUNT = int(os.environ.get("VERSION_COUNT", 200))
HUB_HOSTS, EDGE_HOSTS = (1, 2, 3), (4, 5, 6, 7, 8)
PREFIX = "--prefix=config/nginx/"
PORT = 8080  # Each host has a network of its own.
SECONDS_MAX = 240  # An edge that keeps failing halfway pauses for 96 s.
# As root, nginx would look for other users, which the namespace does not have.
NGINX = "unshare --map-user=1 /usr/sbin/nginx -e stderr -p ."
FINGERPRINT = r"{ find . -printf '%p %m %l\n'; grep -r ''; } | sort | sha256sum"
CHECK = f"""if [ -e "$SLIPCTL_CURRENT/nginx.conf" ]; then
  sum=$(cd "$SLIPCTL_CURRENT"; {FINGERPRINT}) && echo "$sum" >>seen
fi
{NGINX} -q -t -c "$SLIPCTL_DIR/nginx.conf"
"""
MAIN = """pid nginx.pid;
events {}
http {
  access_log off;
  %s
  include upstreams/*;
  server { listen %d; include sites/*; }
}
""" % ("".join(f"{kind}_temp_path temp;" for kind in
               ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")), PORT)


def is_broken(version: int) -> bool:
  return version % 10 in (2, 7)


def files_of(version: int) -> dict:
  """Files change, come, go and return. Most mixtures of two versions would pass the check."""
  files = {f"sites/{site}": f"location /{site} {{ return 200 {version // (site % 5 + 1) % 2}; }}"
           for site in range(55) if (site + version) % 11}
  files |= {"nginx.conf": MAIN,
            f"available/{version}": f"location /version {{ return 200 $v{version}; }}"}
  if not is_broken(version):
    files[f"upstreams/{version}"] = f"map $host $v{version} {{ default {version}; }}"
  return files


def fingerprint_of(folder) -> str:
  return subprocess.check_output(FINGERPRINT, shell=True, cwd=folder, text=True,
                                 env=harness.environment()).strip()


class WebHost:
  """An edge, with sync and nginx."""

  def __init__(self, test: "RolloutTest", number: int):
    self._test, self._link, self.number = test, test.net.hosts[number - 1], number
    self.home = Path(test.path(f"web{number}"))
    self.home.mkdir()
    (self.home / "seen").touch()
    tls = test.certify(self.home.name, "--download=config/")
    self.edge = cluster.Node(str(self.home / "data"), listen=self._link.endpoint, flags=(
        f"--hub={test.endpoints}", f"--hub-tls-dir={tls}", "--download=config/",
        "--insecure-allow-remote"))
    self.edge.program = (*self._link.prefix, *self.edge.program)
    test.addCleanup(self.edge.discard)
    self.edge.start()
    self._start_sync()

  def _spawn(self, *command: str) -> subprocess.Popen:
    with open(self.home / "log", "ab") as log:
      process = subprocess.Popen([*self._link.prefix, *command], cwd=self.home, stdout=log,
                                 stderr=log, env=harness.environment())
    self._test.enterContext(process)
    self._test.addCleanup(process.terminate)
    return process

  def _start_sync(self):
    self._sync = self._spawn(
        harness.SLIPCTL, "sync", "nginx", PREFIX, f"--endpoint={self.edge.endpoint}",
        f"--check={CHECK}", '--exec=[ ! -s nginx.pid ] || kill -HUP "$(cat nginx.pid)"')

  def kill_sync(self):
    self._test.assertIsNone(self._sync.poll(), self.log())
    self._sync.kill()
    self._sync.wait()
    # A command that is just being started shares its lock for a moment.
    subprocess.run(["flock", self.home / ".nginx.slipctl", "true"], check=True, timeout=SECONDS_MAX)
    self._start_sync()

  def start_nginx(self):
    # During the first check, the target is an empty folder.
    harness.wait_until((self.home / "nginx/nginx.conf").exists, SECONDS_MAX, "the first version")
    self._spawn(*NGINX.split(), "-g", "daemon off;", "-c", str(self.home / "nginx/nginx.conf"))

  def serves(self, version: int) -> bool:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with contextlib.suppress(OSError):
      with direct.open(f"http://{self._link.address}:{PORT}/version", timeout=5) as answer:
        return int(answer.read()) == version
    return False

  def look(self) -> set:
    """Returns the fingerprint of the folder, unless that was swapped meanwhile."""
    folder = os.open(self.home / "nginx", os.O_RDONLY)
    try:
      found = fingerprint_of(f"/proc/self/fd/{folder}")
      return {found} if os.path.samestat(os.fstat(folder), os.stat(self.home / "nginx")) else set()
    finally:
      os.close(folder)

  def log(self) -> str:
    return (self.home / "log").read_text()[-3000:]


class RolloutTest(edges.MirrorTestCase):

  def setUp(self):
    super().setUp()
    self.rng = random.Random(int(os.environ.get("SEED", 1)))
    self.net = SecureNetwork(EDGE_HOSTS[-1])
    self.addCleanup(self.net.close)
    self.hub = [self.net.start(self, number, peers=HUB_HOSTS) for number in HUB_HOSTS]
    cluster.wait_for_votes(self.hub)
    self.endpoints = ",".join(node.endpoint for node in self.hub)
    self.ctl(self.hub[0], "mirror", "add", "--download=config/")
    self.limited = self.certify("deploy", "--write=config/nginx/")
    self.hosts = [WebHost(self, number) for number in EDGE_HOSTS]
    self.versions = {}  # By their fingerprints.

  def certify(self, name: str, grant: str) -> str:
    folder = self.path(f"tls-{name}")
    self.ctl(self.hub[0], "cert", "client", name, grant, f"--ca-dir={self.net.folder}/ca",
             f"--out={folder}")
    return folder

  def begin_apply(self, version: int, *flags: str) -> subprocess.Popen:
    source = Path(self.path(f"v{version}"))
    for name, text in files_of(version).items():
      (source / name).parent.mkdir(parents=True, exist_ok=True)
      (source / name).write_text(text + "\n")
    if not (source / "sites/version").exists():
      (source / "sites/version").symlink_to(f"../available/{version}")
    (source / f"empty{version % 3}").mkdir(exist_ok=True)
    (source / "nginx.conf").chmod(0o600 if version % 2 else 0o700)
    self.versions[fingerprint_of(source)] = version
    apply = self.enterContext(subprocess.Popen(
        [harness.SLIPCTL, "apply", source, PREFIX, "--prune", "--yes", f"--timeout={SECONDS_MAX}s",
         f"--endpoint={self.endpoints}", f"--tls-dir={self.limited}", *flags],
        stdout=subprocess.PIPE, env=harness.environment()))
    self.addCleanup(apply.kill)
    return apply

  def linger(self, seconds_max: float):
    """Lets an accident strike at a random moment."""
    select.select([], [], [], self.rng.uniform(0, seconds_max))

  def apply_amid_accidents(self, version: int):
    apply = self.begin_apply(version)
    self.assertTrue(apply.stdout.readline())  # The plan: its writes begin now.
    self.linger(0.015)
    number = self.rng.choice((1, *HUB_HOSTS))  # Mostly the node that it writes to.
    node, host, step = self.hub[number - 1], self.rng.choice(self.hosts), version % 10
    if step == 3:
      self.net.cut_off(host.number)
    if step == 4:
      apply.kill()
    if step in (4, 6):
      node.kill()
    if step == 8:
      self.net.cut_off(number)
    if step == 4:  # A rollback, while the last writes may be on the dead node alone.
      apply = self.begin_apply(version - 1)
    self.assertEqual(apply.wait(2 * SECONDS_MAX), 0)
    self.linger(0.1)
    host.kill_sync()
    if step in (1, 5):
      host.edge.kill()
      host.edge.start()
    if step in (4, 6):
      node.start()
      cluster.wait_for_votes(self.hub)
    if step == 9:
      self.net.heal_packets()

  def roll_out(self, version: int):
    """Strikes while apply --rollout waits. Its word is held against the folders at once."""
    apply = self.begin_apply(version, "--rollout", "-o", "json")
    self.linger(0.5)
    host = self.rng.choice(self.hosts)
    host.kill_sync()
    if self.rng.random() < 0.5:
      host.edge.kill()
      host.edge.start()
    states = {each["name"]: each["state"] for each in json.load(apply.stdout)["hosts"]}
    self.assertEqual(apply.wait(), 1 if is_broken(version) else 0, states)
    if is_broken(version):
      return self.assertIn("refuses", states.values())
    for host in self.hosts:
      self.assertEqual(self.versions.get(fingerprint_of(host.home / "nginx")), version, states)

  def await_version(self, version: int):
    for host in self.hosts:
      try:
        harness.wait_until(lambda: host.serves(version), SECONDS_MAX, f"nginx serves {version}")
      except AssertionError as error:
        raise type(error)(f"{error}\n{host.log()}") from None
      self.assertEqual(self.versions.get(fingerprint_of(host.home / "nginx")), version)

  def look_until(self, end: threading.Event) -> set:
    hosts = itertools.takewhile(lambda _: not end.wait(0.05), itertools.cycle(self.hosts))
    return set().union(*(host.look() for host in hosts))

  def write_until(self, end: threading.Event) -> list:
    """Another client writes beside the folder. Returns its keys that a majority has."""
    written = []
    for count, node in enumerate(itertools.cycle(self.hub)):
      key = f"config/other/{count}"
      if node.slipctl("put", key, "1", "--level=quorum", "--timeout=2s").code == 0:
        written.append(key.encode())
      if end.wait(0.2):
        return written

  def test_every_folder_in_place_is_a_good_version_and_all_end_on_the_last(self):
    self.assertEqual(self.begin_apply(0).wait(SECONDS_MAX), 0)
    for host in self.hosts:
      host.start_nginx()
    self.await_version(0)
    end = threading.Event()
    threads = self.enterContext(concurrent.futures.ThreadPoolExecutor())
    looks, writes = threads.submit(self.look_until, end), threads.submit(self.write_until, end)
    self.addCleanup(end.set)
    for version in range(1, VERSION_COUNT + 1):
      self.apply_amid_accidents(version)
      if version == 2:
        harness.wait_until(lambda: "--check has failed" in self.hosts[0].log(), SECONDS_MAX,
                           "nginx refuses a version")
      if version % 10 == 0:
        self.await_version(version)
        self.await_connected()
        for more in (1, 2, 3):
          self.roll_out(1000 + version + more)
    end.set()

    noted = [line for host in self.hosts for line in (host.home / "seen").read_text().splitlines()]
    seen = looks.result().union(noted)
    print(f"{len(noted)} checks; {len(seen)} different folders were in place")
    self.assertLessEqual(seen, self.versions.keys())
    self.assertEqual([self.versions[each] for each in seen if is_broken(self.versions[each])], [])
    self.assertTrue(writes.result())
    self.assert_wait_names_an_edge_that_is_off()
    for key in writes.result():
      cluster.wait_for_outcome("OK", self.hosts[-1].edge.get, key)

  def await_connected(self):
    names = [host.home.name for host in self.hosts]
    harness.wait_until(lambda: names == sorted(
        edge["name"] for edge in self.ctl(self.hub[0], "mirror", "list", "-o", "json").json["edges"]
        if edge["connected"]), SECONDS_MAX, "all edges have checked in")

  def assert_wait_names_an_edge_that_is_off(self):
    names = [host.home.name for host in self.hosts]
    self.await_connected()
    self.hosts[0].edge.stop()
    apply = self.begin_apply(0, "--wait", "-o", "json", f"--tls-dir={self.net.folder}/admin")
    done = json.load(apply.stdout)
    self.assertEqual((apply.wait(), done["away"], sorted(done["confirmed"])),
                     (0, names[:1], names[1:]))
    for host in self.hosts[1:]:
      self.assertIn(b"$v0;", host.edge.get(b"config/nginx/available/0").value)


if __name__ == "__main__":
  network.become_router()
  harness.main()
