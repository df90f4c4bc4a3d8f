#!/usr/bin/python3
"""Names in /etc/hosts work for slipctl, members and edges while the name server is silent."""

import socket
from pathlib import Path

from tests import harness
from tests.harness import cluster, network


class NamesTest(cluster.GrpcTestCase):

  def test_the_hosts_file_is_enough(self):
    self.assertEqual(harness.run(["ip", "link", "set", "lo", "up"]).code, 0)
    silent = socket.socket(type=socket.SOCK_DGRAM)
    self.addCleanup(silent.close)
    silent.bind(("127.0.0.1", 53))
    Path(self.path("hosts")).write_text("127.0.0.1 n1 n2\n::1 n2\n")
    Path(self.path("resolv.conf")).write_text("nameserver 127.0.0.1\n")
    prefix = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0/hosts" /etc/hosts && '
              'mount --bind "$0/resolv.conf" /etc/resolv.conf && exec "$@"', self.directory)
    ports = harness.free_ports(2)
    names = f"n1:{ports[0]},n2:{ports[1]}"
    nodes = [cluster.Node(self.path(f"n{i}"), name=f"n{i}", listen=f"127.0.0.1:{port}", peers=names)
             for i, port in enumerate(ports, 1)]
    edge = cluster.Node(self.path("edge"), name="edge", flags=(f"--hub={names}", "--download=c/"))
    for node in (*nodes, edge):
      node.program = (*prefix, harness.SLIPSTREAMD)
      self.addCleanup(node.discard)
      node.start()
    cluster.wait_for_votes(nodes)
    commands = (("mirror", "add", "--download=c/"), ("put", "c/key", "value", "--level=all"))
    for name, words in zip(names.split(","), commands):
      # This is less than a question to the name server takes.
      result = harness.run([*prefix, harness.SLIPCTL, *words, f"--endpoint={name}", "--timeout=4s"])
      self.assertEqual(result.code, 0, result)
    cluster.wait_for_outcome("OK", edge.get, b"c/key")

  def test_a_silent_address_of_a_name_is_passed_by(self):
    self.assertEqual(harness.run(["ip", "link", "set", "lo", "up"]).code, 0)
    node = cluster.Node(self.path("n"), name="n", listen="127.0.0.3:0")
    self.addCleanup(node.discard)
    port = int(node.start().endpoint.rpartition(":")[2])
    self.enterContext(socket.create_server(("127.0.0.2", port)))
    Path(self.path("hosts")).write_text("127.0.0.2 nodes\n127.0.0.3 nodes\n")
    result = harness.run(["unshare", "--mount", "sh", "-c",
                          'mount --bind "$0/hosts" /etc/hosts && exec "$@"', self.directory,
                          harness.SLIPCTL, "put", "k", "v", f"--endpoint=nodes:{port}",
                          "--timeout=10s"])
    self.assertEqual(result.code, 0, result)


if __name__ == "__main__":
  network.become_router()
  harness.main()
