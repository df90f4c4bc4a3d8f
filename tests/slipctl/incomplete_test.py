#!/usr/bin/python3
"""No command takes a key that its node cannot see for absent, and a sound record comes back."""

import http.client
import json
import os
import pathlib
import re
import socket

from tests import harness
from tests.harness import wait_until
from tests.harness.proxy import Proxy
from tests.slipctl.fixture import (CORRUPT, DIFFERENT, NOT_FOUND, OK, SECONDS_MAX, TIMEOUT,
                                   UNKNOWN, UNREACHABLE, USAGE, Running, SlipctlTestCase, kv,
                                   slipctl)

FLAGS = ("--value-cache=0", "--admin-listen=127.0.0.1:0")
REDIS = ("--redis-listen=127.0.0.1:0", "--redis-keys=*=local", "--redis-databases=0=p/")
ROTTEN = "about to rot"
LISTINGS = (["scan", "p/"], ["scan", "p/", "--order=hash"], ["export", "--prefix=p/"])


class IncompleteTestCase(SlipctlTestCase):

  def filled(self, name: str = "n1", flags: tuple = ()) -> harness.Daemon:
    node = self.daemon(name, flags=FLAGS + flags).start()
    for key, value in {"p/a": "1", "p/k": ROTTEN, "p/z": "2", "q/b": "3"}.items():
      self.put(node, key, value, "--ttl=1h")
    return node

  def ask(self, node: harness.Daemon, method: str, path: str):
    connection = http.client.HTTPConnection(node.admin(), timeout=SECONDS_MAX)
    self.addCleanup(connection.close)
    return harness.ask(connection, method, path)


