#!/usr/bin/python3
"""Calls go on when a node dies, freezes, is cut off or is removed, and when certificates change."""

import shutil
import time

from tests import harness
from tests.clients import scenario
from tests.harness import cluster
from tests.harness.nodes import SECONDS_MAX

# For calls that have to use up their time, or a share of it.
SHORT_SECONDS = 2
PATIENT_SECONDS = 9


class FailoverTest(scenario.DriverTestCase):

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()

  def await_refusal(self, node, level):
    cluster.wait_for_outcome("LEVEL_UNREACHABLE", node.multi_get, [b"k"], seconds=SHORT_SECONDS,
                             level=level)

  def test_a_killed_node_costs_no_write_of_a_bulk_load(self):
    db = self.client(*self.nodes, level="quorum")
    keys = [f"k{number:05}" for number in range(30_000)]
    load = db.begin("put_many", pairs=[[key, ""] for key in keys])
    cluster.wait_for_outcome("OK", self.n1.get, keys[0].encode())
    self.n1.kill()
    self.assertEqual(load.result(2 * SECONDS_MAX), len(keys))
    self.assertEqual([item["key"] for item in db.scan(keys_only=True)], keys)

  def test_an_increment_passes_a_dead_node_and_the_client_returns_to_one_that_is_back(self):
    db, other = self.client(*self.nodes), self.client(self.n1)
    db.get(key="n")
    self.n1.kill()
    self.await_refusal(self.n2, "LEVEL_ALL")
    # All that can take less than the 10 ms for which Python trusts an answer. This call takes more,
    # but less than the second after which Node.js would ask even on a connection that is open.
    with self.assert_fails("Unavailable", "UNREACHABLE"):
      other.incr(key="n", timeout=0.3)
    self.assertEqual(db.incr(key="n"), "1")
    self.restart(self.n1)
    self.await_agreement()
    self.n2.kill()
    self.n3.kill()
    self.assertEqual(db.value_of("n"), "1")

  @harness.alone
  def test_a_frozen_node_costs_a_share_of_the_timeout_once(self):
    db = self.client(*self.nodes, level="quorum")
    db.put(key="k", value="1")
    self.freeze(self.n1)
    db.put(key="k", value="2", timeout=PATIENT_SECONDS)
    begin = time.monotonic()
    self.assertEqual(db.value_of("k", timeout=3 * SECONDS_MAX), "2")
    self.assert_in_time(time.monotonic() - begin, 5, "a read that must not wait for n1")

  def test_keepalive_ends_the_wait_for_a_frozen_node_long_before_the_deadline(self):
    db = self.client(*self.nodes)
    db.get(key="k")
    self.freeze(self.n1)
    self.assertIsNone(db.begin("get", key="k", timeout=3600).result(SECONDS_MAX))

  def test_an_idle_client_does_not_send_its_increment_to_a_frozen_node(self):
    idle, other = self.client(*self.nodes), self.client(self.n1)
    idle.get(key="n")
    self.freeze(self.n1)
    with self.assert_fails("Unavailable", "UNREACHABLE"):  # Meanwhile, the first one is idle.
      other.incr(key="n", timeout=SHORT_SECONDS)
    self.assertEqual(idle.incr(key="n", level="one", timeout=PATIENT_SECONDS), "1")

  @harness.alone
  def test_every_call_ends_by_its_deadline(self):
    db = self.client(*self.nodes, timeout=SHORT_SECONDS)
    for node in self.nodes:
      self.freeze(node)
    begin = time.monotonic()
    calls = {op: db.begin(op, **fields) for op, fields in {
        "get": {"key": "k"}, "get_many": {"keys": ["k"]}, "scan": {}, "incr": {"key": "k"},
        "put": {"key": "k", "value": ""}, "put_many": {"pairs": [["k", ""]]},
        "delete": {"key": "k"}, "delete_prefix": {"prefix": "k"}, "touch": {"key": "k", "ttl": 1},
        "compare_and_set": {"key": "k", "expected": None, "value": ""}, "watch": {"name": "w"},
        "lock": {"name": "k", "wait": 0}}.items()}
    for op, call in calls.items():
      with self.subTest(op), self.assert_fails("Unavailable", "UNREACHABLE"):
        call.result(SECONDS_MAX)
    self.assert_in_time(time.monotonic() - begin, 4 * SHORT_SECONDS)

  def test_in_a_partition_one_goes_on_and_higher_levels_find_the_majority(self):
    self.cut_off(self.n1)
    self.await_refusal(self.n1, "LEVEL_QUORUM")
    alone = self.client(self.n1)
    alone.put(key="site", value="1")
    for op, fields in (("put", {"value": "", "level": "quorum"}), ("incr", {}),
                       ("compare_and_set", {"expected": None, "value": ""})):
      with self.subTest(op), self.assert_fails("Unavailable", "LEVEL_UNREACHABLE"):
        getattr(alone, op)(key="refused", timeout=SHORT_SECONDS, **fields)
    self.assertEqual(self.client(*self.nodes).incr(key="n"), "1")
    self.client(*self.nodes, level="quorum").put(key="k", value="v")
    self.assertIsNone(alone.get(key="k"))
    self.heal()
    self.await_agreement()
    self.assertEqual([item["key"] for item in alone.scan()], ["k", "n", "site"])

  def test_a_token_leads_to_the_node_that_has_the_write(self):
    self.cut_off(self.n1)
    writer, reader = self.client(self.n1), self.client(self.n2, self.n1)
    self.assertIsNone(reader.get(key="k"))
    writer.put(key="k", value="v")
    reader.set_token(token=writer.token())
    self.assertEqual(reader.value_of("k", timeout=PATIENT_SECONDS), "v")

  def test_a_client_is_told_once_that_its_write_is_out_of_reach(self):
    self.cut_off(self.n1)
    db, without = self.client(self.n1, self.n2), self.client(self.n1, self.n2, session_token=False)
    db.put(key="k", value="v")
    without.put(key="k", value="v")
    self.n1.kill()
    self.assertIsNone(without.get(key="k"))
    with self.assert_fails("Unavailable", "TOKEN_AHEAD"):
      db.get(key="k", timeout=2 * SHORT_SECONDS)
    self.assertIsNone(db.get(key="k"))

  def test_concurrent_calls_leave_a_token_that_names_what_each_has_seen(self):
    for node in self.nodes:
      node.put(node.name.encode(), level="LEVEL_ALL")
    at_once, one_by_one = self.client(self.n1), self.client(self.n1)
    self.freeze(self.n1)
    reads = [at_once.begin("get", key=node.name) for node in self.nodes]
    at_once.token()  # The reads are under way.
    self.thaw(self.n1)
    for node, read in zip(self.nodes, reads):
      self.assertEqual(read.result(SECONDS_MAX), one_by_one.get(key=node.name))
    self.assertEqual(at_once.token(), one_by_one.token())

  def test_a_removed_member_is_left(self):
    db = self.client(*self.nodes)
    db.put(key="k", value="1", level="all")
    db.watch(name="w", key="k")
    result = self.n2.slipctl("member", "remove", "n1", "--yes", f"--timeout={SECONDS_MAX}s")
    self.assertEqual(result.code, 0, result)
    cluster.wait_for_outcome("NOT_A_MEMBER", self.n1.get, b"k")
    self.assertEqual(db.incr(key="k"), "2")
    while db.watch_next(name="w")["value"] != "2":
      pass
    with self.assert_fails("Unavailable", "NOT_A_MEMBER"):
      self.client(self.n1).put(key="k", value="3", timeout=SHORT_SECONDS)

  def test_renewed_certificates_are_taken_up(self):
    db = self.client(*self.nodes)
    db.incr(key="n")
    db.watch(name="w", key="k")
    shutil.copytree(self.tls_dir, self.path("old.tls"))
    self.cert("revoke", "app")
    self.cert("client", "app", "--role=writer", f"--out={self.tls_dir}", "--replace")
    for node in self.nodes:
      shutil.copy(self.path("ca/revoked.crl"), self.path(f"{node.name}.tls"))
    for node in self.nodes:
      harness.wait_until(lambda: self.is_refused(self.path("old.tls"), node), SECONDS_MAX,
                         "the old certificate is refused")
    self.assertEqual(db.incr(key="n"), "2")
    self.n1.kill()
    db.put(key="k", value="v")
    self.assertEqual(db.watch_next(name="w")["value"], "v")

  def is_refused(self, tls_dir, node) -> bool:
    return harness.slipctl("status", f"--tls-dir={tls_dir}", endpoint=node.endpoint).code != 0

  def test_a_role_that_may_not_write_is_told_so(self):
    self.cert("client", "app", "--role=reader", f"--out={self.tls_dir}", "--replace")
    db = self.client(*self.nodes)
    self.assertIsNone(db.get(key="k"))
    with self.assert_fails("Error", "ACCESS_DENIED"):
      db.put(key="k", value="v")
    self.cert("client", "app", "--role=writer", f"--out={self.tls_dir}", "--replace")
    db.put(key="k", value="v")


if __name__ == "__main__":
  scenario.main()
