#!/usr/bin/python3
"""The programs of this tree open a release's hub and edge, with all that they hold."""

import argparse
import http.client
import json
import shutil
import struct
from pathlib import Path

from tests import harness
from tests.golden.releases import hub_and_edge, recording, since_0_5, since_0_6, small_cluster
from tests.golden.releases.hub_and_edge import (DOWNLOAD, EDGE_CONNECTED, EDGE_CUT_OFF,
                                                HUB_CONNECTED, HUB_CUT_OFF, REDIS_KEYS, UPLOAD,
                                                after)
from tests.golden.releases.since_0_5 import (FOLDER, KEPT, KEPT_CONNECTED, KEPT_CUT_OFF,
                                             SECOND_VERSION)
from tests.golden.releases.since_0_6 import (HUB_MEANWHILE, JOURNAL, SALES, SECOND_TREE,
                                             TILL_RESUMED, TILL_SAVED, TREE, TREE_HOST)
from tests.harness import cluster, edges, ports

# A recording takes less time than this.
RECORDING_SECONDS_MAX = 600


def stored_form(value) -> bytes:
  """Returns a Redis value as docs/internals/redis.md says that gRPC clients read it."""
  tag = b"\xff\x00slip1"
  if isinstance(value, dict):
    return tag + b"h" + ports.encode(*(word for pair in sorted(value.items()) for word in pair))
  if isinstance(value, since_0_5.SortedSet):
    return tag + b"z" + ports.encode(*(word for member, score in value
                                       for word in (member, struct.pack("<d", score))))
  if isinstance(value, list):
    return tag + b"l" + ports.encode(*value)
  return tag + b"s" + ports.encode(*sorted(value)) if isinstance(value, set) else value


def read(redis: ports.Client, name: str):
  """Returns a key of any type from a client that speaks RESP3."""
  commands = {"+hash": ("hgetall",), "+set": ("smembers",), "+list": ("lrange", 0, -1),
              "+zset": ("zrange", 0, -1, "withscores")}
  command, *arguments = commands.get(redis("type", name), ("get",))
  return redis(command, name, *arguments)


