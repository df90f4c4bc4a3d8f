#!/usr/bin/python3
"""Gives each framework, and its node, the settings of docs/redis_programs.md."""

import os
import pathlib
import re
import shlex
import subprocess
import sys

from tests import harness
from tests.harness import nodes
from tests.sessions import web

PORT_PAGE, PAGE = (pathlib.Path(web.ROOT, "docs", name).read_text(encoding="utf-8")
                   for name in ("redis.md", "redis_programs.md"))
FIRST_FLAGS = shlex.split(re.search("^slipstreamd (.*)", PORT_PAGE, re.MULTILINE)[1])

# Each stores a value that holds its own name. SETTING stands for what the page says.
PROGRAMS = {
    "PHP": ["/usr/bin/php", "-c", "php.ini", "-r", "session_start(); $_SESSION['by'] = 'PHP';"],
    "Laravel": ["/usr/bin/php", "-r", r"""
require 'Illuminate/Redis/autoload.php';
(new Illuminate\Redis\RedisManager(null, 'phpredis', [SETTING]))->setex('a', 600, 'Laravel');
"""],
    "Rails": ["/usr/bin/ruby", "-ractive_support", "-ractive_support/cache", "-e", """
config = Struct.new(:cache_store).new
SETTING
ActiveSupport::Cache.lookup_store(config.cache_store).write("b", "Rails")
"""],
    "Flask": [sys.executable, "-c", """
import flask, flask_session, redis
app = flask.Flask("shop")
SETTING
flask_session.Session(app)
app.add_url_rule("/", "visit", lambda: flask.session.update(by="Flask") or "")
app.test_client().get("/")
"""],
    "Django": [sys.executable, "-c", """
import django.conf, django.core.cache
from django.contrib.sessions.backends.cache import SessionStore
SETTING
django.conf.settings.configure(CACHES=CACHES, SECRET_KEY="of a test")
SessionStore().create()
django.core.cache.cache.set("c", "Django")
"""],
    "Express": [web.NODE, "--input-type=module", "-e", """
import { RedisStore } from "connect-redis";
import { createClient } from "redis";
const store = SETTING;
await store.set("d", { by: "Express" });
await store.client.close();
"""],
}


def cell_of(program: str, heading: str) -> str:
  section = PAGE.split(f"\n## {heading}\n")[1]
  cell = re.search(rf"^\| {program} \| (`.*?`(?: and `.*?`)?)", section, re.MULTILINE)[1]
  return "\n".join(re.findall("`(.*?)`", cell))


def keys_of(node) -> list:
  return harness.slipctl("list", "--keys-only", endpoint=node.endpoint).text.split()


class SettingsTest(nodes.NetworkTestCase):
  """The pages' port is free, as this program has a network of its own."""

  def setUp(self):
    super().setUp()
    os.symlink(web.node_variables()["NODE_PATH"], self.path("node_modules"))
    pathlib.Path(self.path("php.ini")).write_text(cell_of("PHP", "Connect"))

  def run_program(self, name: str):
    subprocess.run([word.replace("SETTING", cell_of(name, "Connect")) for word in PROGRAMS[name]],
                   check=True, cwd=self.directory, timeout=nodes.SECONDS_MAX)

  def test_each_setting_leads_its_framework_to_the_node(self):
    node = self.start_node(*FIRST_FLAGS)
    for name in PROGRAMS:
      with self.subTest(name):
        self.run_program(name)
        values = [node.get(key.encode()).value for key in keys_of(node)]
        self.assertIn(name.encode(), b"".join(values))

  def test_the_rules_of_a_framework_match_its_session_and_no_other_key(self):
    names = ("PHP", "Flask", "Django", "Express")
    rules = ",".join(cell_of(name, "Sessions") for name in names)
    node = self.start_node("--redis-listen=127.0.0.1:6379", f"--redis-keys={rules},*=local")
    for count, name in enumerate(names, 1):
      self.run_program(name)
      self.assertEqual(sum(key.startswith("deadline:") for key in keys_of(node)), count, name)


if __name__ == "__main__":
  nodes.main()
