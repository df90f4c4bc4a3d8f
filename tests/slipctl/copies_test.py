#!/usr/bin/python3
"""What diff, explain, root and status say of the copies."""

import concurrent.futures
import itertools
import json
import os
import threading

import grpc

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import (CORRUPT, DIFFERENT, NOT_FOUND, OK, TIMEOUT, USAGE,
                                   SlipctlTestCase, admin, answer, kv, kv_grpc, slipctl)


def words(result: harness.Result) -> str:
  """Returns the output, wherever its lines are broken."""
  return " ".join(result.text.split())


class DiffTest(SlipctlTestCase):
  KEY_COUNT = 5000  # More than a page.

  def setUp(self):
    super().setUp()
    self.node = self.daemon().start()
    self.expect(OK, self.node, "import",
                stdin=b"".join(b"k%d\tv\n" % i for i in range(self.KEY_COUNT)))
    self.put(self.node, "expired", "v", "--ttl=1ms")
    self.snapshot = self.expect(OK, self.node, "snapshot", "save", self.path("backup"),
                                "-o", "json").json["path"]

  def diff(self, code: int, *arguments) -> list:
    return sorted(self.expect(code, self.node, "diff", *arguments).text.splitlines())

  def test_lists_what_has_changed_since_a_snapshot(self):
    os.symlink(self.snapshot, self.path("latest"))
    self.assertEqual(self.diff(OK, self.path("latest"), self.node.endpoint), [])
    self.put(self.node, "k1", "v")
    self.put(self.node, "k2", "other")
    self.put(self.node, "new\n", "v")
    self.expect(OK, self.node, "delete", "k3")
    expected = ["newer in A\tk1\tsame value", "newer in A\tk2", "only in A\tnew\\n",
                "only in B\tk3"]
    self.assertEqual(self.diff(DIFFERENT, self.node.endpoint, self.snapshot), expected)
    restored = self.daemon("restored")
    self.expect(OK, self.node, "snapshot", "restore", self.snapshot, "--data-dir",
                restored.directory)
    self.assertEqual(
        self.diff(DIFFERENT, self.node.endpoint, restored.start().endpoint, "--timeout=8s"),
        expected)

  def test_lists_all_keys_against_an_empty_node(self):
    empty = self.daemon("empty").start().endpoint
    for full in (self.snapshot, self.node.endpoint):
      found = map(json.loads, self.diff(DIFFERENT, empty, full, "-o", "json", "--timeout=8s"))
      self.assertCountEqual([(each["key"], each["a"]) for each in found],
                            [(f"k{i}", None) for i in range(self.KEY_COUNT)])

  def test_says_when_a_node_may_only_be_behind(self):
    other = self.daemon("other").start().endpoint
    result = self.expect(DIFFERENT, self.node, "diff", self.node.endpoint, other, "--timeout=8s")
    self.assertIn("did not confirm", result.error)

  def test_refuses_what_is_no_copy(self):
    self.diff(USAGE, self.snapshot, self.snapshot)
    self.diff(USAGE, self.node.endpoint, "n2")
    self.diff(NOT_FOUND, self.node.endpoint, self.node.directory)
    with open(os.path.join(self.snapshot, f"{1:016x}.log"), "r+b") as file:
      file.seek(4096 + 200)
      file.write(b"damage")
    self.diff(CORRUPT, self.snapshot, self.node.endpoint)


class ClusterTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.nodes = self.await_votes(self.cluster())

  def start_writes(self):
    """Writes a few keys again and again, and new ones, until the test ends."""
    over = threading.Event()

    def write():
      options = (("grpc.enable_http_proxy", 0),)
      with grpc.insecure_channel(self.nodes[0].endpoint, options=options) as channel:
        stub = kv_grpc.KvServiceStub(channel)
        for i in itertools.takewhile(lambda _: not over.is_set(), itertools.count()):
          stub.BatchWrite(kv.BatchWriteRequest(operations=[
              kv.Operation(kind=kv.OPERATION_KIND_PUT, key=b"hot"),
              kv.Operation(kind=kv.OPERATION_KIND_PUT, key=b"k%d" % (i + 100)),
              kv.Operation(kind=kv.OPERATION_KIND_DELETE, key=b"k%d" % i)]))
    self.addCleanup(concurrent.futures.ThreadPoolExecutor().submit(write).result)
    self.addCleanup(over.set)

  def test_writes_under_way_raise_no_alarm(self):
    self.start_writes()

    def agrees_recently() -> bool:
      result = slipctl(self.nodes[1], "root")
      self.assertNotIn("has root", result.text)
      return result.code == OK and "agree as of" in result.text
    wait_until(agrees_recently, what="an agreement of a moment ago")
    for a, b in itertools.permutations(self.nodes, 2):
      self.expect(OK, a, "diff", a.endpoint, b.endpoint)

  def test_explains_a_key(self):
    first, second, third = self.nodes
    self.assertIn("No member knows", self.expect(OK, first, "explain", "a").text)
    self.put(second, "a", "1", "--level=all", "--ttl=1h")
    self.assertRegex(words(self.expect(OK, first, "explain", "a")),
                     '^"a" was put by n2 at .* It expires .* All 3 members have that version')
    third.kill()
    version = self.expect(OK, first, "delete", "a", "--level=quorum", "-o", "json").json["version"]
    told = self.expect(OK, second, "explain", "a", "-o", "json").json
    self.assertEqual([told[name] for name in ("version", "writer", "on_quorum", "agreed")],
                     [version, "n1", True, False])
    self.assertEqual([copy["state"] for copy in told["copies"]], ["deleted", "deleted", "unknown"])


class FakeNodeTest(SlipctlTestCase):
  """States that real nodes are in for a moment only."""

  def busy_node(self, **fields):
    nodes = [{"name": f"n{i}", "root": bytes([i]) * 32, "reachable": True} for i in (1, 2)]
    return self.fake(Status=answer(admin.StatusResponse()),
                     Root=answer(admin.RootResponse(nodes=nodes, writes_under_way=True, **fields)))

  def test_a_recent_agreement_is_good_but_no_equal_roots(self):
    node = self.busy_node(agreed_ms_ago=40)
    self.assertIn("agree as of 40 ms ago", self.expect(OK, node, "root").text)
    told = self.expect(DIFFERENT, node, "root", "-o", "json").json
    self.assertEqual((told["converged"], told["agreed_ms_ago"]), (False, 40))
    self.assertEqual(self.expect(DIFFERENT, node, "root", "-o", "raw").text, "")
    self.assertIn("agree as of 40 ms ago", self.expect(OK, node, "wait", "--converged").text)
    self.assertIn("nothing to do", self.expect(OK, node, "status").text)

  def test_writes_under_way_are_neither_agreement_nor_alarm(self):
    node = self.busy_node()
    self.assertRegex(self.expect(DIFFERENT, node, "root").text, "^writes under way")
    self.expect(TIMEOUT, node, "wait", "--converged", "--timeout=2s")
    self.assertIn("nothing to do", self.expect(OK, node, "status").text)

  def test_status_tells_problems_and_faults(self):
    problems = {name: name.upper() for name in ("vote_problem", "quorum_problem", "marks_problem")}
    node = self.fake(Status=answer(admin.StatusResponse(replication={
        **problems, "fault_count": 20, "faults": [{"key": b"lost\xff"}], "watcher_count": 7})))
    text = words(self.expect(OK, node, "status"))
    for part in (*problems.values(), "20 writes", '"lost\\xff"', "watchers 7"):
      self.assertIn(part, text)
    self.assertCountEqual(self.expect(OK, node, "status", "-o", "json").json["replication"],
                          [field.name for field in admin.ReplicationStatus.DESCRIPTOR.fields])

  def test_explain_counts_no_member_that_is_behind_or_does_not_vote(self):
    node = self.fake(Explain=answer(admin.ExplainResponse(copies=[
        {"name": "n1", "version": {"hlc": 1}, "votes": True},
        {"name": "n2", "version": {"hlc": 2}, "votes": True},
        {"name": "n3", "version": {"hlc": 2}}])))
    self.assertRegex(words(self.expect(OK, node, "explain", "a")),
                     "on n2, n3: .* no quorum yet. n1 does not have .* n3 does not count")


if __name__ == "__main__":
  harness.main()
