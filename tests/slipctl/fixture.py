"""What the tests of this folder share."""

import os
import pathlib
import subprocess
import tempfile

from tests import harness
from tests.harness import fake_node, wait_until
from tests.harness.relay import Relay

OK, ERROR, USAGE, NOT_FOUND, UNREACHABLE, DIFFERENT, CONFLICT, CORRUPT, UNKNOWN = range(9)
LOCK_LOST = 9
TIMEOUT = 124
SECONDS_MAX = 60

kv, kv_grpc, admin, _ = harness.stubs("kv", "admin")


def endpoints(nodes) -> str:
  """Returns --endpoint for a node, or a list of them."""
  return ",".join(node.endpoint for node in nodes) if isinstance(nodes, list) else nodes.endpoint


def slipctl(nodes, *arguments, **options) -> harness.Result:
  """Runs slipctl with a generous timeout, unless the arguments have another."""
  return harness.slipctl("--timeout=20s", *arguments, endpoint=endpoints(nodes), **options)


def library(name: str) -> str:
  """Returns the path of a library of this folder, for LD_PRELOAD."""
  return str(pathlib.Path(harness.SLIPCTL).parents[1] / "tests" / "slipctl" / f"{name}.so")


def is_running(pid: int) -> bool:
  try:
    return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0] != "Z"
  except (FileNotFoundError, ProcessLookupError):
    return False


def answer(message):
  """Returns the answer of a fake node that is always `message`."""
  return lambda _request, _context: message.SerializeToString()


class SlipctlTestCase(harness.TestCase):

  def expect(self, code: int, nodes, *arguments, **options) -> harness.Result:
    result = slipctl(nodes, *arguments, **options)
    self.assertEqual(result.code, code, result)
    return result

  def put(self, node, *arguments, **options) -> str:
    """Returns the version."""
    return self.expect(OK, node, "put", "-o", "json", *arguments, **options).json["version"]

  def leader(self, nodes) -> harness.Daemon:
    """Returns the leader, when all of `nodes` name the same."""
    def named():
      names = {node.status()["epoch"].get("leader") for node in nodes}
      return next((node for node in nodes if names == {node.name}), None)
    return wait_until(named, what="all name one leader")

  def fake(self, **answers) -> fake_node.FakeNode:
    """Returns a node that knows the methods of these names."""
    node = fake_node.FakeNode({service + method: each for method, each in answers.items()
                               for service in (fake_node.KV, fake_node.ADMIN)})
    self.addCleanup(node.stop)
    return node

  def relay(self, endpoint: str, round_trip_seconds: float = 0) -> Relay:
    relay = Relay(endpoint, round_trip_seconds)
    self.addCleanup(relay.close)
    return relay

  def certify(self, kind: str, name: str, authority: str = "ca") -> str:
    """Makes the certificate of a node or a client; returns its directory."""
    folder = f"--ca-dir={self.path(authority)}"
    if not os.path.exists(self.path(authority)):
      self.assertEqual(harness.slipctl("cert", "init", folder).code, OK)
    directory = self.path(f"{authority}-{name}")
    detail = "--host=127.0.0.1" if kind == "node" else "--role=admin"
    made = harness.slipctl("cert", kind, name, detail, f"--out={directory}", folder)
    self.assertEqual(made.code, OK, made)
    return directory

  def linked_cluster(self):
    """Starts three nodes with certificates that reach each other through relays.

    Returns the nodes, the relays by the indexes of caller and callee, and the flag with which
    slipctl gets in.
    """
    places = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    links = {(caller, callee): self.relay(places[callee])
             for caller in range(3) for callee in range(3) if caller != callee}
    nodes = [self.daemon(f"n{index}", listen=places[index],
                         peers=",".join(links[way].endpoint for way in links if way[0] == index),
                         flags=(f"--tls-dir={self.certify('node', f'n{index}')}",)).start()
             for index in range(3)]
    flag = f"--tls-dir={self.certify('client', 'app')}"
    for node in nodes:
      wait_until(lambda: slipctl(node, flag, "get", "none", "--level=all").code == NOT_FOUND,
                 what="all vote")
    # A node that is cut off before all have the first epoch may be called past the relays.
    for node in nodes:
      wait_until(lambda: slipctl(node, flag, "wait", "--converged").code == OK, what="one epoch")
    return nodes, links, flag


class Running:
  """A slipctl that runs beside the test, in a folder of its own."""

  def __init__(self, test: SlipctlTestCase, nodes, *arguments, prefix: tuple = (), **options):
    self.folder = pathlib.Path(tempfile.mkdtemp(dir=test.directory))
    with open(self.folder / "out", "wb") as out, open(self.folder / "error", "wb") as error:
      self.process = subprocess.Popen(
          [*prefix, harness.SLIPCTL, *arguments], cwd=self.folder,
          env=harness.environment(SLIPCTL_ENDPOINT=endpoints(nodes)),
          **{"stdout": out, "stderr": error, **options})
    test.enterContext(self.process)
    test.addCleanup(self.process.kill)

  def read(self, stream: str = "out") -> str:
    return (self.folder / stream).read_text()

  def until(self, part: str, stream: str = "out") -> str:
    """Returns all that was printed, as soon as `part` is in it."""
    try:
      wait_until(lambda: part in self.read(stream), what=repr(part))
    except AssertionError as error:
      raise type(error)(f"{error}; slipctl said: {self.read('error')}") from None
    return self.read(stream)


class Watch(Running):
  """A slipctl watch that has begun."""

  def __init__(self, test: SlipctlTestCase, nodes, *arguments, timeout: str = "20s", **options):
    super().__init__(test, nodes, "watch", f"--timeout={timeout}", *arguments, **options)
    self.until("watching on", "error")