class DamageTest(IncompleteTestCase):

  def damaged(self, name: str = "n1", flags: tuple = ()) -> harness.Daemon:
    """Returns a node that has yet to notice its damage."""
    node = self.filled(name, flags)
    harness.damage(node, ROTTEN.encode())
    return node

  def noticed(self, flags: tuple = ()) -> harness.Daemon:
    node = self.damaged(flags=flags)
    self.expect(CORRUPT, node, "get", "p/k")
    return node

  def test_a_lone_node_refuses_and_the_flag_gives_what_there_is(self):
    for node in (self.damaged(), self.damaged("unindexed", ("--key-index=off",))):
      for command in LISTINGS * 2:
        refused = self.expect(CORRUPT, node, *command)
        self.assertRegex(refused.error, r"--allow-behind \(RECORD_DAMAGED\)\n$")
        allowed = self.expect(OK, node, *command, "--allow-behind")
        self.assertEqual(sorted(re.findall(r"p/\w", allowed.text)), ["p/a", "p/z"], command)
        self.assertIn("warning: keys are missing", allowed.error)
      self.assertEqual(self.expect(CORRUPT, node, "count", "p/").text, "")
      self.assertEqual(self.expect(OK, node, "count", "p/", "--allow-behind").text, "2\n")

  def test_only_the_flag_writes_an_incomplete_export(self):
    node, out = self.damaged(), pathlib.Path(self.path("out"))
    allowed = self.expect(OK, node, "export", str(out), "--allow-behind")
    self.assertIn("warning: keys are missing", allowed.error)
    whole = out.read_text()
    self.assertEqual(len(whole.splitlines()), 3)
    self.put(node, "a", "new")
    self.expect(CORRUPT, node, "export", str(out), "--force")
    self.assertEqual(out.read_text(), whole)

  def test_a_range_delete_takes_the_damaged_key_too(self):
    node = self.noticed()
    self.assertIn("at least", self.expect(OK, node, "delete", "--prefix=p/k", "--yes").error)
    self.assertEqual(self.expect(OK, node, "count", "p/").text, "2\n")

  def test_a_diff_and_a_root_take_no_damaged_key_for_absent(self):
    node, sound = self.noticed(), self.filled("sound")
    self.expect(CORRUPT, node, "root", "--prefix=p/")
    diff = ("diff", node.endpoint, sound.endpoint)
    self.assertIn("--allow-behind", self.expect(CORRUPT, node, *diff, "--timeout=2s").error)
    allowed = self.expect(DIFFERENT, node, *diff, "--allow-behind", "--timeout=2s")
    self.assertIn("only in B\tp/k\n", allowed.text)
    self.assertIn("warning: keys are missing", allowed.error)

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

  def test_a_page_over_http_is_refused_or_says_so(self):
    node = self.noticed()
    for path in ("/v1/list/p/", "/v1/list/p/?allow_behind=false", "/v1/kv/p/k?allow_behind=true"):
      refused = self.ask(node, "GET", path)
      self.assertEqual((refused.status, refused.headers["Slipstream-Reason"]),
                       (503, "RECORD_DAMAGED"), path)
    page = json.loads(self.ask(node, "GET", "/v1/list/p/?allow_behind=true").body)
    self.assertEqual([item["key"] for item in page["items"]], ["p/a", "p/z"])
    self.assertEqual((page["incomplete"]["cause"], page["incomplete"]["keys_missing"]),
                     ("damage", True))
    self.assertNotIn("incomplete", json.loads(self.ask(node, "GET", "/v1/list/q/").body))

  def test_the_redis_port_refuses_to_leave_the_key_out(self):
    node = self.noticed(REDIS)
    host, port = re.findall(r"event=redis_listening .* endpoint=(\S+):(\d+)", node.log())[-1]
    connection = self.enterContext(socket.create_connection((host, int(port)), SECONDS_MAX))
    replies = self.enterContext(connection.makefile("rb"))

    def ask(command: bytes) -> bytes:
      connection.sendall(command + b"\r\n")
      return replies.readline()

    self.assertEqual(ask(b"KEYS b*"), b"*0\r\n")
    for command in (b"KEYS *", b"SCAN 0", b"DBSIZE"):
      self.assertRegex(ask(command), rb"^-.*damaged", command)
    self.assertEqual(ask(b"FLUSHDB"), b"+OK\r\n")
    self.expect(NOT_FOUND, node, "get", "p/k")
    self.assertEqual(ask(b"DBSIZE"), b":0\r\n")

  def test_a_watch_warns_and_gives_the_key_when_it_can_be_read_again(self):
    node = self.damaged()
    watch = Running(self, node, "watch", "--prefix=p/", "--present")
    watch.until("p/z")
    watch.until("this node cannot read some keys", "error")
    harness.damage(node, b"a" + bytes([ROTTEN.encode()[1] ^ 1]) + ROTTEN.encode()[2:])
    watch.until(ROTTEN)
    watch.until("nothing is missing", "error")

  def test_a_watch_moves_to_a_node_that_has_the_key(self):
    Running(self, [self.noticed(), self.filled("sound")], "watch", "--prefix=p/",
            "--present").until(ROTTEN)

  def test_a_watch_that_starts_over_makes_up_no_delete_of_a_damaged_key(self):
    node, token = self.filled(), pathlib.Path(self.path("token"))
    flags = ("watch", "--present", f"--token-file={token}")
    first = Running(self, node, *flags, "--prefix=p/")
    wait_until(token.exists, what="a token")
    first.process.kill()
    first.process.wait()
    harness.damage(node, ROTTEN.encode())
    self.expect(CORRUPT, node, "get", "p/k")
    second = Running(self, node, *flags, "--prefix=p", "--allow-behind")
    second.until("p/z")
    self.put(node, "p/later", "1")
    self.assertNotIn("delete", second.until("p/later"))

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

  def applied(self, name: str) -> harness.Daemon:
    node = self.daemon(name, flags=FLAGS).start()
    os.makedirs(self.path("source"), exist_ok=True)
    pathlib.Path(self.path("source"), "file").write_text(ROTTEN)
    self.expect(OK, node, "apply", self.path("source"), "--prefix=c/", "--yes")
    return node

  def test_a_sync_and_an_apply_blame_the_damage_and_the_flag_heals_it(self):
    node = self.applied("n1")
    harness.damage(node, ROTTEN.encode())
    sync = ("sync", self.path("target"), "--prefix=c/", "--once")
    self.expect(CORRUPT, node, *sync)
    allowed = self.expect(TIMEOUT, node, *sync, "--allow-behind", "--timeout=1s")
    self.assertIn("keys are missing", allowed.error)
    self.assertNotIn("apply again", allowed.error)
    self.expect(USAGE, node, *sync, "--allow-behind", "--no-manifest")
    apply = ("apply", self.path("source"), "--prefix=c/", "--yes")
    self.assertIn("--allow-behind", self.expect(CORRUPT, node, *apply).error)
    healed = self.expect(OK, node, *apply, "--allow-behind")
    self.assertIn("warning: keys are missing", healed.error)
    self.expect(OK, node, *sync)

  def test_an_apply_goes_on_at_a_node_that_has_the_keys(self):
    nodes = [self.applied("n1"), self.applied("sound")]
    harness.damage(nodes[0], ROTTEN.encode())
    planned = self.expect(OK, nodes, "apply", self.path("source"), "--prefix=c/", "--dry-run", "-o",
                          "json").json
    self.assertEqual((planned["add"], planned["keep"]), (0, 1))


