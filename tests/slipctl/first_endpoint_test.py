#!/usr/bin/python3
"""Every command that calls a node gets past a first endpoint that is in trouble."""

import itertools
import os
import re
import signal
import socket
import subprocess
from pathlib import Path

from tests import harness
from tests.harness import cluster
from tests.harness.disk import Disk
from tests.harness.proxy import Proxy

TIMEOUT = "--timeout=15s"
# For commands that may have to wait it out, as a member is in trouble.
BRIEF_TIMEOUT = "--timeout=4s"
# These call no node, or only the one that the user has named for them.
WITHOUT_ENDPOINTS = {"verify", "inspect", "user", "diff", "member start-over", "snapshot list",
                     "snapshot verify", "snapshot restore"}
KV_METHODS = tuple(cluster.kv.DESCRIPTOR.services_by_name["KvService"].methods_by_name)
ADMIN_METHODS = tuple(cluster.admin.DESCRIPTOR.services_by_name["AdminService"].methods_by_name)


def knows_active_node(node: cluster.Node) -> bool:
  return any(each.is_active for each in node.report().redis.group_nodes)


class FirstEndpointTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    self.disk = Disk(self.path("disk"))
    ports = harness.free_ports(6)
    self.nodes = self.members([f"127.0.0.1:{port}" for port in ports[:3]])
    self.nodes[0].program = self.disk.program
    for node, port in zip(self.nodes, ports[3:]):
      node.flags = (*node.flags, f"--redis-listen=127.0.0.1:{port}", "--redis-group=site",
                    "--redis-keys=*=local", "--segment-bytes=4280320")
      node.start()
    cluster.wait_for_votes(self.nodes)
    harness.wait_until(lambda: all(map(knows_active_node, self.nodes)), cluster.SECONDS_MAX,
                       "the group has chosen")
    self.sound = ",".join(node.endpoint for node in self.nodes[1:])
    self.tried = set()

  def refusing(self, reason: str, methods: tuple) -> str:
    proxy = Proxy(self.nodes[0].endpoint)
    self.addCleanup(proxy.close)
    proxy.refusals = dict.fromkeys(methods, reason)
    return proxy.endpoint

  def test_dead(self):
    closed = socket.socket()
    self.addCleanup(closed.close)
    closed.bind(("127.0.0.1", 0))
    self.run_all(f"127.0.0.1:{closed.getsockname()[1]}")

  def test_stopping(self):
    self.run_all(self.refusing("DRAINING", KV_METHODS + ADMIN_METHODS))

  def test_stale(self):
    self.run_all(self.refusing("NODE_STALE", (*KV_METHODS, "SaveSnapshot", "FetchSnapshot")))

  def test_frozen(self):
    self.nodes[0].signal(signal.SIGSTOP)
    self.run_all(self.nodes[0].endpoint)

  def test_with_a_disk_that_hangs(self):
    self.addCleanup(self.disk.resume)
    self.disk.hang()
    cluster.wait_for_outcome("LEVEL_UNREACHABLE", self.nodes[0].put, b"probe", seconds=1)
    cluster.wait_for_outcome("DISK_HANGS", self.nodes[0].report)
    self.run_all(self.nodes[0].endpoint)

  def test_full(self):
    self.disk.fill()
    keys = (b"ballast/%d" % number for number in itertools.count())
    put = self.nodes[0].put
    cluster.wait_for_outcome("DISK_FULL", lambda: put(next(keys), os.urandom(500_000)))
    self.run_all(self.nodes[0].endpoint)

  def run_all(self, first: str):
    self.endpoints = f"{first},{self.sound}"
    for step in (self.use_keys, self.use_folders, self.use_snapshots, self.use_mirrors,
                 self.use_cluster, self.use_certificates):
      with self.subTest(step.__name__):
        step()
    self.assertEqual(self.commands() - self.tried, WITHOUT_ENDPOINTS)

  def commands(self) -> set:
    """Returns those of the help, with their actions."""

    def names(*command: str) -> list:
      return re.findall(r"^  ([a-z]+)  +[A-Z]", harness.slipctl(*command, "--help").text, re.M)

    groups = {name: names(name) for name in ("mirror", "snapshot")}
    groups["member"] = ["list", "add", "remove", "replace", "start-over"]
    return {f"{name} {action}".strip() for name in names() for action in groups.get(name, [""])}

  def call(self, command: str, *words: str, stdin: bytes = b"") -> harness.Result:
    self.tried.add(command)
    return harness.slipctl(*command.split(), f"--endpoint={self.endpoints}", *words, stdin=stdin)

  def ok(self, command: str, *words: str, **options) -> str:
    result = self.call(command, TIMEOUT, *words, **options)
    self.assertEqual(result.code, 0, (command, result))
    return result.text

  def alike(self, command: str, *words: str):
    """It ends as it does at the sound nodes alone, which may speak of the member in trouble."""
    result = self.call(command, BRIEF_TIMEOUT, *words)
    alone = harness.slipctl(*command.split(), BRIEF_TIMEOUT, *words, endpoint=self.sound)
    self.assertIn(result.code, (0, alone.code), (command, result, alone))

  def stored(self, key: bytes):
    items = self.nodes[2].multi_get([key], level=cluster.kv.LEVEL_QUORUM).items
    return items[0].value if items[0].found else None

  def use_keys(self):
    quorum = "--level=quorum"
    self.ok("put", "a", "1", quorum)
    self.assertEqual(self.ok("get", "a", quorum), "1\n")
    self.assertEqual(self.ok("incr", "a", "--level=serial"), "2\n")
    self.ok("touch", "a", "--ttl=1h", quorum)
    self.ok("import", quorum, stdin=b"".join(b"row/%d\tv\n" % n for n in range(3000)))
    self.assertEqual(self.stored(b"row/2999"), b"v")
    self.assertEqual(self.ok("count", "--prefix=row/", "-o", "raw"), "3000\n")
    self.assertIn("row/2999", self.ok("scan", "--prefix=row/299"))
    self.assertEqual(len(self.ok("export", "--prefix=row/").splitlines()), 3000)
    self.ok("delete", "--prefix=row/", "--yes", quorum)
    self.assertIsNone(self.stored(b"row/2999"))
    self.ok("delete", "a", quorum)
    self.assertIsNone(self.stored(b"a"))
    self.assertEqual(self.ok("lock", "job", "--", "echo", "held"), "held\n")
    self.ok("put", "seen", "1", quorum)
    self.assertIn("seen", self.watch_first_line())

  def watch_first_line(self) -> str:
    self.tried.add("watch")
    watch = subprocess.Popen(
        [harness.SLIPCTL, "watch", "--present", TIMEOUT, f"--endpoint={self.endpoints}"],
        stdout=subprocess.PIPE, env=harness.environment(), text=True)
    self.addCleanup(watch.communicate)
    self.addCleanup(watch.kill)
    self.ok("put", "seen", "2", "--level=quorum")
    return next((line for line in watch.stdout if "seen" in line), "")

  def use_folders(self):
    Path(self.path("source")).mkdir()
    Path(self.path("source/file")).write_text("text")
    self.ok("apply", self.path("source"), "--prefix=config/", "--yes")
    self.ok("sync", self.path("target"), "--prefix=config/", "--once")
    self.assertEqual(Path(self.path("target/file")).read_text(), "text")
    self.ok("rollout", "--prefix=config/")

  def use_snapshots(self):
    self.ok("put", "kept", "old", "--level=quorum")
    self.ok("snapshot save", self.path("saved"))
    self.ok("snapshot fetch", self.path("fetched"))
    self.ok("put", "kept", "new", "--level=quorum")
    fetched, = Path(self.path("fetched")).glob("slip-*")
    self.ok("snapshot revert", str(fetched), "--prefix=kept", "--yes",
            f"--undo-file={self.path('undo')}")
    self.assertEqual(self.stored(b"kept"), b"old")

  def use_mirrors(self):
    self.ok("mirror add", "--download=public/")
    self.assertIn("public/", self.ok("mirror list"))
    self.ok("wait", "--mirrored", "--prefix=public/")
    self.alike("mirror resume", "--all")
    self.ok("mirror remove", "--download=public/")

  def use_cluster(self):
    version = self.call("put", "w", "1", "--level=quorum", TIMEOUT, "-o", "json").json["version"]
    self.ok("wait", f"--version={version}", "--level=quorum")
    self.ok("status")
    self.ok("members")
    self.ok("member list")
    self.ok("explain", "w")
    self.ok("prove", "w")
    self.ok("failover")
    self.alike("root")
    self.alike("wait", "--converged")
    # Without --yes, these only ask for the plan.
    new = self.daemon("new").start().endpoint
    self.alike("member add", new)
    self.alike("member replace", "n1", new)
    self.alike("member remove", "n1")

  def use_certificates(self):
    authority, edge = f"--ca-dir={self.path('ca')}", self.path("shop")
    for words in (("init",), ("client", "shop", "--download=public/", f"--out={edge}")):
      self.assertEqual(harness.slipctl("cert", *words, authority).code, 0)
    self.alike("cert", "renew", "shop", "--publish", authority)


if __name__ == "__main__":
  harness.main()
