#!/usr/bin/python3
"""Starts the node of docs/redis.md, and gives each framework the setting that the page shows."""

import os
import pathlib
import re
import shlex
import subprocess
import sys

import web
from web import nodes

PAGE = pathlib.Path(web.ROOT, "docs", "redis.md").read_text(encoding="utf-8")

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
SETTING
django.conf.settings.configure(CACHES=CACHES)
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


def setting_of(program: str) -> str:
  cell = re.search(rf"^\| {program} \| (`.*?`(?: and `.*?`)?)", PAGE, re.MULTILINE)[1]
  return "\n".join(re.findall("`(.*?)`", cell))


class SettingsTest(nodes.TestCase):

  def test_each_setting_leads_its_framework_to_the_node(self):
    # The page's port is free, as this program has a network of its own.
    node = self.start_node(*shlex.split(re.search("^slipstreamd (.*)", PAGE, re.MULTILINE)[1]))
    os.symlink(web.node_variables()["NODE_PATH"], self.path("node_modules"))
    pathlib.Path(self.path("php.ini")).write_text(setting_of("PHP"))
    for name, command in PROGRAMS.items():
      with self.subTest(name):
        subprocess.run([word.replace("SETTING", setting_of(name)) for word in command], check=True,
                       cwd=self.directory, timeout=nodes.SECONDS_MAX)
        keys = nodes.harness.slipctl("list", "--keys-only", endpoint=node.endpoint).text.split()
        self.assertIn(name.encode(), b"".join(node.get(key.encode()).value for key in keys))


if __name__ == "__main__":
  nodes.main()
