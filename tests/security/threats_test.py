#!/usr/bin/python3
"""Who docs/security.md says might do what, each trying it on a node."""

import contextlib
import functools
import os
import socket
import subprocess
import time
import urllib.request

import grpc

from tests import harness
from tests.harness import slipctl, wait_until

kv_pb2, kv_pb2_grpc, admin_pb2, admin_pb2_grpc, peer_pb2, peer_pb2_grpc = harness.stubs(
    "kv", "admin", "peer")

SECONDS_MAX = 20
SECRET = "hunter2-and-a-half"
# What a client's certificate needs, and an authority that gives each any days it asks for.
OPENSSL = """
[ca]
default_ca = own
[own]
database = {directory}/index
new_certs_dir = {directory}
serial = {directory}/serial
default_md = sha256
policy = any
[any]
commonName = optional
[client]
extendedKeyUsage = clientAuth
subjectAltName = URI:slipstream://{cluster}/writer/app
"""


def silent_connections(endpoint: str, count: int) -> contextlib.ExitStack:
  """Opens connections whose client says nothing, from another address than all others."""
  host, port = endpoint.split(":")
  connections = contextlib.ExitStack()
  for _ in range(count):
    connections.enter_context(
        socket.create_connection((host, int(port)), SECONDS_MAX, source_address=("127.0.0.2", 0)))
  return connections


class CertificateTest(harness.TestCase):
  """Clients whose authority is the node's own, and yet."""

  def setUp(self):
    super().setUp()
    self.authority = self.path("ca")
    self.node_directory = self.path("node")
    for arguments in (("init",),
                      ("node", "n1", "--host", "127.0.0.1", "--out", self.node_directory)):
      made = slipctl("cert", *arguments, "--ca-dir", self.authority)
      self.assertEqual(made.code, 0, made)

  def sign(self, name: str, cluster: str = "slipstream", begin: str = "20200101000000Z",
           end: str = "20991231235959Z") -> str:
    """Makes a writer's certificate as slipctl never does; returns its directory."""
    directory = self.path(name)
    os.mkdir(directory)

    def write(file_name: str, text: str) -> str:
      path = os.path.join(directory, file_name)
      with open(path, "w", encoding="utf-8") as file:
        file.write(text)
      return path

    config = write("config", OPENSSL.format(directory=directory, cluster=cluster))
    write("index", "")
    write("serial", "1000\n")
    authority = os.path.join(self.authority, "ca")
    for command in (f"req -new -newkey rsa:2048 -nodes -subj /CN=app -keyout {directory}/tls.key "
                    f"-out {directory}/csr",
                    f"ca -batch -notext -config {config} -cert {authority}.crt "
                    f"-keyfile {authority}.key -extensions client -startdate {begin} "
                    f"-enddate {end} -in {directory}/csr -out {directory}/tls.crt"):
      subprocess.run(["openssl", *command.split()], check=True, capture_output=True)
    with open(authority + ".crt", encoding="utf-8") as file:
      write("ca.crt", file.read())
    return directory

  def refusal(self, node: harness.Daemon, directory: str) -> str:
    """Returns why the node lets in nobody who has these files; slipctl itself would not try."""
    def read(name: str) -> bytes:
      with open(os.path.join(directory, name), "rb") as file:
        return file.read()

    credentials = grpc.ssl_channel_credentials(read("ca.crt"), read("tls.key"), read("tls.crt"))
    with grpc.secure_channel(node.endpoint, credentials) as channel:
      with self.assertRaises(grpc.RpcError) as refused:
        kv_pb2_grpc.KvServiceStub(channel).Get(kv_pb2.GetRequest(key=b"key"), timeout=SECONDS_MAX)
    self.assertEqual(refused.exception.code(), grpc.StatusCode.UNAVAILABLE)
    prefix = "did not let a client in: "
    wait_until(lambda: prefix in node.log(), SECONDS_MAX, "the log says why")
    return node.log().split(prefix)[1]

  def test_an_expired_certificate_lets_nobody_in(self):
    node = self.daemon(flags=(f"--tls-dir={self.node_directory}",)).start()
    valid = slipctl("put", "key", "value", endpoint=node.endpoint,
                    SLIPCTL_TLS_DIR=self.sign("valid"))
    self.assertEqual((valid.code, valid.error), (0, ""))
    self.assertRegex(self.refusal(node, self.sign("late", end="20210101000000Z")),
                     "its certificate expired on 2021-01-01 .*; it came as writer app")

  def test_a_client_of_another_cluster_under_the_same_authority_is_refused(self):
    node = self.daemon(flags=(f"--tls-dir={self.node_directory}",)).start()
    self.assertIn("is for the cluster other",
                  self.refusal(node, self.sign("foreign", cluster="other")))

  def test_a_machine_in_between_has_no_certificate_of_the_node(self):
    node = self.daemon(listen="127.0.0.2:0", flags=(f"--tls-dir={self.node_directory}",)).start()
    got = slipctl("get", "key", endpoint=node.endpoint, SLIPCTL_TLS_DIR=self.sign("app"))
    self.assertEqual(got.code, 4)
    self.assertIn("127.0.0.2", got.error)


