#!/usr/bin/python3
"""No way of listing passes a damaged key by in silence, and a sound record comes back."""

import http.client
import json
import os
import pathlib
import re
import socket

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import (CORRUPT, OK, SECONDS_MAX, TIMEOUT, USAGE, Running,
                                   SlipctlTestCase, slipctl)

FLAGS = ("--value-cache=0", "--admin-listen=127.0.0.1:0")
REDIS = ("--redis-listen=127.0.0.1:0", "--redis-keys=*=local", "--redis-databases=0=p/")
ROTTEN = "about to rot"
LISTINGS = (["scan", "p/"], ["scan", "p/", "--order=hash"], ["export", "--prefix=p/"])


class IncompleteTest(SlipctlTestCase):

  def filled(self, name: str = "n1", flags: tuple = ()) -> harness.Daemon:
    node = self.daemon(name, flags=FLAGS + flags).start()
    for key, value in {"p/a": "1", "p/k": ROTTEN, "p/z": "2", "q/b": "3"}.items():
      self.put(node, key, value, "--ttl=1h")
    return node

  def damaged(self, name: str = "n1", flags: tuple = ()) -> harness.Daemon:
    """Returns a node that has yet to notice its damage."""
    node = self.filled(name, flags)
    harness.damage(node, ROTTEN.encode())
    return node

  def noticed(self, flags: tuple = ()) -> harness.Daemon:
    node = self.damaged(flags=flags)
    self.expect(CORRUPT, node, "get", "p/k")
    return node

  def test_a_lone_node_gives_what_there_is_and_the_exit_code_says_so(self):
    for node in (self.damaged(), self.damaged("unindexed", ("--key-index=off",))):
      for command in LISTINGS * 2:
        result = self.expect(CORRUPT, node, *command)
        self.assertEqual(sorted(re.findall(r"p/\w", result.text)), ["p/a", "p/z"], command)
        self.assertIn("keys are missing", result.error)
        allowed = self.expect(OK, node, *command, "--allow-behind")
        self.assertEqual(allowed.text, result.text)
        self.assertIn("warning: keys are missing", allowed.error)
      self.assertEqual(self.expect(CORRUPT, node, "count", "p/").text, "2\n")
      self.assertEqual(self.expect(OK, node, "count", "p/", "--allow-behind").text, "2\n")

  def test_an_incomplete_export_is_written_all_the_same(self):
    self.expect(CORRUPT, self.damaged(), "export", self.path("out"))
    self.assertEqual(len(pathlib.Path(self.path("out")).read_text().splitlines()), 3)

  def test_what_does_not_reach_the_key_is_complete(self):
    node = self.noticed()
    for command in (["scan", "q/"], ["count", "q/"], ["export", "--prefix=q/"],
                    ["scan", "p/", "--limit=1"]):
      self.assertEqual(self.expect(OK, node, *command).error, "")

  def test_another_endpoint_is_taken(self):
    nodes = [self.damaged(), self.filled("sound")]
    for command in LISTINGS * 2:
      result = self.expect(OK, nodes, *command)
      self.assertEqual(sorted(re.findall(r"p/\w", result.text)), ["p/a", "p/k", "p/z"], command)
    self.assertEqual(self.expect(OK, nodes, "count", "p/").text, "3\n")
    fetched = self.expect(OK, nodes, "snapshot", "fetch", self.path("backups"), "-o", "json")
    self.assertEqual(fetched.json["node"], "sound")

  def test_a_lone_damaged_node_gives_snapshots(self):
    node = self.noticed()
    saved = self.expect(OK, node, "snapshot", "save", self.path("saved"), "-o", "json").json
    fetch = ("snapshot", "fetch", self.path("backups"), "-o", "json")
    for made in (saved, self.expect(CORRUPT, node, *fetch).json,
                 self.expect(OK, node, *fetch, "--allow-behind").json):
      self.assertEqual(self.expect(OK, node, "count", "--snapshot", made["path"]).text, "3\n")
    self.expect(USAGE, node, "count", "--snapshot", saved["path"], "--allow-behind")

  def test_a_page_over_http_says_so(self):
    connection = http.client.HTTPConnection(self.noticed().admin(), timeout=SECONDS_MAX)
    self.addCleanup(connection.close)
    page = json.loads(harness.ask(connection, "GET", "/v1/list/p/").body)
    self.assertEqual([item["key"] for item in page["items"]], ["p/a", "p/z"])
    self.assertEqual((page["incomplete"]["cause"], page["incomplete"]["keys_missing"]),
                     ("damage", True))
    self.assertNotIn("incomplete", json.loads(harness.ask(connection, "GET", "/v1/list/q/").body))

  def test_the_redis_port_refuses_to_leave_the_key_out(self):
    node = self.noticed(REDIS)
    host, port = re.findall(r"event=redis_listening .* endpoint=(\S+):(\d+)", node.log())[-1]
    connection = self.enterContext(socket.create_connection((host, int(port)), SECONDS_MAX))
    replies = self.enterContext(connection.makefile("rb"))

    def ask(command: bytes) -> bytes:
      connection.sendall(command + b"\r\n")
      return replies.readline()

    self.assertEqual(ask(b"KEYS b*"), b"*0\r\n")
    for command in (b"KEYS *", b"SCAN 0", b"DBSIZE", b"FLUSHDB"):
      self.assertRegex(ask(command), rb"^-.*damaged", command)
    self.expect(OK, node, "delete", "p/k")
    self.assertEqual(ask(b"DBSIZE"), b":0\r\n")

  def test_a_watch_warns_and_gives_the_key_when_it_can_be_read_again(self):
    node = self.damaged()
    watch = Running(self, node, "watch", "--prefix=p/", "--present")
    watch.until("p/z")
    watch.until("slipctl status names them", "error")
    harness.damage(node, b"a" + bytes([ROTTEN.encode()[1] ^ 1]) + ROTTEN.encode()[2:])
    watch.until(ROTTEN)
    watch.until("nothing is missing", "error")

  def test_a_start_reads_the_record_again(self):
    node = self.noticed()
    # Before that, a start meets the damage in the last segment, and a lone node asks its operator.
    second = pathlib.Path(node.directory, "0000000000000002.log")
    wait_until(lambda: second.exists() and b"q/b" in second.read_bytes(),
               what="the rest has moved on")
    self.assertEqual(node.stop(), 0)
    self.expect(CORRUPT, node.start(), "count", "p/")
    self.assertEqual(node.stop(), 0)
    harness.damage(node, b"a" + bytes([ROTTEN.encode()[1] ^ 1]) + ROTTEN.encode()[2:])
    node.start()
    wait_until(lambda: slipctl(node, "scan", "p/").code == OK, what="the key is back")
    self.assertIn(ROTTEN, self.expect(OK, node, "scan", "p/").text)

  def test_a_sync_blames_the_damage_and_an_apply_heals_it(self):
    node = self.daemon(flags=FLAGS).start()
    os.mkdir(source := self.path("source"))
    pathlib.Path(source, "file").write_text(ROTTEN)
    apply = ("apply", source, "--prefix=c/", "--yes")
    self.expect(OK, node, *apply)
    harness.damage(node, ROTTEN.encode())
    sync = ("sync", self.path("target"), "--prefix=c/")
    once = self.expect(TIMEOUT, node, *sync, "--once", "--timeout=1s")
    self.assertIn("keys are missing", once.error)
    self.assertNotIn("apply again", once.error)
    self.expect(OK, node, *apply)
    self.expect(OK, node, *sync, "--once")


if __name__ == "__main__":
  harness.main()
