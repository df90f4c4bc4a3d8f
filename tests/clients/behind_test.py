#!/usr/bin/python3
"""No call passes for whole at a node that may lack keys, unless the program allows that."""

from tests import harness
from tests.clients import scenario
from tests.harness import cluster
from tests.harness.nodes import SECONDS_MAX
from tests.harness.proxy import Proxy

kv = cluster.kv
ROTTEN = "about to rot"
KEYS = ["p/a", "p/k", "p/z"]
# For a call that is to fail when its time is up.
SHORT = 3


def keys_of(items: list) -> list:
  return [item["key"] for item in items]


class BehindTestCase(scenario.DriverTestCase):

  def filled(self, name: str = "n1") -> cluster.Node:
    node = self.start_node("--value-cache=0", name=name)
    for key in KEYS:
      node.put(key.encode(), (ROTTEN if key == "p/k" else "sound").encode())
    return node

  def proxy(self, node: cluster.Node) -> Proxy:
    proxy = Proxy(node.endpoint)
    self.addCleanup(proxy.close)
    return proxy

  def next_event(self, db) -> tuple:
    event = db.watch_next(name="w")
    return event["kind"], event["key"]

  def events_until(self, db, *last: str) -> list:
    return list(iter(lambda: self.next_event(db), last))

  def causes(self, db) -> list:
    return [(each["cause"], each["keys_missing"], each["endpoint"]) for each in db.incomplete()]