def crc32c(data: bytes) -> int:
  crc = 0xFFFFFFFF
  for byte in data:
    crc ^= byte
    for _ in range(8):
      crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
  return crc ^ 0xFFFFFFFF


class PeerChannel:
  """A channel whose unary calls name their caller and begin with a checksum, as a peer's do."""

  def __init__(self, channel: grpc.Channel, node_id: int):
    self._channel = channel
    self._metadata = [("slipstream-node", f"{node_id:016x}")]
    self.stream_stream = channel.stream_stream

  def unary_unary(self, method: str, request_serializer, **options):

    def serialize(request) -> bytes:
      message = request_serializer(request)
      return b"\xfd\x7f" + crc32c(message).to_bytes(4, "little") + message

    call = self._channel.unary_unary(method, serialize, **options)
    return functools.partial(call, metadata=self._metadata)


class ClientTest(harness.TestCase):
  """Clients and peers that are let in, and ask for what they should not."""

  def setUp(self):
    super().setUp()
    self.node = self.daemon(flags=("--reader-silence-max=1s", "--admin-listen=127.0.0.1:0")).start()
    channel = grpc.insecure_channel(self.node.endpoint)
    self.addCleanup(channel.close)
    self.kv = kv_pb2_grpc.KvServiceStub(channel)
    self.admin = admin_pb2_grpc.AdminServiceStub(channel)
    # Only a member may push, and the node is the only one.
    node_id = self.admin.Status(admin_pb2.StatusRequest(), timeout=SECONDS_MAX).node_id
    self.peer = peer_pb2_grpc.PeerServiceStub(PeerChannel(channel, node_id))

  def put(self, key: bytes, value: bytes):
    return self.kv.Put(kv_pb2.PutRequest(key=key, value=value), timeout=SECONDS_MAX)

  def assert_serves(self):
    self.put(b"still", b"there")
    self.assertEqual(slipctl("get", "still", endpoint=self.node.endpoint).text, "there\n")

  def assert_refused(self, call, request, code: grpc.StatusCode):
    with self.assertRaises(grpc.RpcError) as refused:
      call(request, timeout=SECONDS_MAX)
    self.assertEqual(refused.exception.code(), code, refused.exception)
    self.assertNotIn("was damaged", refused.exception.details())

  def test_keys_and_messages_that_are_too_long(self):
    for length, code in ((4097, grpc.StatusCode.INVALID_ARGUMENT),
                         (10 << 20, grpc.StatusCode.RESOURCE_EXHAUSTED)):
      self.assert_refused(self.kv.Put, kv_pb2.PutRequest(key=b"k" * length), code)
    self.assert_serves()

  def test_a_client_that_never_reads_is_let_go(self):
    for number in range(8):
      self.put(b"%d" % number, b"v" * (1 << 20))

    def metrics() -> str:
      with urllib.request.urlopen(f"http://{self.node.admin()}/metrics") as answer:
        return answer.read().decode()

    # Else gRPC would take megabytes on the client's behalf.
    with grpc.insecure_channel(self.node.endpoint, [("grpc.http2.bdp_probe", 0)]) as channel:
      unread = kv_pb2_grpc.KvServiceStub(channel).Scan(kv_pb2.ScanRequest())
      self.assert_serves()
      wait_until(lambda: 'method="Scan",code="CANCELLED"} 1' in metrics(), SECONDS_MAX,
                 "the node ends the call")
      self.assertRaises(grpc.RpcError, list, unread)

  def test_connections_that_say_nothing_are_closed(self):
    node = self.daemon("few", flags=("--connections-max=100", "--handshake-time-max=2s")).start()
    with silent_connections(node.endpoint, 200):
      wait_until(lambda: "event=connections_refused" in node.log(), SECONDS_MAX, "no room is left")
      wait_until(lambda: slipctl("put", "key", "value", endpoint=node.endpoint).code == 0,
                 SECONDS_MAX, "a client finds room again")

  def test_peers_get_in_where_unauthenticated_clients_find_no_room(self):
    full, other = self.cluster(2, flags=("--gossip-interval=100ms", "--connections-max=100"))
    self.assert_converged([other, full])
    other.stop()
    with silent_connections(full.endpoint, 200):
      wait_until(lambda: "event=connections_refused" in full.log(), SECONDS_MAX, "no room is left")
      other.start()
      # Well before the silent ones are closed.
      waited = slipctl("wait", "--converged", "--timeout=10s", endpoint=other.endpoint)
      self.assertEqual(waited.code, 0, waited)

  def test_no_path_leads_a_snapshot_into_the_data(self):
    os.mkdir(self.path("beside"))
    os.symlink(self.node.directory, self.path("link"))
    for path in (self.node.directory, self.path("beside/../n1"), self.path("link/below"), "../n1"):
      with self.subTest(path):
        self.assert_refused(self.admin.SaveSnapshot, admin_pb2.SaveSnapshotRequest(directory=path),
                            grpc.StatusCode.INVALID_ARGUMENT)
    self.assert_serves()

  def test_no_key_and_no_value_gets_into_the_log(self):
    secret = SECRET.encode()
    self.put(secret, secret)
    self.assert_refused(self.kv.Put, kv_pb2.PutRequest(key=secret * 300, value=secret),
                        grpc.StatusCode.INVALID_ARGUMENT)
    self.assert_refused(self.peer.PushRecords, self.push(key=secret, value=secret, hlc=0),
                        grpc.StatusCode.INVALID_ARGUMENT)
    unmet = kv_pb2.TransactRequest(preconditions=[kv_pb2.Precondition(key=secret)])
    with self.assertRaises(grpc.RpcError):
      self.kv.Transact(unmet, metadata=[("traceparent", f"00-{'1' * 32}-{'1' * 16}-01")])
    wait_until(lambda: "event=traced_call" in self.node.log(), SECONDS_MAX, "the call is logged")
    self.assertEqual(self.node.stop(), 0)
    self.assertNotIn(SECRET, self.node.log())

  def push(self, key: bytes, value: bytes, hlc: int, **record):
    version = kv_pb2.Version(hlc=hlc, actor=7)
    record = peer_pb2.Record(key=key, value=value, version=version, sequence=1, **record)
    return peer_pb2.PushRecordsRequest(groups=[peer_pb2.RecordGroup(records=[record])])

  def test_what_a_peer_says_twice_counts_once(self):
    old = self.push(key=b"key", value=b"old", hlc=int(time.time() * 1000) << 16)
    self.assertEqual(self.peer.PushRecords(old, timeout=SECONDS_MAX).applied_count, 1)
    deleted = slipctl("delete", "key", endpoint=self.node.endpoint)
    self.assertEqual(deleted.code, 0, deleted)
    self.assertEqual(self.peer.PushRecords(old, timeout=SECONDS_MAX).applied_count, 0)
    self.assertEqual(slipctl("get", "key", endpoint=self.node.endpoint).code, 3)

  def test_malformed_messages_of_peers(self):
    now = int(time.time() * 1000) << 16
    for call, request in (
        (self.peer.PushRecords, self.push(key=b"", value=b"v", hlc=now)),
        (self.peer.PushRecords, self.push(key=b"k", value=b"v", hlc=now, tombstone=True)),
        (self.peer.FetchRecords, peer_pb2.FetchRecordsRequest(key_ids=b"odd")),
        (self.peer.Reconcile, peer_pb2.ReconcileRequest(salt=b"short")),
        (self.peer.Reconcile, peer_pb2.ReconcileRequest(
            salt=b"s" * 16,
            subtrees=[peer_pb2.ChildFingerprints(prefix=b"\xff", bit_count=3, present=1)])),
        (self.peer.ExchangeRoots, peer_pb2.ExchangeRootsRequest(
            sender=peer_pb2.NodeSummary(node_id=1, root=b"short"))),
    ):
      self.assert_refused(call, request, grpc.StatusCode.INVALID_ARGUMENT)
    self.assert_serves()


if __name__ == "__main__":
  harness.main()
