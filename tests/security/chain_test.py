#!/usr/bin/python3
"""Certificates of a company's own authorities, made with openssl, and the ways to write a host."""

import os
import pathlib
import socket
import subprocess

from tests import harness
from tests.harness import wait_until
from tests.security import certified_cluster
from tests.security.certified_cluster import end_of, metric

AUTHORITY = "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign,cRLSign\n"


def read(*paths: str) -> str:
  return "".join(pathlib.Path(path).read_text("ascii") for path in paths)


def write(path: str, text: str):
  pathlib.Path(path).write_text(text, "ascii")


def openssl(command: str):
  subprocess.run(["openssl", *command.split()], check=True, capture_output=True)


def sign(name: str, issuer: str, extensions: str, days: int = 365):
  """Makes NAME.crt, and NAME.key if it is not there."""
  if not os.path.exists(f"{name}.key"):
    openssl(f"genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out {name}.key")
  write("extensions", extensions)
  openssl(f"req -new -key {name}.key -subj /CN={name} -out request")
  signer = f"-key {name}.key" if issuer == name else f"-CA {issuer}.crt -CAkey {issuer}.key"
  openssl(f"x509 -req -in request {signer} -days {days} -extfile extensions -out {name}.crt")


def make_directory(name: str, issuer: str, role: str = "peer", uses: str = "serverAuth,clientAuth"):
  sign(name, issuer, f"subjectAltName=URI:slipstream://shop/{role}/{name},IP:127.0.0.1\n"
       f"extendedKeyUsage={uses}\n")
  os.makedirs(name, exist_ok=True)
  write(f"{name}/ca.crt", read("root.crt"))
  write(f"{name}/tls.key", read(f"{name}.key"))
  write(f"{name}/tls.crt", read(f"{name}.crt", f"{issuer}.crt"))


def list_revoking(name: str, issuer: str) -> str:
  write("index", "")
  write("config", "[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n"
        "default_crl_days=30\n")
  for action in (f"-revoke {name}.crt", "-gencrl -out list"):
    openssl(f"ca -config config -cert {issuer}.crt -keyfile {issuer}.key {action}")
  return read("list")


class ChainTest(certified_cluster.CertifiedTestCase):

  def start_two(self, root_days: int = 3650, between_days: int = 900) -> list:
    sign("root", "root", AUTHORITY, root_days)
    sign("between", "root", AUTHORITY, between_days)
    make_directory("app", "between", "writer", "clientAuth")
    for name in ("n1", "n2"):
      make_directory(name, "between")
    return self.start_nodes(["n1", "n2"])

  def test_an_intermediate_revokes_whether_or_not_the_node_is_of_it(self):
    node = self.start_two()[0]
    sign("staff", "root", AUTHORITY)
    lists = ""
    for name, issuer in (("bob", "between"), ("eve", "staff")):
      make_directory(name, issuer, "reader", "clientAuth")
      self.assertEqual(self.ctl(node, "get", "all", client=name).code, 0)
      lists += list_revoking(name, issuer)
      write("n1/revoked.crl", lists)
      self.install([node])
      self.assertIn("refused the certificate", self.ctl(node, "get", "all", client=name).error)
      self.assertEqual(metric(node, "certificate_files_wrong"), issuer == "staff")
    write("n1/ca.crt", read("root.crt", "staff.crt"))
    self.install([node])
    self.assertEqual(metric(node, "certificate_files_wrong"), 0)
    self.assertIn("refused the certificate", self.ctl(node, "get", "all", client="eve").error)
    self.assertEqual(self.ctl(node, "get", "all").code, 0)

  def test_a_node_needs_both_uses(self):
    nodes = self.start_two()
    for has, lacks in (("serverAuth", "clientAuth"), ("clientAuth", "serverAuth")):
      make_directory("n1", "between", uses=has)
      fault = f"tls.crt: its certificate lacks the use {lacks}"
      self.assertIn(fault, harness.slipctl("cert", "show", "n1").error)
      with self.assertRaisesRegex(harness.StartError, fault):
        self.daemon("other", flags=("--tls-dir=n1",)).start()
      self.copy_to_host("n1")
      wait_until(lambda: fault in self.status(nodes[0]), what="the running node refuses it")
      self.await_all(nodes)

  def assert_ends_with(self, node: harness.Daemon, link: str):
    self.assertEqual(metric(node, "certificate_expiry_timestamp_seconds"),
                     end_of(read(f"{link}.crt")))
    self.assertIn("This node's certificate ends on", self.status(node))
    self.assertRegex(self.cert("show", "n1").text, f"until .*when CN={link} ")
    wait_until(lambda: f"with its authority CN={link} " in node.log(),
               what="the log names the link")

  def test_a_certificate_ends_with_its_intermediate(self):
    self.assert_ends_with(self.start_two(between_days=10)[0], "between")

  def test_a_certificate_ends_with_its_root_unless_that_was_renewed(self):
    node = self.start_two(root_days=10)[0]
    self.assert_ends_with(node, "root")
    sign("root", "root", AUTHORITY, 3650)
    write("n1/ca.crt", read("n1/ca.crt", "root.crt"))
    self.install([node])
    self.assertEqual(metric(node, "certificate_expiry_timestamp_seconds"), end_of(read("n1.crt")))

  def test_a_link_that_has_ended_is_named(self):
    sign("root", "root", AUTHORITY)
    sign("between", "root", AUTHORITY, days=0)
    make_directory("n1", "between")
    self.assertRegex(harness.slipctl("cert", "show", "n1").error,
                     "the certificate of its authority CN=between .* expired on")


class HostTest(certified_cluster.CertifiedTestCase):

  def setUp(self):
    super().setUp()
    self.cert("init", "--ca-dir", "ca")
    self.make_client("app")

  def test_nodes_and_clients_meet_over_ipv6(self):
    try:
      socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError as error:
      self.skipTest(f"this machine has no IPv6 loopback: {error}")
    for name in ("n1", "n2"):
      self.make_node(name, host="[::1]")
    self.start_nodes(["n1", "n2"], host="[::1]")

  def test_the_admin_port_goes_by_every_name_of_its_certificate(self):
    pod = "slipstream-0.slipstream-peers.a-namespace-with-a-long-name.svc.cluster.local"
    self.make_node("n1", host=f"{pod}.,*.db.example")
    port = self.start_nodes(["n1"])[0].admin().split(":")[1]
    # A browser's certificate, as docs/security.md packs it.
    openssl("pkcs12 -export -in app/tls.crt -inkey app/tls.key -passout pass:word -out app.p12")
    for host in (pod, f"{pod}.", "n1.db.example"):
      got = harness.run(["curl", "--silent", "--show-error", "--cacert", "app/ca.crt",
                         "--cert-type", "P12", "--cert", "app.p12:word",
                         "--connect-to", f"::127.0.0.1:{port}", f"https://{host}:{port}/v1/kv/all"])
      self.assertEqual((got.text, got.error), ("1", ""), host)


if __name__ == "__main__":
  harness.main()