class DamagedNodeTest(BehindTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.filled()
    harness.damage(self.node, ROTTEN.encode())
    self.assertEqual(cluster.outcome_of(self.node.get, b"p/k"), "RECORD_DAMAGED")
    self.damage = ("damage", True, self.node.endpoint)

  def test_a_scan_fails_unless_it_allows_the_lack_and_is_then_told(self):
    db = self.client(self.node)
    with self.assert_fails("Unavailable", "RECORD_DAMAGED"):
      db.scan(prefix="p/")
    self.assertEqual(keys_of(db.scan(prefix="p/z", allow_behind=True)), ["p/z"])
    self.assertEqual(self.causes(db), [])
    self.assertEqual(keys_of(db.scan(prefix="p/", allow_behind=True)), ["p/a", "p/z"])
    self.assertEqual(self.causes(db), [self.damage])

  def test_the_option_of_a_call_replaces_that_of_the_client(self):
    db = self.client(self.node, allow_behind=True)
    self.assertEqual(keys_of(db.scan(prefix="p/")), ["p/a", "p/z"])
    with self.assert_fails("Unavailable", "RECORD_DAMAGED"):
      db.scan(prefix="p/", allow_behind=False)

  def test_a_watch_says_why_it_waits_and_makes_up_no_delete(self):
    db = self.client(self.node)
    db.watch(name="w", prefix="p/", present=True, progress=True, known=[*KEYS, "p/gone"])
    self.assertEqual(self.events_until(db, "put", "p/z"), [("put", "p/a")])
    self.node.put(b"p/later")
    self.assertEqual(self.next_event(db), ("put", "p/later"))
    self.assertEqual(self.causes(db), [self.damage])
    self.node.put(b"p/k", b"healed")
    self.assertEqual(self.events_until(db, "current", ""), [("put", "p/k"), ("delete", "p/gone")])

  def test_a_watch_that_allows_the_lack_is_current_and_owes_its_deletes(self):
    db = self.client(self.node)
    db.watch(name="w", prefix="p/", present=True, progress=True, known=[*KEYS, "p/gone"],
             allow_behind=True)
    self.assertEqual(self.events_until(db, "current", ""), [("put", "p/a"), ("put", "p/z")])
    self.node.put(b"p/k", b"healed")
    self.assertEqual(self.events_until(db, "delete", "p/gone"), [("put", "p/k")])
    self.assertEqual(self.causes(db), [self.damage])

  def test_a_watch_moves_to_a_node_that_has_the_key(self):
    db = self.client(self.node, self.filled("sound"))
    db.watch(name="w", prefix="p/", present=True, progress=True, known=KEYS)
    self.assertEqual(set(self.events_until(db, "current", "")), {("put", key) for key in KEYS})


class BlankNodeTest(BehindTestCase):
  """A node with a new disk has yet to meet its peer."""

  def setUp(self):
    super().setUp()
    self.blank = self.start_node(f"--peers=127.0.0.1:{harness.free_ports(1)[0]}", name="blank")

  def test_each_call_that_reads_is_refused_unless_it_allows_that(self):
    db = self.client(self.blank, session_token=False)
    for op, fields, result in (
        ("get", {"key": "a"}, None),
        ("get_many", {"keys": ["a"]}, [None]),
        ("scan", {}, []),
        ("touch", {"key": "a", "ttl": 60}, False),
        ("incr", {"key": "n", "level": "one"}, "1"),
        ("compare_and_set", {"key": "a", "expected": "x", "value": "y", "level": "one"}, None),
        ("transact", {"expect": {"a": None}, "write": {}}, [])):
      with self.subTest(op):
        with self.assert_fails("Unavailable", "NODE_STALE"):
          getattr(db, op)(**fields, timeout=SHORT)
        self.assertEqual(getattr(db, op)(**fields, allow_behind=True), result)

  def test_a_scan_and_a_delete_go_on_at_the_next_endpoint(self):
    node = self.filled()
    self.assertEqual(keys_of(self.client(self.blank, node).scan()), KEYS)
    self.assertEqual(self.client(self.blank, node).delete_prefix(prefix="p/"), len(KEYS))
    self.assertEqual(self.client(node).scan(), [])

  def test_a_delete_of_a_prefix_has_an_unknown_outcome_unless_it_allows_the_lack(self):
    db = self.client(self.blank)
    with self.assert_fails("OutcomeUnknown", "OUTCOME_UNKNOWN"):
      db.delete_prefix(prefix="p/", timeout=SHORT)
    db.put(key="p/a", value="1")
    self.assertEqual(db.delete_prefix(prefix="p/", allow_behind=True), 1)
    self.assertEqual([cause for cause, _, _ in self.causes(db)], ["catching_up"])

  def test_a_watch_moves_to_the_next_endpoint(self):
    db = self.client(self.blank, self.filled())
    db.watch(name="w", present=True, progress=True)
    # They come as changes since the token of the first node, and so in any order.
    self.assertCountEqual(self.events_until(db, "current", ""), [("put", key) for key in KEYS])


class SpoiledAnswerTest(BehindTestCase):
  """A proxy stands for a node that falls behind at a chosen moment."""

  def setUp(self):
    super().setUp()
    self.node = self.filled()
    self.first = self.proxy(self.node)

  def call_incomplete(self, method: str, response_type):
    lack = response_type(incomplete={"cause": kv.Incomplete.CAUSE_CATCHING_UP})
    self.first.rewrites[method] = lambda answer: answer + lack.SerializeToString()

  def test_a_scan_that_is_refused_midway_goes_on_from_its_page(self):
    keys = [f"q/{number:04}" for number in range(2500)]
    self.client(self.node).put_many(pairs=[[key, ""] for key in keys])
    self.first.refusals = {("List", 2): "RECORD_DAMAGED"}
    self.assertEqual(keys_of(self.client(self.first, self.node).scan(prefix="q/")), keys)
    self.first.calls.clear()
    with self.assert_fails("Unavailable", "RECORD_DAMAGED"):
      self.client(self.first).scan(prefix="q/")

  def test_an_incomplete_answer_that_nobody_has_allowed_counts_as_a_refusal(self):
    self.call_incomplete("List", kv.ListResponse)
    self.call_incomplete("DeleteRange", kv.DeleteRangeResponse)
    db = self.client(self.first)
    with self.assert_fails("Unavailable", "NODE_STALE"):
      db.scan(timeout=SHORT)
    with self.assert_fails("OutcomeUnknown", "OUTCOME_UNKNOWN"):
      db.delete_prefix(prefix="p/", timeout=SHORT)

  def test_a_watch_that_had_caught_up_leaves_a_node_that_stays_behind(self):
    second = self.proxy(self.node)
    db = self.client(self.first, second)
    db.watch(name="w", prefix="q/", progress=True)
    self.assertEqual(self.next_event(db), ("current", ""))
    self.call_incomplete("Watch", kv.WatchResponse)
    waiting = db.begin("watch_next", name="w")
    harness.wait_until(lambda: second.calls["Watch"] >= 2, what="a look and a move")
    self.first.close()
    self.node.put(b"q/a")
    self.assertEqual(waiting.result(SECONDS_MAX)["key"], "q/a")
    self.assertEqual(self.causes(db), [("catching_up", False, self.first.endpoint)])


if __name__ == "__main__":
  scenario.main()
