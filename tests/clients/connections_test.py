#!/usr/bin/python3
"""A client returns to its first endpoint, follows a name, and does not fail on what is routine."""

import shutil
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

from tests import harness
from tests.clients import scenario
from tests.harness import cluster
from tests.harness.nodes import SECONDS_MAX, SHARED_NAME
from tests.harness.proxy import Proxy

# A client that has left a node would be back within this time, if it took the node for ready.
RETURN_SECONDS = 4.5
# What the status of a node says while it is not ready, each on its own.
NOT_READY = (
    {"replication": {"quorum_problem": "it is cut off"}},
    {"replication": {"vote_problem": "its disk is new"}},
    {"replication": {"catching_up": True}},
    {"epoch": {"phase": "MEMBER_PHASE_TRANSFERRING"}},
    {"disk_free_bytes": 4096},
)


def repeat_for(seconds: float, step):
  end = time.monotonic() + seconds

  def is_over():
    step()
    return time.monotonic() >= end

  harness.wait_until(is_over, SECONDS_MAX, "the time is over")


class ReturnTest(scenario.DriverTestCase):
  """Proxies before one node stand for several nodes, and count the calls that reach them."""

  def setUp(self):
    super().setUp()
    self.node = self.start_node()

  def proxy(self, node=None) -> Proxy:
    """Returns an endpoint that fails the first call, so that a client leaves it."""
    proxy = Proxy((node or self.node).endpoint)
    proxy.answers_to_lose["Wait"] = 1
    self.addCleanup(proxy.close)
    return proxy

  def await_return(self, get, proxy):
    harness.wait_until(lambda: get() and proxy.calls["Get"], SECONDS_MAX, "the client is back")

  def test_it_returns_to_the_first_endpoint_that_is_ready_and_no_call_waits_for_that(self):
    unready = [self.proxy() for _ in NOT_READY]
    for proxy, fields in zip(unready, NOT_READY):
      # Of a field that a message has twice, the later one counts.
      tail = cluster.admin.StatusResponse(**fields).SerializeToString()
      proxy.rewrites["Status"] = lambda answer, tail=tail: answer + tail
    without_the_write, ready = self.proxy(self.start_node(name="stranger")), self.proxy()
    db = self.client(*unready, without_the_write, ready, self.node)
    db.put(key="k", value="v")
    calling = threading.Lock()

    def get():
      with calling:
        return db.get(key="k")

    def await_end_of_call():
      with calling:
        pass

    ready.on_answer["Status"] = await_end_of_call
    self.await_return(get, ready)
    self.assertEqual([proxy.calls["Get"] for proxy in (*unready, without_the_write)], [0] * 6)

  def test_it_stays_away_for_longer_from_a_node_that_looks_ready_and_refuses(self):
    near = self.proxy()
    db = self.client(near, self.node)
    db.put(key="k", value="v")
    self.await_return(lambda: db.get(key="k"), near)
    near.refusals["Increment"] = "DISK_HANGS"
    repeat_for(RETURN_SECONDS, lambda: db.incr(key="n"))
    self.assertEqual(near.calls["Increment"], 1)


