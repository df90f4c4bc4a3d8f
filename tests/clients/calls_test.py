#!/usr/bin/python3
"""What each call does at a node that is well, and how it tells of a refusal."""

import socket
import threading
import time
from types import SimpleNamespace

from tests import harness
from tests.clients import scenario
from tests.harness import cluster
from tests.harness.nodes import SECONDS_MAX
from tests.harness.proxy import Proxy

HOUR = 3600


def keys_of(items):
  return [item["key"] for item in items]


class CallsTest(scenario.DriverTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start_node(f"--value-bytes-max={8 << 20}")
    self.db = self.client(self.node)

  def assert_expires_in(self, key, seconds):
    self.assertAlmostEqual(self.db.get(key=key)["expires_at"], time.time() + seconds,
                           delta=SECONDS_MAX)

  def test_a_value_is_put_read_touched_and_deleted(self):
    self.assertIsNone(self.db.get(key="é"))
    self.assertFalse(self.db.touch(key="é", ttl=HOUR))
    version = self.db.put(key="é", value="Ada")
    stored = self.node.get("é".encode()).version
    self.assertEqual(version, f"{stored.hlc}:{stored.actor}")
    self.assertEqual(self.db.get(key="é"),
                     {"key": "é", "value": "Ada", "version": version, "expires_at": None})
    self.db.put(key="é", value="", ttl=HOUR)
    self.assert_expires_in("é", HOUR)
    self.assertTrue(self.db.touch(key="é", ttl=2 * HOUR))
    self.assert_expires_in("é", 2 * HOUR)
    self.assertTrue(self.db.touch(key="é", ttl=None))
    self.assertIsNone(self.db.get(key="é")["expires_at"])
    self.assertEqual(self.db.value_of("é"), "")
    self.db.delete(key="é")
    self.assertIsNone(self.db.get(key="é"))

  def test_incr_has_all_64_bits_and_keeps_the_time_to_live(self):
    with self.assert_fails("Error", "KEY_NOT_FOUND"):
      self.db.incr(key="n", must_exist=True)
    self.assertEqual(self.db.incr(key="n", ttl=HOUR), "1")
    self.assertEqual(self.db.incr(key="n", by="0"), "1")
    self.assertEqual(self.db.incr(key="n", by=str(2**63 - 2), ttl=2 * HOUR), str(2**63 - 1))
    self.assert_expires_in("n", HOUR)
    with self.assert_fails("Error", "NUMBER_OVERFLOW"):
      self.db.incr(key="n")
    self.assertEqual(self.db.incr(key="n", by=str(-2**63)), "-1")

  def test_compare_and_set_writes_only_what_is_as_expected(self):
    self.assertIsNotNone(self.db.compare_and_set(key="k", expected=None, value=""))
    self.assertIsNone(self.db.compare_and_set(key="k", expected=None, value="b"))
    self.assertIsNone(self.db.compare_and_set(key="k", expected="other", value="b"))
    version = self.db.compare_and_set(key="k", expected="", value="b", ttl=HOUR)
    self.assert_expires_in("k", HOUR)
    self.assertIsNotNone(
        self.db.compare_and_set(key="k", expected={"version": version}, value=None))
    self.assertIsNone(self.db.get(key="k"))

  def test_a_transaction_makes_all_of_its_writes_or_none(self):
    self.db.put(key="a", value="1")
    with self.assert_fails("Conflict", "TRANSACTION_CONFLICT"):
      self.db.transact(expect={"a": "2"}, write={"a": None, "b": "1"})
    self.assertEqual(keys_of(self.db.scan()), ["a"])
    versions = self.db.transact(expect={"a": "1", "b": None}, write={"a": None, "b": "1"})
    self.assertEqual([(item["key"], item["version"]) for item in self.db.scan()],
                     [("b", versions[1])])

  def test_many_keys_go_through_the_pipeline_and_come_back_in_pages(self):
    proxy = Proxy(self.node.endpoint)
    self.addCleanup(proxy.close)
    keys = [f"k{number:05}" for number in range(9_001)]
    pairs = [[key, "old"] for key in keys[:1_500]] + [[key, key] for key in keys]
    self.assertEqual(self.client(proxy).put_many(pairs=pairs, ttl=HOUR), len(pairs))
    self.assertEqual(set(proxy.calls), {"Wait", "Pipeline"})
    self.assertLess(proxy.calls["Pipeline"], 10)
    self.assert_expires_in(keys[-1], HOUR)
    self.db.put(key="other", value="")
    self.assertEqual([item["value"] for item in self.db.scan(prefix="k")], keys)
    part = self.db.scan(start=keys[10], end=keys[2_010], reverse=True, keys_only=True)
    self.assertEqual([(item["key"], item["value"]) for item in part],
                     [(key, "") for key in reversed(keys[10:2_010])])
    items = self.db.get_many(keys=["absent", *keys])
    self.assertEqual([item and item["value"] for item in items], [None, *keys])
    self.assertEqual(self.db.delete_prefix(prefix="k"), len(keys))
    self.assertEqual(keys_of(self.db.scan()), ["other"])
    self.assertEqual((self.db.put_many(pairs=[]), self.db.get_many(keys=[])), (0, []))

  def test_values_that_fill_several_messages_are_written_and_read(self):
    values = {key: key * (size << 20) for key, size in zip("abcde", (2, 2, 3, 2, 2))}
    self.db.put_many(pairs=list(values.items()))
    values["f"] = "f" * (5 << 20)  # More than gRPC takes unless it is told to.
    self.db.put(key="f", value=values["f"])
    for items in (self.db.get_many(keys=list(values)), self.db.scan()):
      self.assertTrue({item["key"]: item["value"] for item in items} == values)

  def test_a_get_of_a_deleted_key_adds_to_the_token_and_a_scan_does_not(self):
    self.node.put(b"k")
    self.assertEqual((keys_of(self.db.scan()), self.db.token()), (["k"], ""))
    token = self.node.delete(b"k").token
    self.assertEqual((self.db.get(key="k"), self.db.token()), (None, token))

  def test_a_refusal_names_its_reason_and_its_node(self):
    self.db.put(key="text", value="one")
    for reason, code, op, fields in (
        ("KEY_SIZE", "INVALID_ARGUMENT", "get", {"key": ""}),
        ("KEY_SIZE", "INVALID_ARGUMENT", "put_many", {"pairs": [["a", ""], ["", ""]]}),
        ("MESSAGE_INVALID", "INVALID_ARGUMENT", "delete_prefix", {"prefix": ""}),
        ("MESSAGE_INVALID", "INVALID_ARGUMENT", "watch", {"name": "w", "token": "nonsense"}),
        ("NOT_A_NUMBER", "FAILED_PRECONDITION", "incr", {"key": "text"}),
        ("SERIAL_ONE_KEY", "INVALID_ARGUMENT", "transact",
         {"expect": {"a": None}, "write": {"b": ""}, "level": "serial"})):
      with self.subTest(op):
        with self.assert_fails("Error", reason) as raised:
          getattr(self.db, op)(**fields)
        self.assertEqual(raised.exception.code, code)
        self.assertIn(reason, raised.exception.message)
        self.assertIn(self.node.endpoint, raised.exception.message)

  def test_a_wrong_argument_writes_nothing(self):
    for fields in ({"ttl": 0}, {"ttl": -1}, {"level": "two"}, {"timeout": 0}, {"value": None}):
      with self.subTest(fields), self.assertRaises(scenario.Failure):
        self.db.put(**{"key": "k", "value": "v", **fields})
    self.assertEqual(self.db.scan(), [])
    with self.assert_fails("Error", "TLS_FILES"):
      self.client(self.node, tls_dir=self.path("absent"))

  def test_a_closed_client_ends_its_watches_and_takes_no_call(self):
    self.db.watch(name="w", prefix="")
    event = self.db.begin("watch_next", name="w")
    self.db.close()
    self.assertIsNone(event.result(SECONDS_MAX))
    with self.assert_fails("Error", "CLOSED"):
      self.db.put(key="k", value="v")


class LostAnswerTest(scenario.DriverTestCase):
  """The node has done the call, and the client cannot know."""

  def setUp(self):
    super().setUp()
    self.node = self.start_node()
    self.proxy = Proxy(self.node.endpoint)
    self.addCleanup(self.proxy.close)
    self.db = self.client(self.proxy)

  def test_what_is_safe_is_repeated(self):
    self.db.put(key="k", value="v")
    for method, op, fields in (
        ("Get", "get", {"key": "k", "level": "serial"}),
        ("MultiGet", "get_many", {"keys": ["k"]}),
        ("List", "scan", {}),
        ("Touch", "touch", {"key": "k", "ttl": HOUR}),
        ("Put", "put", {"key": "k", "value": "v"}),
        ("Pipeline", "put_many", {"pairs": [["k", "v"]]}),
        ("Transact", "transact", {"expect": {}, "write": {"k": "v"}}),
        ("Transact", "transact", {"expect": {"k": "v"}, "write": {}}),
        ("Delete", "delete", {"key": "k"}),
        ("DeleteRange", "delete_prefix", {"prefix": "k"})):
      with self.subTest(op, **fields):
        self.proxy.calls.clear()
        self.proxy.answers_to_lose[method] = 1
        getattr(self.db, op)(**fields)
        self.assertEqual(self.proxy.calls[method], 2)

  def test_an_increment_a_conditional_write_and_a_serial_write_are_sent_once(self):
    for method, op, fields, value in (
        ("Increment", "incr", {"key": "k", "level": "one"}, "1"),
        ("Increment", "incr", {"key": "k"}, "2"),
        ("Transact", "transact", {"expect": {"k": "2"}, "write": {"k": "3"}}, "3"),
        ("Transact", "compare_and_set", {"key": "k", "expected": "3", "value": "4"}, "4"),
        ("Transact", "transact", {"expect": {}, "write": {"k": "5"}, "level": "serial"}, "5"),
        ("Put", "put", {"key": "k", "value": "6", "level": "serial"}, "6"),
        ("Touch", "touch", {"key": "k", "ttl": HOUR, "level": "serial"}, "6"),
        ("Delete", "delete", {"key": "k", "level": "serial"}, None)):
      with self.subTest(op, **fields):
        self.proxy.calls.clear()
        self.proxy.answers_to_lose[method] = 1
        with self.assert_fails("OutcomeUnknown", "OUTCOME_UNKNOWN"):
          getattr(self.db, op)(**fields)
        self.assertEqual((self.proxy.calls[method], self.db.value_of("k")), (1, value))

  def test_a_repeated_write_that_finds_no_node_is_still_of_unknown_outcome(self):
    self.db.get(key="k")
    self.proxy.on_answer["Put"] = self.proxy.stopped.wait
    put = self.db.begin("put", key="k", value="v", timeout=3)
    cluster.wait_for_outcome("OK", self.node.get, b"k")
    self.node.kill()
    self.proxy.close()
    with self.assert_fails("OutcomeUnknown", "OUTCOME_UNKNOWN"):
      put.result(SECONDS_MAX)

  def test_a_grant_and_a_release_of_a_lock_are_settled(self):
    self.proxy.answers_to_lose["Transact"] = 1
    self.db.lock(name="job", ttl=HOUR, wait=0)
    self.assertTrue(self.db.lock_held(name="job"))
    self.proxy.answers_to_lose["Transact"] = 1
    self.db.unlock(name="job")
    self.assertIsNone(self.db.get(key="job"))

  def test_a_lock_that_is_given_up_after_its_grant_is_freed(self):
    self.proxy.answers_to_lose["Transact"] = 1
    self.proxy.refusals["Transact", 2] = "MEMBER_OLD"
    with self.assert_fails("Unavailable", "MEMBER_OLD"):
      self.db.lock(name="job", ttl=HOUR)
    cluster.wait_for_outcome("KEY_NOT_FOUND", self.node.get, b"job")

  def test_a_write_that_is_refused_at_the_last_moment_is_not_sent_there_again(self):
    self.db.get(key="n")
    self.proxy.refusals["Increment"], self.proxy.refusal_margin = "LEVEL_UNREACHABLE", 0.45
    self.assertRaises(scenario.Failure, self.db.incr, key="n", timeout=2)
    self.assertEqual(self.proxy.calls["Increment"], 1)

  def test_a_late_answer_does_not_take_a_write_out_of_the_token(self):
    self.node.put(b"old")
    may_answer = threading.Event()
    self.addCleanup(may_answer.set)
    self.proxy.on_answer["Get"] = may_answer.wait
    read = self.db.begin("get", key="old")
    harness.wait_until(lambda: self.proxy.calls["Get"], SECONDS_MAX, "the get is sent")
    self.db.put(key="new", value="")
    token = self.db.token()
    may_answer.set()
    read.result(SECONDS_MAX)
    self.assertEqual(self.db.token(), token)


class SlowNodeTest(scenario.DriverTestCase):
  """Two proxies before one node. Many silent endpoints make a head start short, but no timeout."""

  SILENT_COUNT = 150
  HEAD_START_SECONDS = SECONDS_MAX * 2 / 3 / (SILENT_COUNT + 1)

  def setUp(self):
    super().setUp()
    self.node = self.start_node()
    self.near, self.far = Proxy(self.node.endpoint), Proxy(self.node.endpoint)
    self.addCleanup(self.near.close)
    self.addCleanup(self.far.close)
    listeners = [self.enterContext(socket.create_server(("127.0.0.1", 0)))
                 for _ in range(self.SILENT_COUNT)]
    self.silent = [SimpleNamespace(endpoint="%s:%d" % each.getsockname()) for each in listeners]

  def hold(self, proxy: Proxy, *methods: str) -> threading.Event:
    """Keeps answers back until the event is set."""
    may_answer = threading.Event()
    self.addCleanup(may_answer.set)
    proxy.on_answer.update(dict.fromkeys(methods, may_answer.wait))
    return may_answer

  def await_calls(self, proxy: Proxy, method: str, count: int = 1) -> None:
    harness.wait_until(lambda: proxy.calls[method] >= count, SECONDS_MAX, f"{method} is sent")

  def test_an_answer_counts_after_the_next_endpoint_was_asked(self):
    self.node.put(b"k")
    asked = {"Get": ("get", {"key": "k"}), "List": ("scan", {}), "Watch": ("watch", {"name": "w"}),
             "Put": ("put", {"key": "k", "value": ""}),
             "Pipeline": ("put_many", {"pairs": [["k", ""]]}),
             "DeleteRange": ("delete_prefix", {"prefix": "other"})}
    may_answer = self.hold(self.near, *asked)
    self.hold(self.far, "Wait")
    db = self.client(self.near, self.far, *self.silent)
    calls = [db.begin(op, **fields) for op, fields in asked.values()]
    self.await_calls(self.far, "Wait", len(calls))
    may_answer.set()
    for method, call in zip(asked, calls):
      call.result(SECONDS_MAX)
      self.assertEqual(self.near.calls[method], 1, method)

  def test_a_call_gets_past_more_than_three_silent_endpoints(self):
    db = self.client(*self.silent[:4], self.node, *self.silent[4:])
    self.assertEqual(db.incr(key="n"), "1")

  def test_an_increment_goes_to_one_of_the_nodes_that_answer_their_probes(self):
    may_answer_probe, may_answer = self.hold(self.near, "Wait"), self.hold(self.far, "Increment")
    db = self.client(self.near, self.far, *self.silent)
    call = db.begin("incr", key="n")
    self.await_calls(self.far, "Increment")
    may_answer_probe.set()
    db.get(key="n")  # Meanwhile the answer to the probe arrives.
    may_answer.set()
    self.assertEqual((call.result(SECONDS_MAX), db.value_of("n")), ("1", "1"))
    self.assertEqual(self.near.calls["Increment"], 0)

  def test_a_write_gives_its_copy_time_to_land_before_the_next_write(self):
    may_answer = self.hold(self.near, "Put")
    self.far.on_answer["Put"] = lambda: (may_answer.set(), self.far.stopped.wait())
    db = self.client(self.near, self.far, *self.silent)
    begin = time.monotonic()
    db.put(key="k", value="v")
    self.assertGreaterEqual(time.monotonic() - begin, 2 * self.HEAD_START_SECONDS)

  def test_a_watch_that_was_overtaken_is_ended(self):
    may_answer = self.hold(self.far, "Watch")
    self.near.on_answer["Watch"] = lambda: (may_answer.set(), self.near.stopped.wait())
    # Its timeout must not be what ends it.
    self.client(self.near, self.far, *self.silent, timeout=3 * SECONDS_MAX).watch(name="w")
    harness.wait_until_none(lambda: self.node.report().replication.watcher_count - 1)

  def test_a_node_that_refuses_all_does_not_hide_that_the_token_is_refused(self):
    db = self.client(self.near, self.far)
    db.put(key="k", value="v")
    self.near.refusals["Get"], self.far.refusals["Get"] = "TOKEN_AHEAD", "MEMBERS_DIFFER"
    with self.assert_fails("Unavailable", "TOKEN_AHEAD"):
      db.get(key="k")
    self.assertEqual(db.token(), "")


if __name__ == "__main__":
  scenario.main()
