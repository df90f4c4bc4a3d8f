#!/usr/bin/python3
"""What operators wait at between two steps, `slipctl wait --converged` and /readyz, is true."""

import contextlib
import http.client
import itertools
import shutil
import threading

import grpc

from tests import harness
from tests.harness import cluster
from tests.harness.cluster import kv, outcome_of
from tests.harness.relay import Relay

TIMED_OUT = 124  # An exit code of slipctl.
KEY_COUNT = 20_000


def wait_converged(node, timeout: str = "60s") -> harness.Result:
  return harness.slipctl("wait", "--converged", f"--timeout={timeout}", endpoint=node.endpoint)


def is_ready(node) -> bool:
  with contextlib.closing(http.client.HTTPConnection(node.admin())) as connection:
    return harness.ask(connection, "GET", "/readyz").status == 200


class Writer:
  """Puts ever greater numbers under one key, without a pause, within a `with` block."""

  def __init__(self, node):
    self.key = node.name.encode()
    self.acknowledged = 0
    put = {"kind": kv.OPERATION_KIND_PUT, "key": self.key}
    self._answers = node.kv.Pipeline(
        kv.PipelineRequest(operations=[{**put, "value": b"%d" % n}]) for n in itertools.count(1))
    self._thread = threading.Thread(target=self._count)

  def _count(self):
    with contextlib.suppress(grpc.RpcError):  # The end of the block cancels the call.
      for _ in self._answers:
        self.acknowledged += 1

  def __enter__(self):
    self._thread.start()
    harness.wait_until(lambda: self.acknowledged, cluster.SECONDS_MAX, "the writer writes")
    return self

  def __exit__(self, *_):
    was_writing = self._answers.cancel()
    self._thread.join()
    assert was_writing, self._answers.details()


class GatesTest(cluster.GrpcTestCase):

  def start(self, round_trip_seconds: float = 0):
    """Each node is called by its peers through a link of its own."""
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    return self.start_with(endpoints, [[self.link(endpoint, round_trip_seconds).endpoint
                                        for endpoint in endpoints]] * 3)

  def link(self, endpoint: str, round_trip_seconds: float = 0) -> Relay:
    link = Relay(endpoint, round_trip_seconds)
    self.addCleanup(link.close)
    return link

  def start_with(self, endpoints: list, peers: list):
    nodes = [cluster.Node(self.path(f"n{i + 1}"), name=f"n{i + 1}", listen=endpoints[i],
                          peers=",".join(peers[i]), flags=("--admin-listen=127.0.0.1:0",))
             for i in range(3)]
    for node in nodes:
      self.addCleanup(node.discard)
      node.start()
    return nodes

  def replace(self, node):
    node.kill()
    shutil.rmtree(node.directory)
    node.start()

  def assert_next_may_stop(self, nodes):
    """The last node has just come."""
    nodes[0].kill()
    for node in nodes[1:]:
      self.assertEqual(outcome_of(node.put, b"after", level=kv.LEVEL_QUORUM), "OK", node.name)

  def test_wait_returns_under_steady_writes_with_all_that_was_written_before(self):
    # So far apart that each node always has writes which the others lack.
    nodes = self.start(round_trip_seconds=0.3)
    with contextlib.ExitStack() as stack:
      writers = [stack.enter_context(Writer(node)) for node in nodes]
      before = {writer.key: writer.acknowledged for writer in writers}
      done = wait_converged(nodes[0], "30s")
      self.assertEqual(done.code, 0, done)
      self.assertRegex(done.text, "^all 3 members agree")
      for node, (key, count) in itertools.product(nodes, before.items()):
        self.assertGreaterEqual(int(node.get(key).value), count)
    self.assertIn("agree on root", wait_converged(nodes[0]).text)

  def test_wait_is_not_content_with_equal_roots_of_members_that_do_not_count(self):
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    to_n2, to_n3 = (self.link(endpoint) for endpoint in endpoints[1:])
    nodes = self.start_with(endpoints, [endpoints, [endpoints[0], to_n3.endpoint],
                                        [endpoints[0], to_n2.endpoint]])
    cluster.wait_for_roles(nodes, n1="voter", n2="voter", n3="voter")
    for link in (to_n2, to_n3):
      link.is_open.clear()
    cluster.wait_for_roles(nodes[2:], n1="voter", n2=None, n3="voter")
    cluster.wait_for_agreement(nodes[0])
    done = wait_converged(nodes[0], "6s")
    self.assertEqual(done.code, TIMED_OUT, done)
    self.assertRegex(done.error, "n3 does not reach n2|n2 does not reach n3")
    # One way is enough: n2 keeps a back channel open for the calls of n3.
    to_n3.is_open.set()
    self.assertEqual(wait_converged(nodes[0]).code, 0)
    self.assert_next_may_stop(nodes)

  def test_an_emptied_node_is_ready_when_it_has_every_key_and_the_next_may_stop(self):
    nodes = self.start()
    lines = b"".join(b"key%d\tvalue\n" % number for number in range(KEY_COUNT))
    self.assertEqual(wait_converged(nodes[0]).code, 0)
    done = harness.slipctl("import", "--level=all", "--timeout=60s", stdin=lines,
                           endpoint=nodes[0].endpoint)
    self.assertEqual(done.code, 0, done)
    self.replace(nodes[2])
    harness.wait_until(lambda: is_ready(nodes[2]), cluster.SECONDS_MAX, "ready")
    keys = [b"key%d" % number for number in range(0, KEY_COUNT, 100)]
    self.assertTrue(all(item.found for item in nodes[2].multi_get(keys).items))
    self.assert_next_may_stop(nodes)


if __name__ == "__main__":
  harness.main()