class ClusterTest(scenario.DriverTestCase):

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()

  def remove(self, node):
    result = self.n2.slipctl("member", "remove", node.name, "--yes", f"--timeout={SECONDS_MAX}s")
    self.assertEqual(result.code, 0, result)
    cluster.wait_for_outcome("NOT_A_MEMBER", node.get, b"k")

  def endpoint_of_name(self):
    """Returns an endpoint whose name leads where `lead_name_to` says. Only this test sees it."""
    Path(self.path("hosts")).touch()
    subprocess.run(["mount", "--bind", self.path("hosts"), "/etc/hosts"], check=True)
    self.addCleanup(subprocess.run, ["umount", "--lazy", "/etc/hosts"], check=True)
    return SimpleNamespace(endpoint=f"{SHARED_NAME}:{self.n1.endpoint.partition(':')[2]}")

  def lead_name_to(self, *nodes):
    Path(self.path("hosts")).write_text(
        "".join(f"{node.endpoint.partition(':')[0]} {SHARED_NAME}\n" for node in nodes))

  def test_it_returns_to_a_node_with_a_new_disk_only_when_that_is_filled(self):
    db = self.client(*self.nodes, session_token=False)
    db.put(key="old", value="v", level="all")
    self.n1.kill()
    db.get(key="old")
    shutil.rmtree(self.n1.directory)
    self.cut_off(self.n1)
    self.n1.start()

    def is_back():
      self.assertEqual(db.value_of("old"), "v")
      return db.put(key="k", value="").endswith(f":{self.n1.report().actor}")

    repeat_for(RETURN_SECONDS, lambda: self.assertFalse(is_back()))
    self.heal()
    harness.wait_until(is_back, SECONDS_MAX, "the client is back")

  def test_a_name_is_resolved_anew_when_its_node_is_removed(self):
    name = self.endpoint_of_name()
    self.lead_name_to(self.n1)
    db = self.client(name)
    db.put(key="k", value="1", level="all")
    db.watch(name="w", key="k")
    self.lead_name_to(self.n2, self.n3)
    self.remove(self.n1)
    self.assertEqual(db.incr(key="k"), "2")
    while db.watch_next(name="w")["value"] != "2":
      pass

  def test_a_node_that_is_cut_off_is_left_though_it_stays_first_in_the_name(self):
    name = self.endpoint_of_name()
    self.lead_name_to(self.n1)
    db = self.client(name, level="quorum")
    db.watch(name="w", key="k")
    self.lead_name_to(*self.nodes)
    self.cut_off(self.n1)
    cluster.wait_for_outcome("LEVEL_UNREACHABLE", self.n1.multi_get, [b"k"], seconds=2,
                             level="LEVEL_QUORUM")
    db.put(key="k", value="v")
    self.assertEqual(db.watch_next(name="w")["value"], "v")


class RoutineTest(scenario.DriverTestCase):

  def test_it_reaches_a_unix_socket_and_shows_no_certificate_there(self):
    # The path of a socket must be short, and that of the test's directory is not.
    path = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")), "socket")
    node = self.start_node(f"--listen-unix={path}")
    self.cert("init")
    self.cert("client", "app", "--role=writer", f"--out={self.path('app')}")
    for value, options in (("1", {}), ("2", {"tls_dir": self.path("app")})):
      self.client(SimpleNamespace(endpoint=f"unix:{path}"), **options).put(key="k", value=value)
      self.assertEqual(node.get(b"k").value.decode(), value)

  def test_a_name_in_the_hosts_file_needs_no_name_server(self):
    import socket
    node = self.start_node()
    db = self.client(node)  # First, as npm asks for names while it packs the driver's library.
    # The test has a network and mounts of its own.
    name_server = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
    name_server.bind(("127.0.0.1", 53))
    for name, text in (("hosts", "127.0.0.1 n1\n"), ("resolv.conf", "nameserver 127.0.0.1\n")):
      Path(self.path(name)).write_text(text)
      subprocess.run(["mount", "--bind", self.path(name), f"/etc/{name}"], check=True)
      self.addCleanup(subprocess.run, ["umount", "--lazy", f"/etc/{name}"], check=True)
    db.open(endpoints=[node.endpoint.replace("127.0.0.1", "n1")], timeout=SECONDS_MAX)
    db.put(key="k", value="v")
    node.kill()
    node.start()
    self.assertEqual(db.value_of("k"), "v")
    self.assertRaises(BlockingIOError, name_server.recv, 512, socket.MSG_DONTWAIT)

  def test_connections_that_age_out_fail_no_call_watch_or_lock(self):
    node, other = self.start_node("--connection-age-max=1s"), self.start_node(name="other")
    db = self.client(node, other)
    db.watch(name="w", key="last")
    db.lock(name="job", ttl=12)
    end = time.monotonic() + 5

    def count(key):
      made = 0
      while time.monotonic() < end:
        made += 1
        self.assertEqual(db.incr(key=key), str(made))

    with ThreadPoolExecutor(8) as pool:
      list(pool.map(count, "abcdefgh"))
    db.put(key="last", value="v")
    self.assertEqual(db.watch_next(name="w")["value"], "v")
    db.unlock(name="job")
    self.assertEqual(other.report().key_count, 0)


if __name__ == "__main__":
  scenario.main()
