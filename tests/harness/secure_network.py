"""A network whose hosts have certificates, for nodes that are named n1, n2 and so on."""

import signal
import tempfile

from tests import harness
from tests.harness import cluster, network


class SecureNetwork(network.Network):
  """Its methods name a host by its number, from 1."""

  def __init__(self, host_count: int, nodes_move: bool = False):
    """If `nodes_move`, the certificate of each node is valid on every host."""
    super().__init__(host_count)
    self._certificates = tempfile.TemporaryDirectory()
    folder = self.folder = self._certificates.name
    commands = [["init"], ["client", "admin", "--role=admin", f"--out={folder}/admin"]]
    everywhere = ",".join(host.address for host in self.hosts)
    commands += [["node", f"n{number}", f"--out={folder}/n{number}",
                  f"--host={everywhere if nodes_move else host.address}"]
                 for number, host in enumerate(self.hosts, 1)]
    for command in commands:
      done = harness.slipctl("cert", *command, f"--ca-dir={folder}/ca")
      assert done.code == 0, done

  def start(self, test: cluster.GrpcTestCase, number: int, *flags: str,
            peers: tuple = (), on_host: int = 0) -> cluster.SecureNode:
    """Starts a node that ends with `test`, and must not have crashed by then."""
    name, folder = f"n{number}", self.folder
    host = self.hosts[(on_host or number) - 1]
    node = cluster.SecureNode(
        test.path(name), f"{folder}/admin", name=name, listen=host.endpoint,
        peers=",".join(self.hosts[peer - 1].endpoint for peer in peers),
        flags=(*cluster.FLAGS, f"--tls-dir={folder}/{name}", *flags))
    node.program = (*host.prefix, *node.program)
    test.addCleanup(lambda: test.assertIn(node.kill(), (0, -signal.SIGKILL),
                                          f"{name} has crashed:\n{node.log()}"))
    return node.start()

  def cut_off(self, number: int):
    others = set(range(len(self.hosts))) - {number - 1}
    self.drop_packets(network.both_ways([number - 1], others))

  def close(self):
    super().close()
    self._certificates.cleanup()
