#!/usr/bin/python3
"""Libraries for locks, limits and tags run unmodified, in the modes of docs/redis_programs.md."""

import os
import subprocess
import sys

import limits

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "redis"))
import ports  # noqa: E402

PHP = ("/usr/bin/php", "-d", "zend.assertions=1", f"{HERE}/symfony_cases.php")


def run(*command: str):
  subprocess.run(command, check=True, timeout=ports.SECONDS_MAX)


class LibrariesTest(ports.TestCase):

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


if __name__ == "__main__":
  ports.harness.main()
