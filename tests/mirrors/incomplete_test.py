#!/usr/bin/python3
"""Neither an edge nor its mirrors take for absent what a new disk or a damaged side cannot see."""

import re
import shutil

from tests import harness
from tests.harness import cluster, wait_until_none
from tests.harness.cluster import outcome_of
from tests.harness.disk import SECTOR_BYTES, Disk
from tests.harness.edges import SECONDS_MAX, kv, mirror_of, put_all, values, wait_for_problem
from tests.mirrors.pair import PREFIXES, HubAndEdgeTestCase, ask, noise

GAP = "MIRROR_INCOMPLETE"


def count_on(node, key: bytes, **terms) -> int:
  return node.kv.Increment(kv.IncrementRequest(key=key, by=1, **terms), timeout=SECONDS_MAX).value


class BlankTest(HubAndEdgeTestCase):

  def start_till(self):
    """Returns an edge whose hub has its counter at 1000."""
    edge = self.start_edge()
    edge.put(b"shop/receipt", b"1000")
    self.assert_mirrored(edge, self.hub)
    return edge

  def test_a_new_disk_counts_on_from_the_hub_or_not_at_all(self):
    edge = self.start_till()
    edge.kill()
    self.hub.stop()
    shutil.rmtree(edge.directory)
    for _ in range(2):
      edge.start().put(b"shop/blind", b"1")
      wait_for_problem(edge, b"shop/", "has yet to fetch its upload")
      self.assertEqual([outcome_of(count_on, edge, b"shop/receipt"),
                        outcome_of(edge.get, b"shop/receipt"),
                        outcome_of(values, edge, b"shop/")], [GAP] * 3)
      edge.kill()
    self.hub.start()
    wait_for_problem(edge.start(), b"shop/", "this disk is new")
    self.hub.stop()
    edge.kill()
    self.assertEqual(count_on(edge.start(), b"shop/receipt"), 1001)
    self.assertEqual(outcome_of(edge.get, b"shop/none"), "KEY_NOT_FOUND")

  def test_a_till_that_has_never_had_a_link_is_ready_and_counts_on_from_what_it_has(self):
    self.hub.stop()
    till = self.start("till", f"--hub={self.hub_address}", "--upload=shop/")
    wait_until_none(lambda: ask(till, "/readyz").status != 200)
    self.assertEqual(count_on(till, b"shop/receipt", allow_behind=True), 1)
    till.delete(b"shop/voided")
    till.kill()
    self.assertEqual(count_on(till.start(), b"shop/receipt"), 2)
    self.assertEqual(till.get(b"shop/receipt", level=kv.LEVEL_QUORUM).value, b"2")
    self.assertEqual([outcome_of(till.get, key) for key in (b"shop/voided", b"shop/none")],
                     ["KEY_NOT_FOUND", GAP])
    self.assert_mirrored(till, self.hub.start())
    self.assertEqual(outcome_of(till.get, b"shop/none"), "KEY_NOT_FOUND")

  def test_a_restored_disk_does_not_count_on_from_its_snapshot(self):
    edge = self.start_till()
    self.hub.stop()
    self.assertEqual(count_on(edge, b"shop/receipt"), 1001)
    saved = self.ctl(edge, "snapshot", "fetch", self.path("backup"), "-o", "json").json["path"]
    self.hub.start()
    self.assertEqual(count_on(edge, b"shop/receipt"), 1002)
    self.assert_mirrored(edge, self.hub)
    edge.stop()
    self.hub.stop()
    self.ctl(edge, "snapshot", "restore", saved, "--data-dir", self.path("restored"))
    restored = self.start_edge(name="restored")
    self.assertEqual(outcome_of(count_on, restored, b"shop/receipt"), GAP)
    self.assertEqual(restored.get(b"shop/receipt").value, b"1001")
    self.hub.start()
    cluster.wait_for_outcome("KEY_NOT_FOUND", restored.get, b"shop/none")
    self.assertEqual(outcome_of(count_on, restored, b"shop/receipt"), GAP)
    self.ctl(restored, "mirror", "resume", "--prefer=hub")
    self.assertEqual(count_on(restored, b"shop/receipt"), 1003)

  def test_each_member_of_a_new_edge_is_blank_until_one_has_asked_the_hub(self):
    self.hub.stop()
    peers = [f"127.0.0.1:{port}" for port in harness.free_ports(2)]
    self.start_edge(listen=peers[0], peers=",".join(peers))
    other = self.start("other", *PREFIXES, listen=peers[1], peers=",".join(peers))
    cluster.wait_for_outcome("OK", other.put, b"shop/a", b"1", level=kv.LEVEL_QUORUM)
    self.assertEqual(count_on(other, b"shop/a"), 2)
    self.assertEqual(outcome_of(other.get, b"shop/none"), GAP)
    self.hub.start()
    cluster.wait_for_outcome("KEY_NOT_FOUND", other.get, b"shop/none")