class OpenEdgeTest(cluster.GrpcTestCase):
  """What holds of every archive."""

  redis_keys = REDIS_KEYS
  more_uploads = ()
  make_sites, now = hub_and_edge.Sites, hub_and_edge.OPENED

  def setUp(self):
    super().setUp()
    shutil.unpack_archive(flags.archive, self.directory)
    self.said = json.loads(Path(self.path("said.json")).read_bytes())
    self.sites = self.make_sites(Path(self.directory), self.now, self.more_uploads)
    self.addCleanup(self.sites.discard)
    self.hub, self.edge = self.sites.hub, self.sites.edge

  def log_in(self, user: str, password_index: int = 0) -> ports.Client:
    redis = self.sites.redis()
    self.addCleanup(redis.close)
    self.assertEqual(redis("auth", user, self.said["passwords"][user][password_index]), "+OK")
    redis("hello", 3)
    return redis

  def assert_has(self, node, prefix: bytes, *writes: dict):
    self.assertEqual(edges.values(node, prefix), after(*writes, prefix=prefix), node.name)
    for key, (_, expiry_ms) in edges.content(node, prefix).items():
      if key in hub_and_edge.LIFETIMES:
        self.assertAlmostEqual(expiry_ms / 1000 - hub_and_edge.LIFETIMES[key],
                               hub_and_edge.RECORDED, delta=RECORDING_SECONDS_MAX, msg=key)
      else:
        self.assertEqual(expiry_ms, 0, key)

  def test_the_edge_is_ready_with_its_keys_without_the_hub(self):
    self.assert_has(self.edge.start(), DOWNLOAD, HUB_CONNECTED)
    self.assert_has(self.edge, UPLOAD, EDGE_CONNECTED, EDGE_CUT_OFF)
    connection = http.client.HTTPConnection(self.edge.admin(), timeout=cluster.SECONDS_MAX)
    self.addCleanup(connection.close)
    harness.wait_until_none(lambda: {harness.ask(connection, "GET", "/readyz").status} - {200})

  def test_the_hub_has_its_keys_and_knows_its_edge_without_the_edge(self):
    self.assert_has(self.hub.start(), DOWNLOAD, HUB_CONNECTED, HUB_CUT_OFF)
    self.assert_has(self.hub, UPLOAD, EDGE_CONNECTED)
    listed = self.sites.slipctl("mirror", "list", node=self.hub).text
    for word in ("shop17", DOWNLOAD.decode(), UPLOAD.decode()):
      self.assertIn(word, listed)

  def test_the_mirrors_copy_what_was_missed_and_nothing_else(self):
    self.hub.start()
    done = self.sites.slipctl("wait", "--mirrored", f"--timeout={cluster.SECONDS_MAX}s",
                              node=self.edge.start())
    self.assertEqual(done.code, 0, done)
    for node in (self.hub, self.edge):
      self.assert_has(node, DOWNLOAD, HUB_CONNECTED, HUB_CUT_OFF)
      self.assert_has(node, UPLOAD, EDGE_CONNECTED, EDGE_CUT_OFF)
    for node, own in ((self.hub, HUB_CONNECTED), (self.edge, EDGE_CONNECTED)):
      self.assert_has(node, b"hub only", own)
      self.assert_has(node, b"edge only", own)

  def test_a_certificate_has_its_grants_and_no_more(self):
    self.hub.start()
    allowed = [command for command in ("get config/kept", "put config/kept 2", "put app/a 1",
                                       "get shop/17/kept")
               if self.sites.slipctl(*command.split(), node=self.hub, client="app").code == 0]
    self.assertEqual(allowed, ["get config/kept", "put app/a 1"])

  def test_a_scan_goes_on_from_its_token(self):
    self.hub.start()
    pages = self.sites.scan(page_token=bytes.fromhex(self.said["scan_token"]))
    self.assertCountEqual(
        [*map(bytes.fromhex, self.said["scanned"]),
         *(item.key for page in pages for item in page.items)],
        after(HUB_CONNECTED, HUB_CUT_OFF, prefix=DOWNLOAD))

  def test_each_redis_key_has_its_type_value_and_expiry(self):
    self.hub.start()
    cluster.wait_for_outcome("KEY_NOT_FOUND", self.hub.get, b"none", level=edges.kv.LEVEL_SERIAL)
    redis = self.log_in("web")
    self.assertCountEqual(redis("keys", "*"), [
        name.encode() for (database, name), key in self.redis_keys.items()
        if database == 0 and key.value is not None])
    for (database, name), key in self.redis_keys.items():
      with self.subTest(database=database, name=name):
        redis("select", database)
        self.assertEqual(read(redis, name), key.value)
        self.assertEqual(redis("expiretime", name), -2 if key.value is None else key.expiry or -1)
        if not name.startswith("session:"):
          item, = self.hub.multi_get([f"redis/{database}/{name}".encode()]).items
          self.assertEqual(item.value if item.found else None, stored_form(key.value))

  def test_a_logout_beats_a_save_that_had_not_seen_it(self):
    self.hub.start()
    for name in ("session:deleted", "session:unknown"):
      self.hub.put(f"redis/0/{name}".encode(), b"late", ttl={"seconds": hub_and_edge.HOUR})
    self.assertEqual(self.log_in("web")("mget", "session:deleted", "session:unknown"),
                     [None, b"late"])

  def test_each_password_gives_the_rights_of_its_user_and_no_more(self):
    self.hub.start()
    commands = ("get local:counter", "get session:counter", "set local:new 1", "eval return 0")
    for password_index in (0, 1):
      self.assertEqual(self.log_in("web", password_index).pipeline(*commands),
                       [b"42", b"42", "+OK", None])
    viewer = self.log_in("viewer")
    value, *refusals = viewer.pipeline(*commands)
    self.assertEqual([value, *(refusal.split()[0] for refusal in refusals)],
                     [b"42", "-NOPERM", "-NOPERM", "-NOPERM"])
    self.assertRegex(viewer("auth", "web", self.said["passwords"]["viewer"][0]), "^-WRONGPASS")


