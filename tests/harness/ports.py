"""What the tests of the Redis port share: a client that hides nothing of a reply, and servers."""

import os
import re
import shutil
import socket
import ssl
import subprocess
import tempfile

from tests import harness
from tests.harness import cluster, wait_until_none
from tests.harness.cluster import SECONDS_MAX

RULES = "--redis-keys=*serial:*=serial,*session:*=session,*=local"
# Connections that are opened one after the other get different loops.
LOOPS = "--redis-threads=3"
# Debian's redis-tools has the server under the name of this check.
REDIS_SERVER = os.environ.get("REDIS_SERVER") or shutil.which("redis-check-rdb")


def encode(*words) -> bytes:
  words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
  return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


class Client:
  """A status or an error comes as a str with its sign, and the connection's end as EOFError."""

  def __init__(self, endpoint: str, tls: ssl.SSLContext = None, seconds: float = SECONDS_MAX):
    host, port = endpoint.rsplit(":", 1)
    self.socket = socket.create_connection((host, int(port)), seconds)
    if tls:
      self.socket = tls.wrap_socket(self.socket, server_hostname=host)
    self._file = self.socket.makefile("rb")

  def __call__(self, *words):
    return self.pipeline(words)[0]

  def pipeline(self, *commands) -> list:
    """Each command is its words, or a str of them."""
    self.socket.sendall(b"".join(encode(*(each.split() if isinstance(each, str) else each))
                                 for each in commands))
    return [self.read() for _ in commands]

  def read(self):
    line = self._file.readline()
    if not line.endswith(b"\r\n"):
      raise EOFError(line)
    kind = line[:1]
    if kind in b"+-":
      return line[:-2].decode("latin-1")
    if kind == b":":
      return int(line[1:])
    if kind == b",":
      return float(line[1:])
    if kind == b"_" or (count := int(line[1:])) < 0:
      return None
    if kind in b"$=":
      return self._file.read(count + 2)[:-2]
    if kind == b"%":
      return {self.read(): self.read() for _ in range(count)}
    return (set if kind == b"~" else list)(self.read() for _ in range(count))

  def close(self):
    self._file.close()
    self.socket.close()


def port_of(node: cluster.Node) -> str:
  return re.findall(r"event=redis_listening .* endpoint=(\S+)", node.log())[-1]


def is_listening(port: int) -> bool:
  with socket.socket() as probe:
    return probe.connect_ex(("127.0.0.1", port)) == 0


class RedisTestCase(cluster.GrpcTestCase):
  port_flags = (LOOPS,)

  def start(self, *flags: str, rules: str = RULES, name: str = "node", **options) -> cluster.Node:
    flags = ("--redis-listen=127.0.0.1:0", rules, *self.port_flags, *flags)
    node = cluster.Node(self.path(name), name, flags=flags, **options)
    self.addCleanup(node.discard)
    return node.start()

  def connect(self, server, tls: ssl.SSLContext = None) -> Client:
    client = Client(server if isinstance(server, str) else port_of(server), tls)
    self.addCleanup(client.close)
    return client

  def connect_when_ready(self, node: cluster.Node, tls: ssl.SSLContext = None) -> Client:
    """A member sends its clients away until it has caught up."""
    def attempt():
      client = self.connect(node, tls)
      return client if client("ping") == "+PONG" else client.close()

    return harness.wait_until(attempt, SECONDS_MAX, f"{node.name} is ready")

  def start_redis(self, *flags: str) -> str:
    port, = harness.free_ports(1)
    server = subprocess.Popen(
        ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", *flags],
        executable=REDIS_SERVER, cwd=tempfile.mkdtemp(dir=self.directory),
        stdout=subprocess.DEVNULL)
    self.addCleanup(server.wait)
    self.addCleanup(server.kill)
    wait_until_none(lambda: not is_listening(port))
    return f"127.0.0.1:{port}"

  def user(self, *arguments: str, code: int = 0) -> str:
    done = harness.slipctl("user", *arguments, f"--users-file={self.path('users')}")
    self.assertEqual(done.code, code, done)
    return done.text.strip()