class DamageTest(HubAndEdgeTestCase):

  def damage(self, node, key: bytes, value: bytes):
    harness.damage(node, value)
    cluster.wait_for_outcome("RECORD_DAMAGED", node.get, key)

  def test_a_new_edge_gets_all_keys_but_the_damaged_one_and_agrees_only_when_that_is_put(self):
    sound = {b"config/%d" % number: b"1" for number in range(50)}
    put_all(self.hub, {**sound, b"config/25 damaged": noise(300)})
    self.damage(self.hub, b"config/25 damaged", noise(300))
    edge = self.start_edge()
    wait_until_none(lambda: [key for key in sound if outcome_of(edge.get, key) != "OK"])
    edge.kill()
    wait_for_problem(edge.start(), b"config/", "damaged")
    self.hub.put(b"config/later", b"2")
    self.hub.delete(b"config/0")
    cluster.wait_for_outcome("OK", edge.get, b"config/later")
    cluster.wait_for_outcome(GAP, edge.get, b"config/0")
    self.assertEqual(outcome_of(edge.get, b"config/25 damaged"), GAP)
    self.assertEqual(mirror_of(edge, b"config/").agreed_at_ms, 0)
    self.assertIn(GAP, self.ctl(edge, "root", "--prefix=config/", code=4).error)
    self.hub.put(b"config/25 damaged", b"again")
    self.assert_mirrored(edge, self.hub)
    self.assertEqual(outcome_of(edge.get, b"config/0"), "KEY_NOT_FOUND")

  def test_a_damaged_key_at_the_edge_holds_up_no_other_and_is_not_called_uploaded(self):
    edge = self.start_edge("--value-cache=0")
    self.assert_mirrored(edge, self.hub)
    self.hub.stop()
    sound = {b"shop/%d" % number: b"1" for number in range(50)}
    put_all(edge, {**sound, b"shop/25 damaged": noise(300)})
    self.damage(edge, b"shop/25 damaged", noise(300))
    edge.stop()  # So that a comparison has to find the keys.
    self.hub.start()
    edge.start()
    wait_until_none(lambda: values(self.hub, b"shop/") != sound)
    self.assertIn("damaged", self.ctl(edge, "root", "--prefix=shop/", code=5).text)
    edge.delete(b"shop/25 damaged")
    self.assert_mirrored(edge, self.hub)


class UnreadTest(HubAndEdgeTestCase):
  UNSENT = noise(3 * SECTOR_BYTES)

  def setUp(self):
    """The edge starts while it cannot read a write that its hub has not had."""
    super().setUp()
    self.edge, self.disk = self.start_edge(), Disk(self.path("disk"))
    self.edge.put(b"shop/1", b"sent")
    self.assert_mirrored(self.edge, self.hub)
    self.hub.stop()
    self.edge.put(b"shop/1", self.UNSENT)
    self.edge.put(b"shop/2", b"later")
    self.edge.kill()
    self.disk.spoil(self.edge.directory, self.UNSENT)
    self.edge.program = self.disk.program
    self.hub.start()
    wait_for_problem(self.edge.start(), b"shop/", "the upload waits")

  def test_the_upload_goes_on_by_itself_when_the_disk_works_again(self):
    self.disk.mend()
    wait_until_none(
        lambda: values(self.hub, b"shop/") != {b"shop/1": self.UNSENT, b"shop/2": b"later"})

  def test_an_upload_whose_loss_was_accepted_stops_until_it_is_resumed(self):
    loss = re.search(r"`slipctl\s+accept-loss\s+(\w+)`", self.edge.slipctl("status").text)[1]
    self.ctl(self.edge, "accept-loss", loss)
    wait_for_problem(self.edge, b"shop/", "has lost data")
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/1": b"sent"})
    self.ctl(self.edge, "mirror", "resume", "--yes")
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/1": b"sent", b"shop/2": b"later"})


if __name__ == "__main__":
  harness.main()
