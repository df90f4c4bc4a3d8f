#!/usr/bin/python3
"""Nodes with certificates, and those who want in."""

import os
import re
import socket
import ssl
import subprocess

from tests import harness
from tests.harness import slipctl, wait_until

# What an authority may do, and what the certificates of a node and of a client need.
EXTENSIONS = """
[authority]
basicConstraints = critical, CA:TRUE
keyUsage = critical, keyCertSign, cRLSign
[node]
extendedKeyUsage = serverAuth, clientAuth
subjectAltName = URI:slipstream://shop/peer/n1, IP:127.0.0.1
[client]
extendedKeyUsage = clientAuth
subjectAltName = URI:slipstream://shop/writer/app
"""


def read(path: str) -> str:
  with open(path, encoding="utf-8") as file:
    return file.read()


def write(path: str, text: str) -> None:
  with open(path, "w", encoding="utf-8") as file:
    file.write(text)


class TlsTest(harness.TestCase):

  def setUp(self):
    super().setUp()
    self.authority = self.path("ca")
    self.cert("init")
    self.node_directory = self.make("node", "n1", "--host", "127.0.0.1")

  def cert(self, *arguments: str, authority: str = "") -> harness.Result:
    done = slipctl("cert", *arguments, "--ca-dir", authority or self.authority)
    self.assertEqual((done.code, done.error), (0, ""))
    return done

  def make(self, kind: str, name: str, *arguments: str, authority: str = "") -> str:
    """Makes a certificate; returns its directory."""
    directory = self.path(f"tls-{name}")
    self.cert(kind, name, "--out", directory, *arguments, authority=authority)
    return directory

  def start(self) -> harness.Daemon:
    return self.daemon(flags=(f"--tls-dir={self.node_directory}",)).start()

  def test_three_nodes_with_certificates_agree(self):
    nodes = self.cluster(3, flags=("--gossip-interval=100ms", f"--tls-dir={self.node_directory}"))
    writer = self.make("client", "app", "--role", "writer")
    put = slipctl("put", "key", "value", endpoint=nodes[0].endpoint, SLIPCTL_TLS_DIR=writer)
    self.assertEqual(put.code, 0, put)
    waited = slipctl("wait", "--converged", endpoint=nodes[1].endpoint, SLIPCTL_TLS_DIR=writer)
    self.assertEqual(waited.code, 0, waited)
    got = slipctl("get", "key", endpoint=nodes[2].endpoint, SLIPCTL_TLS_DIR=writer)
    self.assertEqual(got.text, "value\n")
    status = slipctl("status", endpoint=nodes[2].endpoint, SLIPCTL_TLS_DIR=writer)
    self.assertRegex(status.text, r"\ntls +the certificate ends in 36[45] days")

  def test_a_client_is_told_why_it_is_not_let_in(self):
    node = self.start()
    without = slipctl("get", "key", endpoint=node.endpoint)
    self.assertEqual(without.code, 4)
    self.assertIn("it speaks TLS, and no certificate was given\nhint: say where it is: --tls-dir",
                  without.error)

    other = self.path("ca2")
    self.cert("init", "--cluster-name", "other", authority=other)
    foreign = self.make("client", "eve", "--role", "admin", authority=other)
    refused = slipctl("get", "key", endpoint=node.endpoint, SLIPCTL_TLS_DIR=foreign)
    self.assertEqual(refused.code, 4)
    self.assertIn("its certificate was made by another authority", refused.error)

    reader = self.make("client", "bob", "--role", "reader")
    denied = slipctl("put", "key", "value", endpoint=node.endpoint, SLIPCTL_TLS_DIR=reader)
    self.assertEqual(denied.code, 1)
    self.assertEqual(denied.error, "slipctl: reader bob of the cluster slipstream may not do this: "
                     "it needs the role writer or admin (ACCESS_DENIED)\n")

  def test_a_node_without_tls_is_told_from_one_with_it(self):
    node = self.daemon().start()
    got = slipctl("get", "key", endpoint=node.endpoint, SLIPCTL_TLS_DIR=self.node_directory)
    self.assertEqual(got.code, 4)
    self.assertIn("it does not speak TLS\nhint: leave out --tls-dir", got.error)

  def sign(self, name: str, kind: str, issuer: str) -> str:
    """Makes a key and a certificate with the tools of a company's own authority."""
    path, above = self.path(name), self.path(issuer)
    extensions = self.path("extensions")
    write(extensions, EXTENSIONS)
    for command in (f"req -new -newkey rsa:2048 -nodes -subj /CN={name} -keyout {path}.key "
                    f"-out {path}.csr",
                    f"x509 -req -in {path}.csr -days 30 -extfile {extensions} -extensions {kind} "
                    f"-out {path}.crt -CAcreateserial " +
                    (f"-signkey {path}.key" if name == issuer else
                     f"-CA {above}.crt -CAkey {above}.key")):
      subprocess.run(["openssl", *command.split()], check=True, capture_output=True)
    return path

  def test_an_authority_of_ones_own_may_have_another_in_between(self):
    root = self.sign("root", "authority", "root")
    between = self.sign("between", "authority", "root")
    directories = {}
    for kind in ("node", "client"):
      own = self.sign(kind, kind, "between")
      directories[kind] = self.path(f"own-{kind}")
      os.mkdir(directories[kind])
      for name, parts in (("ca.crt", (root + ".crt",)), ("tls.key", (own + ".key",)),
                          ("tls.crt", (own + ".crt", between + ".crt"))):
        write(os.path.join(directories[kind], name), "".join(read(part) for part in parts))
    node = self.daemon(flags=(f"--tls-dir={directories['node']}",)).start()
    put = slipctl("put", "key", "value", endpoint=node.endpoint,
                  SLIPCTL_TLS_DIR=directories["client"])
    self.assertEqual((put.code, put.error), (0, ""))

    self.revoke(between, root, os.path.join(directories["node"], "revoked.crl"))
    shown = slipctl("cert", "show", directories["node"])
    self.assertRegex(shown.error, "the authority's certificate [0-9a-f]+ was revoked")

  def revoke(self, path: str, issuer: str, revoked: str) -> None:
    """Writes the list of what `issuer` has revoked: the certificate at `path`."""
    write(self.path("index"), "")
    config = self.path("config")
    write(config, f"[ca]\ndefault_ca = own\n[own]\ndatabase = {self.path('index')}\n"
          "default_md = sha256\ndefault_crl_days = 30\n")
    for command in (f"-revoke {path}.crt", f"-gencrl -out {revoked}"):
      subprocess.run(["openssl", "ca", "-config", config, "-cert", f"{issuer}.crt",
                      "-keyfile", f"{issuer}.key", *command.split()],
                     check=True, capture_output=True)

  def test_a_revoked_client_is_let_in_no_more(self):
    node = self.start()
    writer = self.make("client", "app", "--role", "writer")

    def put() -> harness.Result:
      return slipctl("put", "key", "value", endpoint=node.endpoint, SLIPCTL_TLS_DIR=writer)

    self.assertEqual(put().code, 0)
    self.cert("revoke", "app")
    os.rename(os.path.join(self.authority, "revoked.crl"),
              os.path.join(self.node_directory, "revoked.crl"))
    refused = wait_until(lambda: (put().code != 0 and put()), 20, "the node refuses the client")
    self.assertIn("it refused the certificate of writer app", refused.error)
    revoked = "event=client_refused .*not let a client in: its certificate [0-9a-f]+ was revoked"
    wait_until(lambda: re.search(revoked, node.log()), 20, "the log says so")
    self.assertNotIn("showed no certificate", node.log())

  def test_a_node_without_room_is_not_said_to_refuse_the_certificate(self):
    node = self.daemon(flags=(f"--tls-dir={self.node_directory}",), descriptor_count_max=64).start()
    writer = self.make("client", "app", "--role", "writer")
    host, port = node.endpoint.split(":")

    def refusal() -> str:
      for _ in range(50):
        self.enterContext(socket.create_connection((host, int(port))))
      error = slipctl("get", "key", endpoint=node.endpoint, SLIPCTL_TLS_DIR=writer).error
      return error if "cannot reach" in error else ""
    error = wait_until(refusal, 20, "the node is full")
    self.assertIn("no room for more", error)
    self.assertNotIn("certificate", error)

  def test_a_node_without_a_certificate_is_told_to_look_at_that(self):
    plain = self.daemon("n2", peers=self.start().endpoint).start()

    def is_told() -> bool:
      status = " ".join(slipctl("status", endpoint=plain.endpoint).text.split())
      return bool(re.search(r"never answered: connection closed at once\. .* --tls-dir", status))
    wait_until(is_told, 20, "the status points to TLS")

  def test_other_files_among_the_copies_do_not_hide_whom_to_revoke(self):
    self.make("client", "app", "--role", "writer")
    copies = os.path.join(self.authority, "issued")
    write(os.path.join(copies, "nobody.crt"), read(self.sign("nobody", "authority", "nobody") +
                                                   ".crt"))
    self.assertIn("writer app", self.cert("revoke", "app").text)
    damaged = os.path.join(copies, "damaged.crt")
    write(damaged, "")
    refused = slipctl("cert", "revoke", "app", "--ca-dir", self.authority)
    self.assertEqual(refused.code, 1)
    self.assertIn(damaged + ": ", refused.error)

  def test_a_new_certificate_needs_no_restart(self):
    node = self.start()

    def serial() -> int:
      context = ssl.create_default_context(cafile=os.path.join(self.authority, "ca.crt"))
      host, port = node.endpoint.split(":")
      with socket.create_connection((host, int(port)), timeout=10) as connection:
        with context.wrap_socket(connection, server_hostname=host) as secure:
          return int(secure.getpeercert()["serialNumber"], 16)

    first = serial()
    self.make("node", "n1", "--host", "127.0.0.1", "--replace")
    wait_until(lambda: serial() != first, 20, "the node shows its new certificate")

  def test_only_tls_1_3_is_spoken(self):
    node = self.start()
    host, port = node.endpoint.split(":")
    for version, is_spoken in ((ssl.TLSVersion.TLSv1_2, False), (ssl.TLSVersion.TLSv1_3, True)):
      context = ssl.create_default_context(cafile=os.path.join(self.authority, "ca.crt"))
      context.load_cert_chain(os.path.join(self.node_directory, "tls.crt"),
                              os.path.join(self.node_directory, "tls.key"))
      context.minimum_version = version
      context.maximum_version = version
      with socket.create_connection((host, int(port)), timeout=10) as connection:
        try:
          context.wrap_socket(connection, server_hostname=host).close()
        except ssl.SSLError:
          self.assertFalse(is_spoken, version)
        else:
          self.assertTrue(is_spoken, version)

  def test_a_key_is_its_owners_alone_and_nothing_is_replaced_without_a_word(self):
    for path in (os.path.join(self.authority, "ca.key"),
                 os.path.join(self.node_directory, "tls.key")):
      self.assertEqual(os.stat(path).st_mode & 0o777, 0o600, path)
    again = slipctl("cert", "node", "n1", "--host", "127.0.0.1", "--ca-dir", self.authority,
                    "--out", self.node_directory)
    self.assertEqual(again.code, 1)
    self.assertIn("has a certificate already; --replace", again.error)
    again = slipctl("cert", "init", "--ca-dir", self.authority)
    self.assertEqual(again.code, 1)
    self.assertIn("is there already", again.error)


if __name__ == "__main__":
  harness.main()
