#!/usr/bin/python3
"""Edges behind NAT and a hub of three with certificates, while both sides write."""

import os
import shutil
import time
import unittest

from tests import harness
from tests.harness import cluster, edges, network, wait_until_none
from tests.harness.edges import kv, values, wait_for_problem
from tests.harness.secure_network import SecureNetwork
from tests.mirrors.writer import Writer

HUB_HOSTS, EDGE_HOSTS = range(1, 7), range(7, 11)


def setUpModule():
  global net
  net = SecureNetwork(EDGE_HOSTS[-1])
  unittest.addModuleCleanup(net.close)
  net.drop_calls((hub - 1, edge - 1) for hub in HUB_HOSTS for edge in EDGE_HOSTS)


class FleetTest(edges.MirrorTestCase):

  def setUp(self):
    super().setUp()
    self.addCleanup(net.heal_packets)
    self.hub = [net.start(self, number, "--expired-grace=1s", peers=(1, 2, 3))
                for number in (1, 2, 3)]
    cluster.wait_for_votes(self.hub)

  def certify(self, shop: str, *flags: str):
    self.ctl(self.hub[0], "cert", "client", shop, *flags, f"--ca-dir={net.folder}/ca",
             f"--out={self.path(shop)}", "--replace")

  def edge(self, shop: str, host_number: int, *flags: str) -> cluster.Node:
    """Sets a shop up, and returns its node, which is not started."""
    prefixes = ("--download=config/", f"--upload={shop}/")
    self.ctl(self.hub[0], "mirror", "add", *prefixes)
    self.certify(shop, *prefixes)
    host = net.hosts[host_number - 1]
    hub = ",".join(net.hosts[number - 1].endpoint for number in HUB_HOSTS)
    node = cluster.Node(self.path(f"host{host_number}"), listen=host.endpoint,
                        flags=(f"--hub={hub}", f"--hub-tls-dir={self.path(shop)}", *prefixes,
                               *(flags or ["--insecure-allow-remote"])))
    node.program = (*host.prefix, *node.program)
    self.addCleanup(node.discard)
    return node

  def write(self, nodes: list, prefix: bytes) -> Writer:
    writer = Writer(nodes, prefix)
    self.addCleanup(writer.end)
    writer.wait_for_progress()
    return writer

  def exchange_member(self, index: int):
    new = net.start(self, index + 4, "--expired-grace=1s")
    self.ctl(self.hub[index - 1], "member", "replace", self.hub[index].name, new.endpoint, "--yes")
    self.hub[index].kill()
    self.hub[index] = new

  def listed_edges(self) -> list:
    return self.ctl(self.hub[0], "mirror", "list", "-o", "json").json["edges"]

  def fleet(self) -> dict:
    return {edge["name"]: edge["connected"] and edge["agrees"] for edge in self.listed_edges()}

  def wait_for_fleet(self, *shops: str):
    """Waits until the hub lists just these, and all of them agree."""

    def problem():
      listed = self.listed_edges()
      states = {edge["name"]: edge["state"] for edge in listed}
      return states != dict.fromkeys(shops, "agrees") and [listed]

    wait_until_none(problem, 2 * harness.CONVERGE_SECONDS_MAX)

  def test_no_write_is_lost_while_edges_have_accidents_and_all_members_are_exchanged(self):
    cut, cloned, wiped = (self.edge(shop, host).start()
                          for shop, host in zip(("cut", "cloned", "wiped"), EDGE_HOSTS))
    clone = self.edge("cloned", EDGE_HOSTS[3])
    writers = [self.write(self.hub, b"config/"), self.write([cut], b"cut/"),
               self.write([cloned], b"cloned/"), self.write([wiped], b"wiped/before/")]
    self.wait_for_fleet("cut", "cloned", "wiped")

    net.cut_off(EDGE_HOSTS[0])
    cloned.kill()
    shutil.copytree(cloned.directory, clone.directory)
    cloned.start().put(b"cloned/after")
    self.exchange_member(0)
    cluster.wait_for_outcome("OK", self.hub[0].get, b"cloned/after")
    wait_for_problem(clone.start(), b"cloned/", "clone")
    clone.kill()

    wiped.kill()
    writers.pop().end()
    uploaded = {key for key in values(self.hub[1], b"wiped/") if int(key.split(b"/")[-1]) % 3}
    shutil.rmtree(wiped.directory)
    writers.append(self.write([wiped.start()], b"wiped/after/"))
    self.exchange_member(1)
    wait_for_problem(wiped, b"wiped/", "this disk is new")
    wait_until_none(lambda: "--edge wiped" not in " ".join(
        self.ctl(self.hub[2], "status").text.split()))
    self.ctl(self.hub[2], "mirror", "resume", "--edge=wiped")

    wait_for_problem(cut, b"cut/", "answer")
    cut.kill()
    cut.start()
    self.exchange_member(2)
    self.assertFalse(self.fleet()["cut"])
    net.heal_packets()
    for writer in writers:
      writer.wait_for_progress()
      writer.end()

    for edge, own in ((cut, b"cut"), (cloned, b"cloned"), (wiped, b"wiped")):
      self.assert_mirrored(edge, self.hub[0])
      self.assertEqual({key.split(b"/")[0].removeprefix(b"mirrored:") for key in values(edge, b"")},
                       {b"config", own})
    cluster.wait_for_agreement(self.hub[0])
    held = values(self.hub[0], b"").keys()
    self.assertTrue(uploaded and uploaded <= held)
    for writer in writers:
      self.assertEqual((writer.kept - held, writer.deleted & held), (set(), set()))
    wait_until_none(lambda: not all(self.fleet().values()))

  def test_the_hub_collects_while_an_edge_is_off_and_that_brings_no_key_back(self):
    edges.put_all(self.hub[0], {b"config/%d" % number: b"" for number in range(100)})
    edge = self.edge("shop", EDGE_HOSTS[0]).start()
    self.assert_mirrored(edge, self.hub[0])
    edge.stop()
    self.ctl(self.hub[0], "delete", "--prefix=config/", "--yes", "--level=all")
    wait_until_none(lambda: [node.name for node in self.hub if node.report().tombstone_count])
    self.assert_mirrored(edge.start(), self.hub[0])
    self.assertEqual(values(edge, b"config/"), {})

  def gate(self, node, prefix: str) -> list:
    gate = self.ctl(node, "wait", "--mirrored", f"--prefix={prefix}", "-o", "json")
    return gate.json["confirmed"]

  def test_the_hub_keeps_and_limits_a_busy_upload_and_its_gate_needs_a_new_word_of_the_edge(self):
    edge = self.edge("shop", EDGE_HOSTS[0], "--insecure-allow-remote", "--hub-heartbeat=2s")
    self.ctl(self.hub[0], "mirror", "add", "--upload=shop/", "--keep", "--bytes-max=1KiB")
    writer = self.write([edge.start()], b"shop/")
    edge.put(b"shop/expired", b"1", ttl={"nanos": 1_000_000})
    wait_for_problem(edge, b"shop/", "--bytes-max")
    held = values(self.hub[0], b"shop/")
    self.assertLessEqual(sum(len(key + value) for key, value in held.items()), 1024)
    self.ctl(self.hub[1], "mirror", "add", "--upload=shop/", "--bytes-max=0")
    self.wait_for_fleet("shop")
    edge.delete(b"shop/expired")
    for node in self.hub:
      writer.wait_for_progress()
      owed = {b"shop/expired", *held, *writer.kept.copy()}
      self.assertEqual(self.gate(node, "shop/"), ["shop"])
      node.kv.Digests(kv.DigestsRequest(level=kv.LEVEL_QUORUM), timeout=cluster.SECONDS_MAX)
      self.assertLessEqual(owed, values(node, b"shop/").keys())

  def test_the_rollout_gate_waits_for_an_edge_whose_hub_node_has_vanished(self):
    # Only the first node answers, so the edge settles there.
    net.drop_packets(network.both_ways([EDGE_HOSTS[0] - 1], [1, 2]))
    edge = self.edge("shop", EDGE_HOSTS[0]).start()
    self.write(self.hub[1:], b"config/")
    self.wait_for_fleet("shop")
    # A node that is younger waits for all edges anyway.
    wait_until_none(lambda: self.hub[1].report().uptime_ms < 15_000)
    net.heal_packets()
    net.cut_off(1)
    self.hub[1].put(b"config/rollout", b"1", level=kv.LEVEL_QUORUM)
    self.assertEqual(self.gate(self.hub[1], "config/"), ["shop"])
    self.assertEqual(edge.get(b"config/rollout").value, b"1")

  def test_a_missing_grant_is_named_and_a_new_certificate_needs_no_restart(self):
    edge = self.edge("shop", EDGE_HOSTS[0])
    self.certify("shop", "--download=config/")
    edge.start().put(b"shop/a")
    wait_for_problem(edge, b"shop/", "needs a grant")
    self.certify("shop", "--download=config/", "--upload=shop/")
    self.assert_mirrored(edge, self.hub[0])

  def publish(self, *arguments: str, code: int = 0):
    self.ctl(self.hub[0], "cert", "renew", "--publish", *arguments, f"--ca-dir={net.folder}/ca",
             code=code)

  def certificate_end_of(self, shop: str) -> float:
    return max([0] + [edge["certificate_expires_at_ms"] / 1000
                      for edge in self.listed_edges() if edge["name"] == shop])

  def test_an_edge_outlives_three_certificates_and_a_revoked_one_gets_none(self):
    seconds = 15
    edge = self.edge("brief", EDGE_HOSTS[0], "--insecure-allow-remote", "--hub-heartbeat=1s")
    self.ctl(self.hub[0], "cert", "revoke", "brief", f"--ca-dir={net.folder}/ca")
    self.publish("brief", code=3)
    self.certify("brief", "--download=config/", "--upload=brief/", f"--valid-for={seconds}s")
    writer = self.write([edge.start()], b"brief/")
    ends = [harness.wait_until(lambda: self.certificate_end_of("brief"), seconds, "a check-in")]
    self.assertRegex(self.ctl(self.hub[0], "status").text, r"cert\s+renew\s+--publish")
    while len(ends) < 3 or time.time() < ends[2]:
      self.publish("brief", f"--valid-for={seconds}s")
      if (end := self.certificate_end_of("brief")) > ends[-1]:
        ends.append(end)
      writer.wait_for_progress()
    self.publish("brief")
    wait_until_none(lambda: self.certificate_end_of("brief") < time.time() + 24 * 3600)
    writer.end()
    edge.kill()
    self.assert_mirrored(edge.start(), self.hub[0])
    self.assertLessEqual(writer.kept, values(self.hub[0], b"brief/").keys())
    edge.kill()
    shutil.rmtree(edge.directory)
    wait_for_problem(edge.start(), b"brief/", "this disk is new")
    self.assertLessEqual(writer.kept, values(edge, b"brief/").keys())
    # The new disk gets its copy at a check-in, which runs apart from the mirrors.
    wait_until_none(lambda: not os.path.exists(f"{edge.directory}/hub.crt"))
    edge.kill()
    os.truncate(self.path("brief/hub.crt"), 100)
    wait_for_problem(edge.start(), b"brief/", "this disk is new")

  def test_an_edge_with_the_certificate_of_a_hub_node_does_not_start(self):
    with self.assertRaisesRegex(harness.StartError, "a node of the hub"):
      self.edge("shop", EDGE_HOSTS[0], f"--tls-dir={net.folder}/n{EDGE_HOSTS[0]}").start()


if __name__ == "__main__":
  network.become_router()
  harness.main()
