#!/usr/bin/python3
"""A backup can be trusted: where it is from, who refuses one, and what becomes of a restore."""

import datetime
import json
import os
import pathlib
import shutil
import socket
import time
import urllib.request

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import (CORRUPT, NOT_FOUND, OK, UNREACHABLE, USAGE, SlipctlTestCase,
                                   admin, answer)


def now_ms() -> int:
  return time.time_ns() // 1_000_000


class SnapshotTestCase(SlipctlTestCase):

  def save(self, nodes, *flags) -> str:
    return self.expect(OK, nodes, "snapshot", "save", self.path("backup"), "-o", "raw",
                       *flags).text.strip()

  def offline(self, code: int, *arguments) -> harness.Result:
    result = harness.slipctl("snapshot", *arguments)
    self.assertEqual(result.code, code, result)
    return result


class OneNodeTest(SnapshotTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon(flags=("--cluster-name=shop", "--admin-listen=127.0.0.1:0")).start()
    self.put(self.node, "a", "1")

  def test_says_when_where_and_of_which_cluster_it_was_made(self):
    begin_ms = now_ms()
    path = self.save(self.node)
    told = self.offline(OK, "verify", path, "-o", "json").json
    self.assertTrue(begin_ms <= told["created_at_ms"] <= now_ms(), told)
    moment = datetime.datetime.fromtimestamp(told["created_at_ms"] // 1000, datetime.timezone.utc)
    origin = (f"made {moment:%Y-%m-%d %H:%M:%S} UTC by node n1 at {self.node.endpoint} on host "
              f"{socket.gethostname()}, of cluster shop")
    self.assertIn(origin, self.offline(OK, "verify", path).text)
    self.assertIn(origin, self.offline(OK, "restore", path, "--data-dir", self.path("new")).text)
    inspected = harness.slipctl("inspect", os.path.join(path, "origin"), "-o", "json").json
    self.assertEqual(inspected["header"]["endpoint"], self.node.endpoint)

  def test_is_whole_without_an_origin_and_restored_despite_a_damaged_one(self):
    old = shutil.copytree(harness.repository_path("tests/golden/snapshot_v1"), self.path("old/one"))
    told = self.offline(OK, "verify", old, "-o", "json").json
    self.assertNotIn("host", told)
    self.assertEqual(self.offline(OK, "list", self.path("old"), "-o", "json").json["snapshots"],
                     [told])
    origin = pathlib.Path(self.save(self.node), "origin")
    origin.write_bytes(origin.read_bytes()[:-1] + b"\xff")
    self.assertIn(f"{origin}: ", self.offline(CORRUPT, "verify", origin.parent).error)
    self.assertEqual(harness.slipctl("inspect", origin).code, CORRUPT)
    restored = self.offline(OK, "restore", origin.parent, "--data-dir", self.path("new"))
    self.assertIn(f"{origin}: ", restored.error)

  def test_may_be_renamed_mounted_and_linked(self):
    os.rename(self.save(self.node), self.path("monday"))
    os.mkdir(self.path("monday/lost+found"))
    os.symlink("monday", self.path("latest"))
    self.offline(OK, "verify", self.path("monday"))
    self.offline(OK, "restore", self.path("latest"), "--data-dir", self.path("new"))
    self.assertEqual(self.daemon("new").start().root(), self.node.root())

  def test_takes_flags_before_and_after_the_action(self):
    path = self.save(self.node)
    told = self.offline(OK, "-o", "json", "--data-dir", self.path("new"), "restore", path).json
    self.assertEqual(told["path"], self.path("new"))
    self.offline(OK, "--", "verify", path)
    self.assertIn('"copy" is not ', self.offline(USAGE, "copy", path).error)
    self.assertIn("--data-dir", self.offline(OK, "restore", "--help").text)
    self.assertNotIn("--data-dir", self.offline(OK, "verify", "--help").text)

  def test_lists_the_oldest_first_and_names_what_cannot_be_used(self):
    paths = [self.path(f"backup/{name}") for name in ("z", "a\x1b[31m")]
    for path in paths:
      os.rename(self.save(self.node), path)
      self.put(self.node, "b", "2")
    folder = self.path("backup")
    os.mkdir(self.path("backup/photos"))
    os.mkdir(self.path("backup/slip-1.partial"))
    pathlib.Path(folder, "slip-2.tar").touch()
    listed = self.offline(OK, "list", folder)
    self.assertRegex(listed.text, r"^DATE +NODE +KEYS +SIZE +NAME\n"
                     r".* UTC +n1 +1 .*iB +z\n.* UTC +n1 +2 .*iB +a\\x1b\[31m\n$")
    self.assertRegex(listed.error, r"^slipctl: .*/slip-1.partial is unfinished.*\n$")
    self.assertEqual(self.offline(OK, "list", folder, "-o", "raw").text.splitlines(), paths)
    os.remove(os.path.join(paths[0], "identity"))
    listed = self.offline(CORRUPT, "list", folder, "-o", "json")
    self.assertIn("/z/identity is missing", listed.error)
    self.assertEqual([each["path"] for each in listed.json["snapshots"]], paths[1:])
    self.assertEqual([each["unfinished"] for each in listed.json["unusable"]], [True, False])
    self.assertIn("is a snapshot itself", self.offline(OK, "list", paths[1]).error)
    self.offline(NOT_FOUND, "list", self.path("nothing"))

  def test_status_and_metric_tell_of_the_last_backup(self):
    def metric() -> float:
      opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
      with opener.open(f"http://{self.node.admin()}/metrics") as page:
        text = page.read().decode()
      return float(text.split("\nslipstream_last_backup_timestamp_seconds ")[1].split()[0])

    self.assertEqual(metric(), 0)
    self.assertRegex(self.expect(OK, self.node, "status").text, r"\nbackup +none ")
    made_ms = self.offline(OK, "verify", self.save(self.node), "-o", "json").json["created_at_ms"]
    self.assertEqual(self.node.status()["backup"], {"problem": "", "last_at_ms": made_ms})
    self.assertAlmostEqual(metric(), made_ms / 1000, delta=1)
    self.assertRegex(self.expect(OK, self.node, "status").text, r"\nbackup +the last .* ago\n")

  def test_saves_at_a_node_that_does_not_name_its_host(self):
    old = self.fake(SaveSnapshot=answer(admin.SaveSnapshotResponse(path="/b/slip-1")))
    self.assertIn(f"it is on the host of the node at {old.endpoint}\n",
                  self.expect(OK, old, "snapshot", "save", "/b").text)


class ClusterTest(SnapshotTestCase):

  def test_a_member_without_its_disk_refuses_and_the_next_is_asked(self):
    empty, full = self.await_votes(self.cluster(2))
    self.put(full, "a", "1", "--level=all")
    empty.stop()
    full.stop()
    shutil.rmtree(empty.directory)
    empty.start()
    refused = self.expect(UNREACHABLE, [empty, full], "snapshot", "save", self.path("backup"))
    self.assertRegex(refused.error, rf"{empty.endpoint}: .*new data directory.*\n.*--allow-behind "
                     r"\(NODE_BEHIND\)\n$")
    self.assertFalse(os.path.exists(self.path("backup")))
    self.assertIn("new data directory", empty.status()["backup"]["problem"])

    forced = self.save(empty, "--allow-behind")
    for arguments in (["verify", forced], ["list", self.path("backup")],
                      ["restore", forced, "--data-dir", self.path("new")]):
      self.assertRegex(self.offline(OK, *arguments).error, "may lack keys.*new data directory")
    self.assertEqual(empty.status()["backup"]["last_at_ms"], 0)

    # A new node that meets nobody, and a member whose peer is merely down.
    empty.stop()
    lonely = self.daemon("lonely", peers=self.fake().endpoint).start()
    full.start()
    for flags in ([], ["--allow-behind"]):
      saved = self.expect(OK, [lonely, full], "snapshot", "save", self.path("backup"), "-o", "json",
                          *flags)
      self.assertEqual((saved.json["endpoint"], saved.json["keys"]), (full.endpoint, 1))
      self.assertIn(f"passed over {lonely.endpoint}", saved.error)

  def test_tells_when_a_member_that_was_missed_undoes_a_restore(self):
    nodes = self.await_votes(self.cluster(2))
    restored, missed = nodes
    pairs = "".join(json.dumps({"key": f"user:{number}", "value": "x"}) + "\n"
                    for number in range(500))
    self.expect(OK, restored, "import", stdin=pairs.encode())
    self.put(restored, "plan", "old", "--level=all")
    snapshot = self.save(restored)
    self.expect(OK, restored, "delete", "--prefix", "user:", "--yes")
    self.put(restored, "plan", "new", "--level=all")
    self.assert_converged(nodes)
    restored.stop()
    shutil.rmtree(restored.directory)
    said = self.offline(OK, "restore", snapshot, "--data-dir", restored.directory)
    self.assertIn("slipctl snapshot revert", " ".join(said.text.split()))
    restored.start()

    wait_until(lambda: "deleted 500 and replaced 1," in restored.log(), what="a line in the log")
    self.assertRegex(" ".join(self.expect(OK, restored, "status").text.split()),
                     "to do:.* deleted 500 and replaced 1 .* slipctl snapshot revert ")
    self.assertIsNone(missed.status()["restore"])
    restored.stop()
    inspected = harness.slipctl("inspect", os.path.join(restored.directory, "restored"), "-o",
                                "json")
    self.assertEqual(inspected.json["header"]["deleted_key_count"], 500)
    self.assertEqual(restored.start().status()["restore"]["replaced_key_count"], 1)


if __name__ == "__main__":
  harness.main()
