"""A cluster whose nodes have certificates of their own, and ways to look at it from outside.

As in docs/security.md, certificates are made in the operator's directories, and count only when
they are installed at a node.
"""

import contextlib
import http.client
import os
import pathlib
import re
import shutil
import socket
import ssl
import threading
from typing import Callable, Iterator, List

import grpc

from tests import harness
from tests.harness import wait_until

kv_pb2, kv_pb2_grpc = harness.stubs("kv")

SECONDS_MAX = 60


def _unchecking_context() -> ssl.SSLContext:
  context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
  context.check_hostname = False
  context.verify_mode = ssl.CERT_NONE
  return context


def shown_at(endpoint: str) -> str:
  """Returns the certificate that a port shows, in PEM."""
  host, port = endpoint.rsplit(":", 1)
  with socket.create_connection((host, int(port)), SECONDS_MAX) as connection:
    with _unchecking_context().wrap_socket(connection) as secure:
      return ssl.DER_cert_to_PEM_cert(secure.getpeercert(binary_form=True))


def end_of(pem: str) -> int:
  """Returns when a certificate ends, in seconds since 1970, as openssl reads it."""
  line = harness.run(["openssl", "x509", "-noout", "-enddate"], stdin=pem.encode()).text
  return ssl.cert_time_to_seconds(line.strip().removeprefix("notAfter="))


def ask_admin(node: harness.Daemon, path: str) -> harness.Answer:
  connection = http.client.HTTPSConnection(node.admin(), timeout=SECONDS_MAX,
                                           context=_unchecking_context())
  with contextlib.closing(connection):
    return harness.ask(connection, "GET", path)


def metric(node: harness.Daemon, name: str) -> float:
  text = ask_admin(node, "/metrics").body.decode()
  return float(re.search(f"^slipstream_{name} (.*)$", text, re.MULTILINE).group(1))


class CertifiedTestCase(harness.TestCase):
  """Names of directories are relative to the test's own, where slipctl runs."""

  def setUp(self):
    super().setUp()
    self.enterContext(contextlib.chdir(self.directory))

  def cert(self, *arguments: str, **options) -> harness.Result:
    done = harness.slipctl("cert", *arguments, **options)
    self.assertEqual((done.code, done.error), (0, ""))
    return done

  def make_node(self, name: str, *flags: str, host: str = "127.0.0.1", authority: str = "ca"):
    self.cert("node", name, "--host", host, "--ca-dir", authority, "--out", name, "--replace",
              *flags)

  def make_client(self, name: str, authority: str = "ca"):
    self.cert("client", name, "--role", "writer", "--ca-dir", authority, "--out", name)

  def revoke(self, whose: str, nodes: List[harness.Daemon]):
    self.cert("revoke", whose, "--ca-dir", "ca")
    for node in nodes:
      shutil.copy("ca/revoked.crl", node.name)
    self.install(nodes)

  def install(self, nodes: List[harness.Daemon]):
    """Copies the operator's directories to where the nodes look, and waits until they have."""
    counts = [node.log().count("certificates_taken_up") for node in nodes]
    for node in nodes:
      self.copy_to_host(node.name)
    for node, count in zip(nodes, counts):
      wait_until(lambda: node.log().count("certificates_taken_up") > count,
                 what="the files are seen")

  def copy_to_host(self, name: str):
    """Changes all files of a node at once, as Kubernetes does."""
    copy = shutil.copytree(name, f"{name}.copy{len(os.listdir())}")
    os.symlink(copy, "link")
    os.rename("link", f"{name}.tls")

  def start_nodes(self, names: List[str], host: str = "127.0.0.1") -> List[harness.Daemon]:
    """Starts nodes with the directories `names`, and waits until they count each other."""
    endpoints = [f"{host}:{port}" for port in harness.free_ports(len(names))]
    nodes = []
    for name, endpoint in zip(names, endpoints):
      self.copy_to_host(name)
      node = harness.Daemon(self.path(f"{name}.data"), name=name, listen=endpoint,
                            peers=",".join(endpoints),
                            flags=(f"--tls-dir={name}.tls", "--admin-listen=127.0.0.1:0",
                                   "--gossip-interval=100ms"))
      self.addCleanup(node.discard)
      nodes.append(node.start())
    self.await_all(nodes)
    return nodes

  def start_three(self) -> List[harness.Daemon]:
    """Starts n1, n2 and n3 under the authority `ca`, whose client is `app`."""
    self.cert("init", "--ca-dir", "ca")
    self.make_client("app")
    names = ["n1", "n2", "n3"]
    for name in names:
      self.make_node(name)
    return self.start_nodes(names)

  def ctl(self, node: harness.Daemon, *arguments: str, client: str = "app") -> harness.Result:
    return harness.slipctl(*arguments, endpoint=node.endpoint, SLIPCTL_TLS_DIR=client)

  def status(self, node: harness.Daemon) -> str:
    return " ".join(self.ctl(node, "status").text.split())

  def await_all(self, nodes: List[harness.Daemon]):
    """Waits until each node gets a write through to all others."""
    for node in nodes:
      wait_until(lambda: self.ctl(node, "put", "all", "1", "--level=all").code == 0,
                 what=f"{node.name} reaches all")

  def channel(self, node: harness.Daemon, client: str = "app") -> grpc.Channel:
    files = (pathlib.Path(client, name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt"))
    return grpc.secure_channel(node.endpoint, grpc.ssl_channel_credentials(*files),
                               options=[("grpc.use_local_subchannel_pool", 1)])

  @contextlib.contextmanager
  def steady_writes(self, nodes: List[harness.Daemon]) -> Iterator[Callable[[], None]]:
    """Writes at QUORUM through each of `nodes` in turn. None may fail, and none may be lost.

    The writer has a copy of `app`. It gets a new one, between two writes, by what is yielded.
    """
    writing = threading.Lock()

    def hand_out():
      with writing:
        shutil.copytree("app", "writer", dirs_exist_ok=True)

    done = threading.Event()
    keys, errors = [], []

    def write():
      while not done.wait(0.02) or not keys:
        keys.append(f"steady/{len(keys)}")
        with writing:
          put = self.ctl(nodes[len(keys) % len(nodes)], "put", keys[-1], "1", "--level=quorum",
                         f"--timeout={SECONDS_MAX}s", client="writer")
        if put.code != 0:
          errors.append(put.error)

    hand_out()
    writer = threading.Thread(target=write)
    writer.start()
    try:
      yield hand_out
    finally:
      done.set()
      writer.join()
    self.assertEqual(errors, [])
    with self.channel(nodes[0]) as channel:
      for key in keys:
        request = kv_pb2.GetRequest(key=key.encode(), level=kv_pb2.LEVEL_QUORUM)
        self.assertEqual(kv_pb2_grpc.KvServiceStub(channel).Get(request, SECONDS_MAX).value, b"1")
