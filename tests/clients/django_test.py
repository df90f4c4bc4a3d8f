#!/usr/bin/python3
"""Django uses the cache backend unchanged: for its cache, and for the sessions of a site."""

import asyncio
import contextlib
import http.client
import http.cookies
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from django.conf import settings

import nodes
from nodes import SECONDS_MAX, harness

HERE = os.path.dirname(os.path.abspath(__file__))
LIBRARY = os.path.join(HERE, "..", "..", "clients", "python")
sys.path.insert(0, LIBRARY)
from slipstream_kv.django import Cache  # noqa: E402

HOUR = 3600


class CacheTest(nodes.TestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start_node()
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

  def test_clear_leaves_other_keys_and_the_markers_of_logouts(self):
    session = "django.contrib.sessions.cacheabc"
    self.node.put(b"other")
    self.cache.set("k", 1)
    self.cache.delete(session)
    self.cache.clear()
    self.cache.set(session, {})
    self.assertEqual(self.cache.get_many(["k", session]), {})
    self.assertFalse(self.cache.touch(session))
    self.node.get(b"other")

  def test_a_wrong_option_is_named(self):
    for options in ({"tls": "app"}, {"level": "serial"}, {"prefix": ""}):
      with self.assertRaisesRegex(ValueError, next(iter(options))):
        self.cache_with(**options)


class SiteTest(nodes.TestCase):

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()

  def start_site(self, *at) -> int:
    site = subprocess.Popen(
        [sys.executable, "-B", os.path.join(HERE, "django_app.py"),
         ",".join(nodes.endpoints_of(at)), self.tls_dir],
        stdout=subprocess.PIPE, env=harness.environment(PYTHONPATH=LIBRARY))
    self.addCleanup(site.communicate)
    self.addCleanup(site.kill)
    return int(site.stdout.readline())

  def visit(self, site: int, path: str, cookie: str = "") -> harness.Answer:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", site)) as connection:
      answer = harness.ask(connection, "GET", path, headers={"Cookie": cookie})
    self.assertEqual(answer.status, 200, answer)
    return answer

  def login(self, site: int, user: str) -> str:
    cookies = http.cookies.SimpleCookie(
        self.visit(site, f"/login?user={user}").headers["Set-Cookie"])
    return f"sessionid={cookies['sessionid'].value}"

  def test_a_login_outlasts_the_death_of_a_node(self):
    site = self.start_site(*self.nodes)
    ada = self.login(site, "ada")
    self.await_agreement()
    self.n1.kill()
    self.assertEqual(self.visit(site, "/whoami", ada).body, b"ada")
    self.n2.kill()
    self.assertEqual(self.visit(site, "/whoami", self.login(site, "bob")).body, b"bob")

  def test_a_logout_wins_over_later_saves_at_a_site_that_was_cut_off(self):
    here, there = self.start_site(self.n1), self.start_site(self.n2, self.n3)
    ada, bob = self.login(here, "ada"), self.login(here, "bob")
    self.await_agreement()
    self.cut_off(self.n1)
    self.visit(here, "/logout", ada)
    eve = self.login(here, "eve")
    self.assertEqual(self.visit(there, "/whoami", ada).body, b"ada")  # This saves the session.
    self.heal()
    self.await_agreement()
    for site in (here, there):
      self.assertEqual([self.visit(site, "/whoami", cookie).body for cookie in (ada, bob, eve)],
                       [b"nobody", b"bob", b"eve"])


if __name__ == "__main__":
  settings.configure()
  nodes.main()