class OpenEdgeWithFoldersTest(OpenEdgeTest):
  """What also holds from 0.5.0 on."""

  redis_keys = REDIS_KEYS | since_0_5.REDIS_KEYS
  more_uploads = (KEPT,)

  def ctl(self, *arguments: str, node=None, code: int = 0) -> harness.Result:
    done = self.sites.slipctl(*arguments, f"--timeout={cluster.SECONDS_MAX}s", "-o", "json",
                              node=node or self.hub)
    self.assertEqual(done.code, code, done)
    return done

  def sync(self, host: str) -> harness.Result:
    return self.ctl("sync", self.path(f"hosts/{host}"), FOLDER, "--once", "--exec=echo ran")

  def apply(self, name: str, version: dict, code: int = 0) -> harness.Result:
    source = since_0_5.write_folder(Path(self.path(name)), version)
    return self.ctl("apply", source, FOLDER, "--prune", "--yes", code=code)

  def assert_host_has(self, host: str, version: dict):
    self.assertEqual(since_0_5.read_folder(Path(self.path(f"hosts/{host}"))), version)

  def test_a_kept_upload_goes_on_and_the_hub_loses_none_of_its_history(self):
    self.assert_has(self.hub.start(), KEPT, KEPT_CONNECTED)
    self.assertIn({"prefix": KEPT.decode(), "uploads": True, "keeps": True,
                   "bytes_max": since_0_5.KEPT_BYTES_MAX},
                  self.ctl("mirror", "list").json["prefixes"])
    self.assert_has(self.edge.start(), KEPT, KEPT_CONNECTED, KEPT_CUT_OFF,
                    dict.fromkeys(since_0_5.KEPT_LIFETIMES))
    self.edge.delete(b"log/17/stays")
    self.edge.put(b"log/17/later", b"3")
    self.ctl("wait", "--mirrored", node=self.edge)
    self.assert_has(self.hub, KEPT, KEPT_CONNECTED, after(KEPT_CUT_OFF), {b"log/17/later": b"3"})

  def test_a_new_host_gets_the_folder_with_its_modes(self):
    self.hub.start()
    said = self.sync("new").json
    self.assertEqual((said["state"], said["number"], said["message"]),
                     ("installed", 2, since_0_5.APPLY_MESSAGE))
    self.assert_host_has("new", SECOND_VERSION)

  def test_a_host_knows_its_folder_and_whether_its_command_is_due(self):
    self.hub.start()
    for host, printed in ((since_0_5.CURRENT_HOST, ""), (since_0_5.DUE_HOST, "ran\n")):
      done = self.sync(host)
      self.assertEqual((done.json["state"], done.error), ("unchanged", printed), host)
      self.assert_host_has(host, SECOND_VERSION)

  def test_an_apply_goes_on_from_the_manifest(self):
    self.hub.start()
    self.assertEqual(self.apply("same", SECOND_VERSION).json["state"], "unchanged")
    # Only the manifest remembers that this file of the first version was private.
    refused = self.apply("opened", SECOND_VERSION | {"secret": (0o644, b"3")}, code=1)
    self.assertIn("--allow-readable", refused.error)
    third = SECOND_VERSION | {"main.conf": (0o644, b"3")}
    self.assertEqual(self.apply("third", third).json["number"], 3)
    self.assertEqual(self.sync(since_0_5.CURRENT_HOST).json["state"], "installed")
    self.assert_host_has(since_0_5.CURRENT_HOST, third)


