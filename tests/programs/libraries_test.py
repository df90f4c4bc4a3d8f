#!/usr/bin/python3
"""Libraries for locks, limits and tags run unmodified, in the modes of docs/redis_programs.md."""

import os
import subprocess

import limits

from tests import harness
from tests.harness import cluster, ports

HERE = os.path.dirname(os.path.abspath(__file__))
PHP = ("/usr/bin/php", "-d", "zend.assertions=1", f"{HERE}/symfony_cases.php")


def run(*command: str):
  subprocess.run(command, check=True, timeout=ports.SECONDS_MAX)


class LibrariesTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    node = self.start("--redis-scripts", rules="--redis-keys=redis/1/*=serial,*=local")
    self.urls = {mode: f"redis://{ports.port_of(node)}/{database}"
                 for database, mode in enumerate(("local", "serial"))}

  def test_symfonys_lock_has_one_writer_or_many_readers(self):
    for url in self.urls.values():
      run(*PHP, url, "lock")

  def test_symfonys_cache_forgets_the_items_of_a_tag(self):
    run(*PHP, self.urls["local"], "tags")

  def test_redis_semaphore_admits_as_many_as_it_has_places(self):
    for url in self.urls.values():
      run("node", f"{HERE}/semaphore_cases.js", url)

  def test_the_moving_window_of_limits_refuses_what_is_too_much(self):
    limit = limits.parse("3/hour")
    for mode, url in self.urls.items():
      with self.subTest(mode):
        storage = limits.storage.storage_from_string(url)
        window = limits.strategies.MovingWindowRateLimiter(storage)
        self.assertEqual([window.hit(limit, "ada") for _ in range(4)], [True, True, True, False])
        self.assertTrue(window.hit(limit, "bob"))
        self.assertEqual(window.get_window_stats(limit, "bob")[1], 2)
        if mode == "local":
          self.assertEqual(storage.reset(), 2)
        else:
          window.clear(limit, "ada")
        self.assertTrue(window.hit(limit, "ada"))


class TwoSitesTest(ports.RedisTestCase):

  def php(self, job: str, node: cluster.Node) -> subprocess.Popen:
    return subprocess.Popen(["/usr/bin/php", f"{HERE}/symfony_sites.php", job],
                            stdout=subprocess.PIPE,
                            env=harness.environment(SENTINEL=ports.port_of(node)))

  def outputs_of(self, *runs: subprocess.Popen) -> list:
    outputs = [each.communicate(timeout=ports.SECONDS_MAX)[0] for each in runs]
    self.assertEqual({each.returncode for each in runs}, {0}, outputs)
    return outputs

  def test_symfonys_tags_hold_in_one_group(self):
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(2)]
    one, other = sites = [
        self.start("--redis-scripts", "--redis-group=shop", name=name, listen=endpoint,
                   peers=",".join(endpoints)) for name, endpoint in zip("ab", endpoints)]
    cluster.wait_for_votes(sites)
    harness.wait_until_none(lambda: one.slipctl("failover", "--to=a").error)
    harness.wait_until_none(lambda: "a (active)" not in other.slipctl("status").text)
    self.assertEqual(self.outputs_of(self.php("a", one), self.php("b", other)), [b"300"] * 2)
    self.assertEqual(other.slipctl("failover").code, 0)
    self.assertEqual(self.outputs_of(self.php("count", one)), [b"600"])
    self.outputs_of(self.php("flush", one))
    self.assertEqual(self.outputs_of(self.php("count", other)), [b"0"])


if __name__ == "__main__":
  harness.main()
