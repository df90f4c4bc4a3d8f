#!/usr/bin/python3
"""The backend keeps the contract of Django's caches, and those of its engines for sessions."""

import asyncio
import decimal
import pickle
import time
import warnings
from concurrent.futures import ThreadPoolExecutor

from django.conf import settings
from django.core.cache.backends.base import CacheKeyWarning

from tests import harness
from tests.harness import nodes
from tests.sessions import web

from slipstream_kv import Error, OutcomeUnknown
from slipstream_kv.django import Cache

SECONDS_MAX = nodes.SECONDS_MAX
HOUR = 3600
MIB = 1 << 20
SESSION = "django.contrib.sessions.cacheabc"


class CacheTest(nodes.NetworkTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start_node("--admin-listen=127.0.0.1:0")
    self.cache = self.cache_with()

  def cache_with(self, **options) -> Cache:
    return Cache([self.node.endpoint], {"TIMEOUT": HOUR,
                                        "OPTIONS": {"timeout": SECONDS_MAX, **options}})

  def seconds_left(self, key: str):
    end = self.node.get(f"django::1:{key}".encode()).expires_at_ms
    return end / 1000 - time.time() if end else None

  def test_values_come_back_as_they_were(self):
    values = {"none": None, "true": True, "int": -7, "huge": 2**63, "digits": "7", "bytes": b"7",
              "nested": {"é": [1.5]}}
    self.assertEqual(self.cache.set_many(values), [])
    self.assertEqual(repr(self.cache.get_many([*values, "absent"])), repr(values))
    self.assertIsNone(self.cache.get("none", "default"))
    self.assertEqual(self.cache.get("int", "default", version=2), "default")
    self.assertEqual(("none" in self.cache, "absent" in self.cache), (True, False))

  def test_a_key_that_was_deleted_can_be_set_and_added_again(self):
    self.assertTrue(self.cache.add("k", 1))
    self.assertFalse(self.cache.add("k", 2))
    self.assertEqual((self.cache.delete("k"), self.cache.delete("k")), (True, False))
    self.cache.set("k", 3)
    self.assertEqual(self.cache.get("k"), 3)
    self.cache.delete_many(["k"])
    self.assertEqual(self.cache.get_or_set("k", 4), 4)

  def test_timeouts_mean_what_they_mean_to_django(self):
    self.cache.set("k", 1)
    self.assertAlmostEqual(self.seconds_left("k"), HOUR, delta=SECONDS_MAX)
    self.assertTrue(self.cache.touch("k", 2 * HOUR))
    self.assertAlmostEqual(self.seconds_left("k"), 2 * HOUR, delta=SECONDS_MAX)
    self.assertTrue(self.cache.touch("k", None))
    self.assertIsNone(self.seconds_left("k"))
    for end in (lambda: self.cache.set("k", 1, 0), lambda: self.cache.touch("k", -1),
                lambda: self.cache.set_many({"k": 1}, 0)):
      self.cache.set("k", 1, 10**10)
      end()
      self.assertNotIn("k", self.cache)
    self.assertTrue(self.cache.add("k", 1, 0))
    self.assertFalse(self.cache.touch("k"))

  def test_no_increment_is_lost(self):
    cache = self.cache_with(atomic_level="serial")
    with self.assertRaises(ValueError):
      cache.incr("n")
    cache.add("n", 0)
    with ThreadPoolExecutor(8) as pool:
      sums = pool.map(lambda _: cache.incr("n"), range(100))
    self.assertEqual(sorted(sums), list(range(1, 101)))
    self.assertEqual((asyncio.run(cache.aincr("n")), cache.decr("n", 3), cache.get("n")),
                     (101, 98, 98))

  def test_incr_adds_whatever_python_adds_and_keeps_the_timeout(self):
    for value, delta in ((1.5, 1), (2**63 - 1, 1), (2**63, -1), (1, 2**70), (1, 0.5), (True, 1),
                         (decimal.Decimal("0.1"), 2)):
      self.cache.set("n", value)
      self.assertEqual((self.cache.incr("n", delta), self.cache.get("n")), (value + delta,) * 2)
      self.assertAlmostEqual(self.seconds_left("n"), HOUR, delta=SECONDS_MAX)
    self.cache.set("n", 0.5, None)
    with ThreadPoolExecutor(4) as pool:
      list(pool.map(lambda _: self.cache.incr("n"), range(40)))
    self.assertEqual((self.cache.get("n"), self.seconds_left("n")), (40.5, None))

  def test_incr_of_what_is_no_number_is_a_type_error(self):
    for value in ("text", "7", None):
      self.cache.set("k", value)
      self.assertRaises(TypeError, self.cache.incr, "k")
      self.assertRaises(TypeError, self.cache.decr, "k")
      self.assertEqual(self.cache.get("k", "absent"), value)

  def test_a_value_that_is_too_large_goes_uncached_and_leaves_no_older_one(self):
    # They are too large for a node, for a batch, and for a message.
    for large in (bytes(size) for size in (MIB, 5 * MIB, 10 * MIB)):
      self.cache.set_many({"set": 1, "many": 1})
      with self.subTest(len(large)), self.assertLogs("slipstream_kv", "WARNING") as logs:
        self.cache.set("set", large)
        self.assertEqual(self.cache.set_many({"a": 2, "many": large, "z": 2}), ["many"])
        self.assertFalse(self.cache.add("add", large))
        self.assertTrue(self.cache.get_or_set("either", large) == large)
        self.assertEqual(self.cache.get_many(["a", "set", "many", "add", "either", "z"]),
                         {"a": 2, "z": 2})
        self.assertEqual([record.args[0] for record in logs.records],
                         ["'set'", "'many'", "'add'", "'either'"])

  def test_a_session_that_is_too_large_fails_unless_a_database_has_it(self):
    cached = "django.contrib.sessions.cached_dbabc"
    self.cache.set_many({SESSION: {"user": "ada"}, cached: {"user": "bob"}})
    self.assertRaises(Error, self.cache.set, SESSION, {"cart": bytes(MIB)})
    with self.assertLogs("slipstream_kv", "WARNING") as logs:
      self.cache.set(cached, {"cart": bytes(MIB)})
    self.assertNotIn(cached, logs.output[0])
    self.assertEqual(self.cache.get_many([SESSION, cached]), {SESSION: {"user": "ada"}})
    self.cache.set(cached, {"user": "bob"})
    self.assertEqual(self.cache.get(cached), {"user": "bob"})

  def test_a_key_of_any_length_works(self):
    self.enterContext(warnings.catch_warnings(action="ignore", category=CacheKeyWarning))
    values = {begin + "k" * length: length for begin in ("", SESSION)
              for length in (*range(4040, 4090), 5000)}
    self.cache.set_many(values)
    self.assertTrue(self.cache.get_many(values) == values)
    self.node.get(b"django::1:" + b"k" * 4086)  # The longest keeps its name.

  def test_a_change_that_a_request_takes_back_is_saved(self):
    self.cache.set(SESSION, {"cart": [1]})
    data = self.cache.get(SESSION)
    for cart in ([1, 2], [True], [1]):
      data["cart"][:] = cart
      self.cache.set(SESSION, data)
      self.assertEqual(repr(self.cache.get(SESSION)), repr({"cart": cart}))
    self.assertIs(type(pickle.loads(pickle.dumps(data))), dict)

  def test_a_node_that_has_only_the_draft_of_a_login_asks_again(self):
    self.cache.set(SESSION + "old", {"cart": "tea"})
    other = self.cache_with()
    for key, data, call_count in ((SESSION + "1", {}, 2), (SESSION + "2", {"user": "ada"}, 1),
                                  (SESSION + "3", self.cache.get(SESSION + "old"), 2)):
      self.cache.add(key, data)
      before = web.calls_of(self.node)
      self.assertEqual(other.get(key), data)
      self.assertEqual(web.calls_of(self.node) - before, {"MultiGet": call_count})

  def test_clear_leaves_other_keys_and_the_markers_of_logouts(self):
    self.node.put(b"other")
    self.cache.set_many({"k": 1, SESSION + "alive": {}})
    self.cache.touch(SESSION + "alive", 100 * HOUR)  # Its keep-alive has a copy.
    self.cache.delete(SESSION)
    self.cache.clear()
    self.cache.set(SESSION, {})
    self.assertEqual(self.cache.get_many(["k", SESSION, SESSION + "alive"]), {})
    self.assertFalse(self.cache.touch(SESSION))
    self.node.get(b"other")

  def test_clear_goes_past_a_node_that_may_lack_keys_or_fails(self):
    blank = self.start_node(f"--peers=127.0.0.1:{harness.free_ports(1)[0]}", name="blank")
    self.cache.set_many({"k": 1, SESSION: {}})
    with self.assertRaises(OutcomeUnknown):
      Cache([blank.endpoint], {"OPTIONS": {"timeout": 3}}).clear()
    Cache([blank.endpoint, self.node.endpoint], {"OPTIONS": {"timeout": SECONDS_MAX}}).clear()
    self.assertEqual(self.cache.get_many(["k", SESSION]), {})

  def test_a_wrong_option_is_refused_at_once_and_named(self):
    for options in ({"tls": "app"}, {"level": "serial"}, {"atomic_level": "two"},
                    {"session_level": "serial"}, {"prefix": ""}, {"prefix": "p" * 4001},
                    {"prefix": None}, {"max_age": 0}, {"max_age": None}, {"max_age": float("nan")},
                    {"timeout": -1}, {"timeout": "10"}, {"timeout": float("inf")}):
      with self.subTest(options), self.assertRaisesRegex(ValueError, next(iter(options))):
        self.cache_with(**options)


if __name__ == "__main__":
  settings.configure()
  nodes.main()
