"""Daemons for the tests of the libraries: a node alone, or three on hosts that can be cut apart.

A test program that uses them ends with `nodes.main()`, which runs it in a network of its own.
"""

import functools
import signal
import subprocess
from typing import List

from tests import harness
from tests.harness import cluster, network

SECONDS_MAX = cluster.SECONDS_MAX
# The certificate of each node of a cluster has this name too.
SHARED_NAME = "kv.test"


@functools.cache
def _network() -> network.Network:
  return network.Network(3)


def endpoints_of(nodes: List[cluster.Node]) -> List[str]:
  return [node.endpoint for node in nodes]


class NetworkTestCase(harness.TestCase):

  # The certificate of a writer; None while the nodes speak no TLS.
  tls_dir = None
  # The daemon that the nodes run.
  program = harness.SLIPSTREAMD

  def start_node(self, *flags: str, name: str = "n1") -> cluster.Node:
    """Starts a node alone, on loopback and without TLS."""
    node = cluster.Node(self.path(name), name=name, flags=flags,
                        listen=f"127.0.0.1:{harness.free_ports(1)[0]}")
    node.program = (self.program,)
    self.addCleanup(node.discard)
    return node.start()

  def start_cluster(self, *flags: str, programs: tuple = ()):
    """Starts three nodes with certificates, and returns them when all vote."""
    hosts = _network().hosts
    self.addCleanup(self.heal)
    self.tls_dir = self.path("app")
    self.cert("init")
    self.cert("client", "app", "--role=writer", f"--out={self.tls_dir}")
    self.cert("client", "admin", "--role=admin", f"--out={self.path('admin')}")
    self.nodes = []
    for number, (host, program) in enumerate(zip(hosts, programs or (self.program,) * 3), 1):
      name, tls_dir = f"n{number}", self.path(f"n{number}.tls")
      self.cert("node", name, f"--host={host.address},{SHARED_NAME}", f"--out={tls_dir}")
      node = cluster.SecureNode(self.path(name), self.path("admin"), name=name,
                                listen=host.endpoint, peers=",".join(endpoints_of(hosts)),
                                flags=(*cluster.FLAGS, f"--tls-dir={tls_dir}", *flags))
      node.program = (*host.prefix, program)
      self.addCleanup(node.discard)
      self.nodes.append(node.start())
    cluster.wait_for_votes(self.nodes)
    return self.nodes

  def cert(self, *arguments: str):
    result = harness.slipctl("cert", *arguments, f"--ca-dir={self.path('ca')}")
    self.assertEqual(result.code, 0, result)

  def cut_off(self, node: cluster.Node):
    """Drops all between `node` and the other nodes. Clients reach all of them as before."""
    index = self.nodes.index(node)
    _network().drop_packets(network.both_ways([index], {0, 1, 2} - {index}))

  def heal(self):
    _network().heal()

  def freeze(self, node: cluster.Node):
    """Its connections stay open, and nothing comes through them: as if its host had lost power."""
    node.signal(signal.SIGSTOP)

  def thaw(self, node: cluster.Node):
    node.signal(signal.SIGCONT)

  def restart(self, node: cluster.Node):
    node.start()
    cluster.wait_for_votes(self.nodes)

  def await_agreement(self):
    """Returns when every node has all that any of them had, deletes too."""
    cluster.wait_for_votes(self.nodes)
    for node in self.nodes:
      token = node.kv.Count(cluster.kv.CountRequest(), timeout=SECONDS_MAX).token
      cluster.wait_for_outcome("OK", node.kv.Wait, timeout=SECONDS_MAX,
                               request=cluster.kv.WaitRequest(level="LEVEL_ALL", token=token))


def main():
  network.become_router()
  subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
  harness.main()