class BlankNodeTest(IncompleteTestCase):
  """A node with a new disk has yet to meet its peer."""

  def setUp(self):
    super().setUp()
    self.blank = self.daemon("blank", peers=self.fake().endpoint, flags=FLAGS).start()

  def test_each_command_that_reads_is_refused_and_names_the_flag(self):
    for command, code in ((["get", "a"], NOT_FOUND), (["scan"], OK), (["count"], OK),
                          (["export"], OK), (["touch", "a", "--ttl=1h"], NOT_FOUND),
                          (["incr", "n"], OK), (["put", "b", "1", "--if-absent"], OK)):
      with self.subTest(command):
        refused = self.expect(UNREACHABLE, self.blank, *command, "--timeout=5s")
        self.assertIn("--allow-behind", refused.error)
        self.expect(code, self.blank, *command, "--allow-behind")

  def test_the_next_endpoint_is_taken(self):
    nodes = [self.blank, self.filled()]
    self.assertEqual(self.expect(OK, nodes, "get", "p/a").text, "1\n")
    self.assertEqual(self.expect(OK, nodes, "delete", "--prefix=p/", "--yes", "-o", "raw").text,
                     "3\n")

  def test_a_range_delete_deletes_what_there_is_and_its_outcome_is_unknown(self):
    delete = ("delete", "--prefix=p/", "--yes")
    self.put(self.blank, "p/a", "1")
    self.assertIn("--allow-behind", self.expect(UNKNOWN, self.blank, *delete).error)
    self.expect(NOT_FOUND, self.blank, "get", "p/a", "--allow-behind")
    self.expect(UNKNOWN, self.blank, *delete)
    self.assertIn("warning", self.expect(OK, self.blank, *delete, "--allow-behind").error)

  def test_http_refuses_unless_the_query_allows_it(self):
    for method, path, status in (("GET", "kv/a?", 404), ("GET", "list/?", 200),
                                 ("POST", "touch/a?ttl=1h&", 404), ("POST", "increment/n?", 200)):
      with self.subTest(path):
        self.assertEqual(self.ask(self.blank, method, f"/v1/{path}").status, 503)
        allowed = self.ask(self.blank, method, f"/v1/{path}allow_behind=true")
        self.assertEqual(allowed.status, status)


class SpoiledAnswerTest(IncompleteTestCase):
  """A proxy stands for a node that falls behind at a chosen moment."""

  def proxy(self, node: harness.Daemon) -> Proxy:
    proxy = Proxy(node.endpoint)
    self.addCleanup(proxy.close)
    return proxy

  def test_a_listing_returns_to_an_endpoint_that_has_refused_an_earlier_page(self):
    node = self.daemon().start()
    keys = "".join(f"{number:04}\n" for number in range(2500))
    self.expect(OK, node, "import", "--format=tsv", stdin=keys.replace("\n", "\tv\n").encode())
    first, second = self.proxy(node), self.proxy(node)
    first.refusals = {("List", 1): "NODE_STALE"}
    lack = kv.ListResponse(incomplete={"cause": "CAUSE_DAMAGE"}).SerializeToString()
    second.rewrites["List"] = lambda answer: answer + lack * (b"1500" in answer)
    self.assertEqual(self.expect(OK, [first, second], "scan", "--keys-only").text, keys)
    self.assertEqual((first.calls["List"], second.calls["List"]), (2, 1))
    self.expect(CORRUPT, second, "scan")


if __name__ == "__main__":
  harness.main()
