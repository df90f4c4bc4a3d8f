#!/usr/bin/python3
"""Certificates are renewed, revoked and end while a cluster serves."""

import pathlib
import queue
import shutil
import time

import grpc

from tests import harness
from tests.harness import wait_until
from tests.security import certified_cluster
from tests.security.certified_cluster import (SECONDS_MAX, ask_admin, end_of, kv_pb2, kv_pb2_grpc,
                                              metric, shown_at)


class LifetimeTest(certified_cluster.CertifiedTestCase):

  def test_a_renewed_certificate_is_shown_to_clients_and_to_peers(self):
    nodes = self.start_three()
    old_serials = [self.cert("show", node.name, "-o", "json").json["serial"] for node in nodes]
    with self.steady_writes(nodes):
      for node in nodes:
        self.make_node(node.name, "--valid-for", "700d")
      self.install(nodes)
      for node in nodes:
        new = pathlib.Path(node.name, "tls.crt").read_text("ascii")
        for port in (node.endpoint, node.admin()):
          wait_until(lambda: shown_at(port) == new, what=f"{port} shows the new certificate")
        self.assertEqual(metric(node, "certificate_expiry_timestamp_seconds"), end_of(new))
        status = self.ctl(node, "status", "-o", "json").json
        self.assertEqual(status["certificate_expires_at_ms"], 1000 * end_of(new))
      # A connection between two nodes that still went by an old certificate would be of no use now.
      for serial in old_serials:
        self.revoke(serial, nodes)
      self.await_all(nodes)

  def test_renew_keeps_name_role_and_hosts_and_lets_nobody_in_again(self):
    self.cert("init", "--ca-dir", "ca")
    self.make_node("n1", host="n1.example,*.db.example,fd00::1")
    self.make_client("app")
    before = [self.cert("show", name, "-o", "json").json for name in ("n1", "app")]
    after = self.cert("renew", "n1", "app", "--ca-dir", "ca", "-o", "json").json["directories"]
    for old, new in zip(before, after, strict=True):
      self.assertNotEqual(new["serial"], old["serial"])
      for field in ("cluster", "name", "role", "hosts"):
        self.assertEqual(new[field], old[field])
    self.cert("revoke", "app", "--ca-dir", "ca")
    self.cert("init", "--ca-dir", "other")
    self.make_client("eve", authority="other")
    for name, why in (("app", "was revoked"), ("eve", "which is not in ca")):
      refused = harness.slipctl("cert", "renew", "n1", name, "--ca-dir", "ca")
      self.assertEqual(refused.code, 1)
      self.assertIn(why, refused.error)
    self.assertEqual(self.cert("show", "n1", "-o", "json").json["serial"], after[0]["serial"])

  def assert_cut_off(self, outcast: harness.Daemon, kv, others: list, why: str):
    """`kv` is a client of `outcast`, on a connection that stands."""
    for node in others:
      wait_until(lambda: why in self.status(node), what=f"{node.name} says why it leaves it out")
    kv.Put(kv_pb2.PutRequest(key=b"from-outside", value=b"1"), SECONDS_MAX)
    # Each of these writes is pushed to all peers, and rounds of gossip go by meanwhile.
    for node in others * 5:
      self.assertEqual(self.ctl(node, "put", "secret", "1", "--level=quorum").code, 0)
    self.assertEqual(self.ctl(others[0], "get", "from-outside", "--level=quorum").code,
                     harness.NOT_FOUND)
    with self.assertRaises(grpc.RpcError) as missing:
      kv.Get(kv_pb2.GetRequest(key=b"secret"), SECONDS_MAX)
    self.assertEqual(missing.exception.code(), grpc.StatusCode.NOT_FOUND)

  def assert_comes_back(self, outcast: harness.Daemon, nodes: list):
    self.make_node(outcast.name)
    self.install([outcast])
    self.await_all(nodes)
    self.assertEqual(ask_admin(outcast, "/readyz").status, 200)
    wait_until(lambda: self.ctl(outcast, "get", "secret").code == 0, what="it catches up")

  def assert_not_ready(self, node: harness.Daemon, why: str):
    ready = ask_admin(node, "/readyz")
    self.assertEqual(ready.status, 503)
    self.assertIn(why, ready.body.decode())
    self.assertEqual(metric(node, "certificate_valid"), 0)

  def test_a_revoked_member_neither_gets_nor_gives_data(self):
    *others, outcast = nodes = self.start_three()
    kv = kv_pb2_grpc.KvServiceStub(self.enterContext(self.channel(outcast)))
    with self.steady_writes(others):
      self.revoke("n3", others)
      self.assert_cut_off(outcast, kv, others, "was revoked")
      self.revoke("n3", [outcast])
      self.assert_not_ready(outcast, "was revoked")
      self.assertIn("This node is locked out", self.status(outcast))
      self.assert_comes_back(outcast, nodes)

  def test_a_member_whose_certificate_ends_neither_gets_nor_gives_data(self):
    *others, outcast = nodes = self.start_three()
    # On a busy machine the first certificates may end before all have connected.
    for seconds in (4, 8, 16, 32):
      outcast.discard()
      self.make_node("n3", "--valid-for", f"{seconds}s")
      self.copy_to_host("n3")
      end = end_of(pathlib.Path("n3/tls.crt").read_text("ascii"))
      kv = kv_pb2_grpc.KvServiceStub(self.enterContext(self.channel(outcast)))
      try:
        outcast.start()
        harness.wait_until(
            lambda: all(self.ctl(node, "put", "all", "1", "--level=all").code == 0
                        for node in others), end - time.time(), "all are connected")
        kv.Get(kv_pb2.GetRequest(key=b"all"), SECONDS_MAX)
        break
      except (harness.StartError, AssertionError, grpc.RpcError):
        self.assertGreaterEqual(time.time(), end)
    self.assert_cut_off(outcast, kv, others, "expired on")
    self.assert_not_ready(outcast, "expired on")
    self.assert_comes_back(outcast, nodes)

  def test_the_idle_streams_of_a_revoked_client_end(self):
    nodes = self.start_three()
    kv = kv_pb2_grpc.KvServiceStub(self.enterContext(self.channel(nodes[0])))
    requests = queue.Queue()
    self.addCleanup(requests.put, None)
    get = {"kind": "OPERATION_KIND_GET", "key": b"all"}
    requests.put(kv_pb2.PipelineRequest(operations=[get]))
    streams = (kv.Pipeline(iter(requests.get, None), SECONDS_MAX),
               kv.Watch(kv_pb2.WatchRequest(key=b"quiet"), SECONDS_MAX))
    for stream in streams:
      next(stream)
    self.revoke("app", nodes)
    for stream in streams:
      with self.assertRaises(grpc.RpcError) as ended:
        list(stream)
      self.assertEqual(ended.exception.code(), grpc.StatusCode.UNAUTHENTICATED)
      self.assertIn("was revoked", ended.exception.details())

  def assert_told_and_ready(self, node: harness.Daemon, fault: str):
    wait_until(lambda: fault in self.status(node), what="status names the fault")
    ready = ask_admin(node, "/readyz?verbose")
    self.assertEqual(ready.status, 200)
    self.assertIn(fault, ready.body.decode())
    self.assertEqual(metric(node, "certificate_files_wrong"), 1)

  def test_refused_files_are_told_and_take_no_node_out_of_service(self):
    nodes = self.start_three()
    shown = [shown_at(node.endpoint) for node in nodes]
    with self.steady_writes(nodes):
      for node in nodes:
        self.make_node(node.name, "--valid-for", "700d")
        shutil.copy("app/tls.key", node.name)
        self.copy_to_host(node.name)
      for node, pem in zip(nodes, shown):
        self.assert_told_and_ready(node, "tls.key: the key is not that of the certificate")
        self.assertEqual(shown_at(node.endpoint), pem)
        self.assertEqual(metric(node, "certificate_expiry_timestamp_seconds"), end_of(pem))
      self.make_node("n1")
      self.install(nodes[:1])
      self.assertEqual(metric(nodes[0], "certificate_files_wrong"), 0)

  def test_a_stale_copy_lets_no_revoked_client_in_again(self):
    node = self.start_three()[0]
    self.make_client("gone")
    self.revoke("gone", [node])
    pathlib.Path("n1/revoked.crl").unlink()
    self.copy_to_host("n1")
    self.assert_told_and_ready(node, "would undo revocations")
    self.assertIn("refused the certificate", self.ctl(node, "get", "all", client="gone").error)


if __name__ == "__main__":
  harness.main()
