#!/usr/bin/python3
"""A hub of three keeps the certificates of an edge up to date, while that one writes."""

import shutil
import time

from tests import harness
from tests.harness import cluster, edges, wait_until_none
from tests.harness.edges import values, wait_for_problem
from tests.mirrors.writer import Writer

PREFIXES = ("--download=config/", "--upload=shop/")
NAMES = ("n1", "n2", "n3")
YEAR = 365 * 24 * 3600


class CertificatesTest(edges.MirrorTestCase):

  def setUp(self):
    super().setUp()
    self.ca_flag = f"--ca-dir={self.path('ca')}"
    self.cert("init")
    self.cert("client", "admin", "--role=admin", f"--out={self.path('admin')}")
    self.cert("client", "shop", *PREFIXES, f"--out={self.path('shop')}")
    shutil.copytree(self.path("shop"), self.path("on the edge"))
    self.endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(len(NAMES))]
    self.hub = [self.start_member(*each) for each in zip(NAMES, self.endpoints)]
    cluster.wait_for_votes(self.hub)
    self.ctl(self.hub[0], "mirror", "add", *PREFIXES)
    self.edge = self.start_edge("shop", "on the edge", *PREFIXES)
    self.writer = Writer([self.edge], b"shop/")
    self.addCleanup(self.writer.end)
    wait_until_none(lambda: not self.listed().get("shop", {}).get("certificate_expires_at_ms"))

  def cert(self, *arguments: str):
    done = harness.slipctl("cert", *arguments, self.ca_flag)
    self.assertEqual(done.code, 0, done)

  def start_member(self, name: str, endpoint: str) -> cluster.SecureNode:
    self.cert("node", name, "--host=127.0.0.1", f"--out={self.path(name)}")
    node = cluster.SecureNode(
        self.path(f"{name}.data"), self.path("admin"), name=name, listen=endpoint,
        peers=",".join(self.endpoints), flags=(*cluster.FLAGS, f"--tls-dir={self.path(name)}"))
    self.addCleanup(node.discard)
    return node.start()

  def start_edge(self, name: str, directory: str, *prefixes: str,
                 heartbeat: str = "1s") -> cluster.Node:
    node = cluster.Node(self.path(f"{name}.data"), name=name, flags=(
        *cluster.FLAGS, f"--hub={','.join(self.endpoints)}", f"--hub-heartbeat={heartbeat}",
        f"--hub-tls-dir={self.path(directory)}", *prefixes))
    self.addCleanup(node.discard)
    return node.start()

  def listed(self) -> dict:
    listed = self.ctl(self.hub[0], "mirror", "list", "-o", "json").json["edges"]
    return {edge["name"]: edge for edge in listed}

  def publish(self, *arguments: str, code: int = 0) -> harness.Result:
    return self.ctl(self.hub[0], "cert", "renew", "--publish", *arguments, self.ca_flag, code=code)

  def step(self, name: str) -> harness.Result:
    """Takes a step in the replacement of the authority, without the edge's directory."""
    return self.hub[0].slipctl("cert", f"{name}-authority", self.ca_flag,
                               *(self.path(each) for each in (*NAMES, "admin")))

  def insist(self, name: str):
    wait_until_none(lambda: (done := self.step(name)).code and done.error)

  def test_a_new_authority_reaches_the_edge_and_outlasts_its_disk(self):
    self.insist("add")
    wait_until_none(lambda: "the new authority yet" not in self.step("switch").error)
    self.publish()
    self.insist("switch")
    wait_until_none(lambda: "of the new authority yet" not in self.step("drop").error)
    self.publish()
    self.insist("drop")
    self.writer.end()
    for node in (*self.hub, self.edge):  # Their connections are of the old authority.
      node.stop()
    cluster.wait_for_votes([node.start() for node in self.hub])
    self.edge.start().put(b"shop/last")
    self.assert_mirrored(self.edge, self.hub[0])
    self.assertLessEqual(self.writer.kept, values(self.hub[0], b"shop/").keys())
    self.edge.kill()
    shutil.rmtree(self.edge.directory)
    wait_for_problem(self.edge.start(), b"shop/", "this disk is new")

  def test_a_renewal_reaches_the_key_in_use_beside_a_newer_one_that_was_never_copied(self):
    end_ms = self.listed()["shop"]["certificate_expires_at_ms"]
    self.cert("renew", self.path("shop"))
    self.publish(f"--valid-for={3 * YEAR}s")
    wait_until_none(lambda: self.listed()["shop"]["certificate_expires_at_ms"] == end_ms)
    end = time.strftime("%Y-%m-%d", time.gmtime(
        self.listed()["shop"]["certificate_expires_at_ms"] / 1000))
    wait_until_none(
        lambda: end not in harness.slipctl("cert", "show", self.path("on the edge")).text)

  def await_next_second(self):
    """Of certificates that begin in the same second, each counts as the newest."""
    second = int(time.time())
    wait_until_none(lambda: int(time.time()) == second)

  def test_a_renewal_leaves_out_a_replaced_key_once_the_edge_has_given_it_up(self):
    self.await_next_second()
    self.cert("client", "shop", *PREFIXES, f"--out={self.path('shop')}", "--replace")
    self.await_next_second()
    self.assertEqual(len(self.publish("-o", "json").json["published"]), 2)
    self.writer.end()
    self.edge.stop()
    self.start_edge("shop", "shop", *PREFIXES)
    wait_until_none(lambda: len(self.publish("-o", "json").json["published"]) != 1)

  def test_a_renewal_names_the_edge_whose_grants_are_outdated(self):
    self.await_next_second()
    self.cert("client", "shop", "--upload=shop/", f"--out={self.path('shop')}", "--replace")
    self.assertRegex(self.publish(code=1).error, "(?s)NOT renewed at .*shop.*--replace")

  def test_a_renewal_names_the_edge_that_is_locked_out(self):
    self.cert("client", "kiosk", *PREFIXES[:1], f"--out={self.path('kiosk')}", "--valid-for=10s")
    kiosk = self.start_edge("kiosk", "kiosk", *PREFIXES[:1])
    wait_until_none(lambda: "kiosk" not in self.listed())
    kiosk.stop()
    end_ms = self.listed()["kiosk"]["certificate_expires_at_ms"]
    wait_until_none(lambda: time.time() * 1000 <= end_ms)
    self.assertRegex(self.publish(code=1).error, "(?s)NOT renewed at kiosk,")

  def test_a_renewal_names_a_locked_out_edge_that_still_counts_as_connected(self):
    self.cert("client", "kiosk", *PREFIXES[:1], f"--out={self.path('kiosk')}", "--valid-for=10s")
    self.start_edge("kiosk", "kiosk", *PREFIXES[:1], heartbeat="1h")
    wait_until_none(lambda: not self.listed().get("kiosk", {}).get("certificate_expires_at_ms"))
    end_ms = self.listed()["kiosk"]["certificate_expires_at_ms"]
    self.publish()  # The edge checks in too seldom to take that in time.
    wait_until_none(lambda: time.time() * 1000 <= end_ms)
    self.assertRegex(self.publish(code=1).error, "(?s)NOT renewed at kiosk,")

  def test_a_renewal_names_the_edge_that_has_missed_a_new_authority(self):
    self.writer.end()
    self.edge.stop()
    for step in ("add", "switch"):
      self.insist(step)
      self.publish()
    self.insist("drop")
    self.assertRegex(self.publish(code=1).error, "(?s)NOT renewed at shop,")

  def test_a_certificate_reports_only_on_the_prefixes_of_its_grants(self):
    self.ctl(self.hub[0], "mirror", "add", "--download=public/")
    self.cert("client", "kiosk", "--download=public/", f"--out={self.path('kiosk')}")
    self.start_edge("kiosk", "kiosk", "--download=public/", *PREFIXES)
    wait_until_none(lambda: "kiosk" not in self.listed())
    self.assertEqual([each["prefix"] for each in self.listed()["kiosk"]["mirrors"]], ["public/"])
    self.hub[0].put(b"config/a")
    gate = self.ctl(self.hub[0], "wait", "--mirrored", "--prefix=config/", "-o", "json")
    self.assertEqual((gate.json["confirmed"], gate.json["ungranted"]), (["shop"], ["kiosk"]))

  def test_a_rollout_fails_if_it_reaches_only_an_edge_without_the_grant(self):
    self.ctl(self.hub[0], "mirror", "add", "--download=public/", "--download=news/")
    self.cert("client", "kiosk", "--download=public/", f"--out={self.path('kiosk')}")
    self.start_edge("kiosk", "kiosk", "--download=public/", "--download=news/")
    wait_until_none(lambda: "kiosk" not in self.listed())
    gate = self.ctl(self.hub[0], "wait", "--mirrored", "--prefix=news/", code=1)
    self.assertRegex(gate.error, "(?s)grant is missing.*kiosk")

  def test_an_edge_cannot_lift_its_own_limit(self):
    done = harness.slipctl("put", "mirror:shop/,bytes-max", "0", f"--tls-dir={self.path('shop')}",
                           endpoint=self.endpoints[0])
    self.assertNotEqual(done.code, 0)
    self.assertEqual(values(self.hub[0], b"mirror:shop/,"), {})


if __name__ == "__main__":
  harness.main()