class OpenEdgeWithTillTest(OpenEdgeWithFoldersTest):
  """What also holds from 0.6.0 on."""

  make_sites, now = since_0_6.Sites, since_0_6.OPENED
  tree = f"--prefix={TREE.decode()}"

  def setUp(self):
    super().setUp()
    self.till = self.sites.till

  def wait_for_phase(self, edge, prefix: bytes, phase: int):
    harness.wait_until_none(
        lambda: None if (mirror := edges.mirror_of(edge, prefix)).phase == phase else mirror)

  def start_hub_and_till(self):
    self.hub.start()
    self.wait_for_phase(self.till.start(), JOURNAL, cluster.admin.MIRROR_PHASE_FOLLOWING)
    self.wait_for_phase(self.till, SALES, cluster.admin.MIRROR_PHASE_STOPPED)

  def set_aside(self, prefix: bytes) -> list:
    """Returns the keys and values that the hub has set aside of an upload."""
    aside = b"mirror:%s,replaced:" % prefix
    return [(key.removeprefix(aside).rpartition(b"@")[0], value)
            for key, value in edges.values(self.hub, aside).items()]

  def switch_authority(self):
    """Starts the hub with a certificate of the new authority."""
    shutil.copytree(self.path(since_0_6.SWITCHED_HUB), self.path("tls/hub"), dirs_exist_ok=True)
    self.hub.start()

  def sync_tree(self, host: str = TREE_HOST) -> str:
    return self.ctl("sync", self.path(f"hosts/{host}"), self.tree, "--once").json["state"]

  def hosts(self, prefix: str, node=None) -> list:
    return [(host["directory"], host["state"], host["number"])
            for host in self.ctl("rollout", prefix, node=node).json["hosts"]]

  def test_the_key_index_is_listed_from_and_not_built_again(self):
    def next_run_number() -> int:
      return struct.unpack_from("<24xQ", (directory / "keys").read_bytes())[0]

    # The files are as docs/internals/key_index.md has them.
    directory = Path(self.hub.directory)
    self.assertEqual({struct.unpack_from("<8s4xI", run.read_bytes())
                      for run in directory.glob("*.keys")}, {(b"SLIPKEYS", 2)})
    self.assertTrue((directory / "index").exists(), "a start would find the keys in the log")
    recorded_number = next_run_number()
    self.assertEqual(list(edges.values(self.hub.start(), since_0_6.INDEXED)), [
        key for key, lifetime in since_0_6.INDEXED_LIFETIMES.items()
        if lifetime not in (None, hub_and_edge.HOUR)])
    self.assertEqual(self.hub.report().key_index_share, 1)
    # The runs may have been merged by now, but a new index would count them from 1.
    self.assertGreaterEqual(next_run_number(), recorded_number)

  def test_a_restored_upload_stays_stopped_although_it_has_the_generation_of_the_hub(self):
    self.start_hub_and_till()
    pairing = self.till.get(b"mirrored:" + SALES).value.split()
    self.assertEqual(pairing[:5], self.hub.get(b"mirror:" + SALES).value.split())
    self.assertEqual(pairing[9:], [b"fetched", b"suspect", b"0"])
    self.assertIn("has lost data", edges.mirror_of(self.till, SALES).problem)
    self.assert_has(self.till, SALES, TILL_SAVED, HUB_MEANWHILE)

  def test_a_resumed_history_sets_aside_only_what_is_older_than_its_resume(self):
    self.start_hub_and_till()
    self.assertEqual(self.set_aside(JOURNAL), [(key, TILL_SAVED[key]) for key in TILL_RESUMED])
    self.assertRegex(self.sites.slipctl("status", node=self.hub).text, r"set\s+aside\s+1\s+value")
    history = dict.fromkeys(after(TILL_SAVED, prefix=JOURNAL), b"3")
    edges.put_all(self.till, history)
    harness.wait_until_none(lambda: edges.values(self.hub, JOURNAL).items() ^ history.items())
    self.assertEqual(self.set_aside(JOURNAL), list(after(TILL_SAVED, prefix=JOURNAL).items()))

  def test_a_write_over_a_noted_value_is_no_conflict(self):
    self.start_hub_and_till()
    written = dict.fromkeys(after(TILL_SAVED, HUB_MEANWHILE, prefix=SALES), b"3")
    edges.put_all(self.till, written)
    # Here the hub would win a conflict.
    self.ctl("mirror", "resume", node=self.till)
    self.assert_has(self.hub, SALES, written)
    self.assertEqual(self.set_aside(SALES), sorted(HUB_MEANWHILE.items()))

  def test_the_notes_take_a_fetch_back(self):
    self.start_hub_and_till()
    self.ctl("mirror", "resume", "--keep-edge", "--yes", node=self.till)
    for node in (self.till, self.hub):
      self.assert_has(node, SALES, TILL_SAVED)

  def test_an_edge_that_was_away_takes_the_published_authority(self):
    taken = Path(self.path("tls/shop17/hub-ca.crt"))
    self.assertFalse(taken.exists())
    self.hub.start()
    self.edge.start()
    harness.wait_until(taken.exists, what="the edge has the new authority")
    self.assertEqual([self.edge.stop(), self.hub.stop()], [0, 0])
    self.switch_authority()
    self.ctl("wait", "--mirrored", node=self.edge.start())

  def test_an_edge_trusts_the_new_authority_by_the_copy_in_its_data(self):
    self.assert_till_reaches_switched_hub(without="tls/till/hub-ca.crt")

  def test_an_edge_trusts_the_new_authority_by_the_copy_beside_its_certificate(self):
    self.assert_till_reaches_switched_hub(without="till/hub-ca.crt")

  def assert_till_reaches_switched_hub(self, without: str):
    Path(self.path(without)).unlink()
    self.switch_authority()
    self.till.start().put(JOURNAL + b"new")
    cluster.wait_for_outcome("OK", self.hub.get, JOURNAL + b"new")

  def test_the_hub_and_an_edge_know_what_their_hosts_have_reported(self):
    hosts = recording.DIRECTORY / "hosts"
    self.hub.start()
    self.assertEqual(self.hosts(FOLDER), [(f"{hosts}/{since_0_5.CURRENT_HOST}", "runs", 2),
                                          (f"{hosts}/{since_0_5.DUE_HOST}", "refuses", 0)])
    for node in (self.hub, self.till.start()):
      self.assertEqual(self.hosts(self.tree, node), [(f"{hosts}/{TREE_HOST}", "runs", 2)])

  def test_a_new_host_gets_links_empty_folders_and_declared_modes(self):
    self.assertEqual(json.loads(self.hub.start().get(TREE + b".slipstream/manifest").value)
                     ["format"], 2)
    self.assertEqual(self.sync_tree("new"), "installed")
    self.assert_host_has("new", SECOND_TREE)

  def test_a_file_of_modes_means_what_it_meant(self):
    self.hub.start()
    self.assertEqual(self.ctl("apply", self.path("source"), self.tree, "--yes").json["state"],
                     "unchanged")

  def test_a_host_knows_its_links_its_empty_folders_and_its_prefix(self):
    self.hub.start()
    refused = self.ctl("sync", self.path(f"hosts/{TREE_HOST}"), FOLDER, "--once", code=1)
    self.assertIn("--switch-prefix", refused.error)
    self.assertEqual(self.sync_tree(), "unchanged")
    self.assert_host_has(TREE_HOST, SECOND_TREE)

  def test_a_host_sets_aside_only_the_paths_that_it_has_not_put_there(self):
    home = Path(self.path(f"hosts/.{TREE_HOST}.slipctl"))
    Path(self.path(f"hosts/{TREE_HOST}/foreign")).symlink_to("run")
    (home / "previous/foreign earlier").touch()
    third = {".": (0o750, None), "third": (0o644, b"3")}
    self.hub.start()
    self.ctl("apply", since_0_5.write_folder(Path(self.path("third")), third), self.tree, "--prune",
             "--yes")
    self.assertEqual(self.sync_tree(), "installed")
    self.assert_host_has(TREE_HOST, third)
    self.assertCountEqual([path.name for path in home.glob("aside/*/*")],
                          ["foreign", "foreign earlier"])


if __name__ == "__main__":
  small_cluster.enter_own_network()
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("--archive", required=True, help="one that record_edge.py has made")
  flags = cluster.take_flags(parser)
  harness.main()
