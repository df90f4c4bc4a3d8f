#!/usr/bin/python3
"""The admin port of a node with certificates, and those who want in."""

import contextlib
import http.client
import json
import shutil
import socket
import ssl

from tests import harness
from tests.harness import ask, slipctl, wait_until

KEY = "/v1/kv/key"


class HttpsTest(harness.TestCase):

  def setUp(self):
    super().setUp()
    self.cert("init")
    self.cert("node", "n1", "--host", "n1.example", "--out", self.path("tls"))
    self.node = self.daemon(
        flags=(f"--tls-dir={self.path('tls')}", "--admin-listen=127.0.0.1:0")).start()

  def cert(self, *arguments, authority="ca"):
    done = slipctl("cert", *arguments, "--ca-dir", self.path(authority))
    self.assertEqual(done.code, 0, done)

  def connect(self, role="", authority="ca", version=ssl.TLSVersion.TLSv1_3):
    """Returns a connection that is not made anew when it ends. A client is named as its role."""
    context = ssl.create_default_context(cafile=self.path("ca/ca.crt"))
    context.maximum_version = version
    if role:
      self.cert("client", role, "--role", role, "--out", self.path(role), authority=authority)
      context.load_cert_chain(self.path(f"{role}/tls.crt"), self.path(f"{role}/tls.key"))
    connection = http.client.HTTPSConnection(self.node.admin(), context=context, timeout=60)
    self.addCleanup(connection.close)
    connection.connect()
    connection.auto_open = False
    return connection

  def test_roles_hold_over_http(self):
    snapshot = json.dumps({"directory": self.directory})
    claims = {"Content-Type": "application/json",
              "slipstream-on-behalf": "slipstream://slipstream/admin/admin"}
    for role, statuses in (("admin", [200, 200, 200, 200]), ("writer", [200, 200, 403, 200]),
                           ("reader", [403, 200, 403, 200]), ("", [401, 401, 401, 200])):
      connection = self.connect(role)
      requests = (("PUT", KEY, b"v" * 100_000), ("GET", KEY, None),
                  ("POST", "/slipstream.v1.AdminService/SaveSnapshot", snapshot),
                  ("GET", "/metrics", None))
      self.assertEqual([ask(connection, *request, claims).status for request in requests],
                       statuses, role)

  def test_another_authority_is_not_trusted(self):
    self.cert("init", authority="other")
    refused = ask(self.connect("admin", authority="other"), "GET", KEY)
    self.assertEqual(refused.status, 401)
    self.assertIn(b"another authority", refused.body)
    wait_until(lambda: "it came as admin admin" in self.node.log(), 20, "the log says who it was")

  def test_a_revoked_certificate_is_of_no_use_on_an_open_connection(self):
    connection = self.connect("writer")
    self.assertEqual(ask(connection, "PUT", KEY, b"v").status, 200)
    self.cert("revoke", "writer")
    shutil.copy(self.path("ca/revoked.crl"), self.path("tls"))
    wait_until(lambda: ask(connection, "GET", KEY).status == 401, 20, "the client is refused")
    self.assertIn(b"was revoked", ask(connection, "GET", KEY).body)

  def test_a_new_certificate_needs_no_restart(self):
    first = self.connect()
    self.cert("node", "n1", "--host", "n1.example", "--out", self.path("tls"), "--replace")
    wait_until(lambda: "certificates_taken_up" in self.node.log(), 20, "the node has it")
    self.assertNotEqual(self.connect().sock.getpeercert(), first.sock.getpeercert())
    self.assertEqual(ask(first, "GET", "/livez").status, 200)

  def test_only_tls_1_3_is_spoken(self):
    with self.assertRaises(ssl.SSLError):
      self.connect(version=ssl.TLSVersion.TLSv1_2)
    with contextlib.closing(http.client.HTTPConnection(self.node.admin(), timeout=60)) as plain:
      refused = ask(plain, "GET", "/livez")
    self.assertEqual(refused.status, 400)
    self.assertIn(b"https://", refused.body)
    self.assertEqual(ask(self.connect(), "GET", "/livez").status, 200)

  def test_a_web_page_cannot_use_the_certificate_of_a_browser(self):
    connection = self.connect("writer")
    for headers in ({"Origin": "https://other.example"}, {"Host": "other.example"}):
      for method in ("GET", "PUT", "OPTIONS"):
        self.assertEqual(ask(connection, method, KEY, None, headers).status, 403)
    self.assertEqual(ask(connection, "GET", KEY, None, {"Host": "n1.example"}).status, 404)

  def test_unauthenticated_clients_crowd_out_neither_users_nor_probes(self):
    client = self.connect("reader")
    self.assertEqual(ask(client, "GET", KEY).status, 404)
    address = self.node.admin().split(":")
    crowd = [self.enterContext(socket.create_connection(address, timeout=30)) for _ in range(400)]
    self.assertEqual(ask(self.connect(), "GET", "/livez").status, 200)
    self.assertEqual(crowd[0].recv(1), b"")
    self.assertEqual(ask(client, "GET", KEY).status, 404)
    self.assertEqual(self.node.stop(), 0)


if __name__ == "__main__":
  harness.main()
