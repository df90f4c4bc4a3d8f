"""Daemons that tests call by gRPC, and the states of a cluster that tests wait for."""

import argparse
import sys
from pathlib import Path
from typing import Callable, Dict, List, Optional

import grpc

from tests import harness
from tests.harness import wait_until_none

kv, kv_grpc, admin, admin_grpc = harness.stubs("kv", "admin")

# A test may raise it, for all calls and waits of this module.
SECONDS_MAX = harness.CONVERGE_SECONDS_MAX
FLAGS = ("--gossip-interval=200ms",)
_ROLES = {admin.MEMBER_ROLE_VOTER: "voter", admin.MEMBER_ROLE_NON_VOTER: "non-voter",
          admin.MEMBER_ROLE_JOINING: "joining"}


def reason_of(error: grpc.RpcError) -> str:
  """Returns the reason that the server gave, or else the name of the code."""
  return dict(error.trailing_metadata() or ()).get("slipstream-reason", error.code().name)


def outcome_of(call: Callable, *arguments, **fields) -> str:
  """Returns "OK", or why the call failed."""
  try:
    call(*arguments, **fields)
  except grpc.RpcError as error:
    return reason_of(error)
  return "OK"


def wait_for_outcome(expected: str, call: Callable, *arguments, **fields):
  """Repeats a call until its outcome is `expected`."""
  wait_until_none(lambda: {outcome_of(call, *arguments, **fields)} - {expected}, SECONDS_MAX)


class Node(harness.Daemon):
  """A daemon and its client. Any thread may make calls, also while the daemon is down."""

  # What stands before the flags, from the next start on.
  program = (harness.SLIPSTREAMD,)

  def _command(self) -> List[str]:
    return [*self.program, *super()._command()[1:]]

  def start(self) -> "Node":
    super().start()
    # The channel of the last run would still be backing off.
    channel = self._open_channel([("grpc.use_local_subchannel_pool", 1),
                                  ("grpc.enable_http_proxy", 0)])
    self.kv = kv_grpc.KvServiceStub(channel)
    self._admin = admin_grpc.AdminServiceStub(channel)
    return self

  def _open_channel(self, options: list) -> grpc.Channel:
    return grpc.insecure_channel(self.endpoint, options)

  def put(self, key: bytes, value: bytes = b"", seconds: float = SECONDS_MAX, **terms):
    return self.kv.Put(kv.PutRequest(key=key, value=value, **terms), timeout=seconds)

  def delete(self, key: bytes, seconds: float = SECONDS_MAX, **terms):
    return self.kv.Delete(kv.DeleteRequest(key=key, **terms), timeout=seconds)

  def get(self, key: bytes, **terms):
    return self.kv.Get(kv.GetRequest(key=key, **terms), timeout=SECONDS_MAX)

  def multi_get(self, keys: List[bytes], seconds: float = SECONDS_MAX, **terms):
    return self.kv.MultiGet(kv.MultiGetRequest(keys=keys, **terms), timeout=seconds)

  def slipctl(self, *arguments: str) -> harness.Result:
    return harness.slipctl(*arguments, endpoint=self.endpoint)

  def report(self):
    return self._admin.Status(admin.StatusRequest(), timeout=SECONDS_MAX)

  def knows_all_voters_ready(self) -> bool:
    epoch = self.report().epoch
    return epoch.number > 0 and epoch.ready_voter_count == epoch.voter_count

  def roots(self):
    return self._admin.Root(admin.RootRequest(), timeout=SECONDS_MAX)

  def roles(self) -> Dict[str, Optional[str]]:
    """Returns the role of each member by its name; None for one that is not known to be ready."""
    members = self._admin.Members(admin.MembersRequest(), timeout=SECONDS_MAX).members
    return {member.member_name:
            _ROLES.get(member.role) if member.phase == admin.MEMBER_PHASE_READY else None
            for member in members if member.role != admin.MEMBER_ROLE_OUTSIDE}


class SecureNode(Node):
  """A node that is called with the certificate in `client_directory`."""

  def __init__(self, directory: str, client_directory: str, **options):
    super().__init__(directory, **options)
    self._client_directory = client_directory

  def _open_channel(self, options: list) -> grpc.Channel:
    files = (Path(self._client_directory, name).read_bytes()
             for name in ("ca.crt", "tls.key", "tls.crt"))
    return grpc.secure_channel(self.endpoint, grpc.ssl_channel_credentials(*files), options)

  def slipctl_command(self, *arguments: str) -> List[str]:
    return [harness.SLIPCTL, *arguments, f"--tls-dir={self._client_directory}",
            f"--endpoint={self.endpoint}"]

  def slipctl(self, *arguments: str) -> harness.Result:
    return harness.run(self.slipctl_command(*arguments), seconds=3 * SECONDS_MAX)


def wait_for_roles(nodes: List[Node], **roles: Optional[str]):
  """Waits until each of `nodes` knows the members to be `roles`, as Node.roles gives them."""
  wait_until_none(lambda: {node.name: known for node in nodes if (known := node.roles()) != roles},
                  SECONDS_MAX)


def wait_for_votes(nodes: List[Node]):
  """Waits until each of the members `nodes` reaches and counts all of them, in an epoch.

  The levels work a moment before the first epoch. That takes every member, so a fault in that
  moment would leave the cluster without level serial and without changes of its members.
  """
  for node in nodes:
    wait_for_outcome("OK", node.multi_get, [b"never written"], level=kv.LEVEL_ALL)
  wait_until_none(lambda: [node.name for node in nodes if not node.knows_all_voters_ready()],
                  SECONDS_MAX)


def wait_for_agreement(node: Node):
  wait_until_none(lambda: None if (roots := node.roots()).converged else roots, SECONDS_MAX)


class GrpcTestCase(harness.TestCase):

  def members(self, endpoints: List[str], flags: tuple = FLAGS) -> List[Node]:
    """Returns nodes that are each other's peers, and are not started yet."""
    nodes = [Node(self.path(f"n{i}"), name=f"n{i}", listen=endpoint, peers=",".join(endpoints),
                  flags=flags) for i, endpoint in enumerate(endpoints, 1)]
    for node in nodes:
      self.addCleanup(node.discard)
    return nodes

  def start_three(self, program: str = harness.SLIPSTREAMD) -> List[Node]:
    nodes = self.members([f"127.0.0.1:{port}" for port in harness.free_ports(3)])
    for node in nodes:
      node.program = (program,)
      node.start()
    return nodes

  def assert_no_faults(self, nodes: List[Node]):
    """The audit has found nothing: repair must not hide a mark that claimed too much."""
    for node in nodes:
      self.assertEqual(list(node.report().replication.faults), [], node.name)


def take_flags(parser: argparse.ArgumentParser) -> argparse.Namespace:
  """Parses the flags that `parser` knows, and leaves the rest to unittest."""
  flags, sys.argv[1:] = parser.parse_known_args()
  return flags
