"""Hosts in network namespaces, and a router between them that drops or delays what it is told to.

The router is a namespace too, and the test runs in it, so the test reaches every host at all times.
Nothing is connected to the machine's network, and all goes with the processes. It needs no root
where users may make namespaces.
"""

import collections
import itertools
import os
import select
import socket
import subprocess
import sys
import time
from typing import Iterable, List, Tuple

ROUTER = "192.0.2.254"
# Nothing else listens on a host.
_PORT = 7400
_CALLS = f"ipproto {socket.IPPROTO_TCP:d} dport {_PORT}"
_INSIDE = "SLIPSTREAM_TEST_IS_ROUTER"

# Of Linux's packet sockets. The option keeps a frame's pending checksum and segmentation with it.
_ETH_P_IP, _SOL_PACKET, _PACKET_VNET_HDR = 0x0800, 263, 15
_FRAME_BYTES_MAX = 1 << 17
_DETOUR_TABLE = 100


def become_router():
  """Runs this program again in namespaces of its own, and returns there."""
  if _INSIDE not in os.environ:
    os.execvpe("unshare", ["unshare", "--map-root-user", "--net", "--mount", sys.executable,
                           *sys.argv],
               {**os.environ, _INSIDE: "1"})


def both_ways(left: Iterable[int], right: Iterable[int]) -> List[Tuple[int, int]]:
  """Returns the ways from each host of `left` to each of `right`, and back."""
  ways = list(itertools.product(left, right))
  return ways + [(target, source) for source, target in ways]


def _ip(*commands: str, prefix: tuple = ()):
  subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Host:
  """A namespace with one link, to the router. A command that begins with `prefix` runs in it."""

  def __init__(self, number: int):
    self.address = f"192.0.2.{number}"
    self.endpoint = f"{self.address}:{_PORT}"
    # Says when the namespace is there, and keeps it until its input ends.
    self._keeper = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    if not self._keeper.stdout.readline():
      raise OSError("cannot make a network namespace")
    self.prefix = ("nsenter", "--net", f"--target={self._keeper.pid}")
    link = f"host{number}"
    _ip(f"link add {link} type veth peer name uplink netns {self._keeper.pid}",
        f"address add {ROUTER} peer {self.address} dev {link}", f"link set {link} up")
    _ip("link set lo up", f"address add {self.address} peer {ROUTER} dev uplink",
        "link set uplink up", f"route add default via {ROUTER}", prefix=self.prefix)

  def close(self):
    self._keeper.communicate()


class Network:
  """What is dropped is dropped in silence: nobody gets an error."""

  def __init__(self, host_count: int):
    if _INSIDE not in os.environ:
      raise RuntimeError("call become_router first: this is the machine's own network")
    with open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as file:
      file.write("1")
    self.hosts = [Host(number) for number in range(1, host_count + 1)]
    self._rules = []
    self._detour = None

  def delay_packets(self, ways: Iterable[Tuple[int, int]], seconds: float):
    """Holds all on these ways back, from now on. Call it once, and before anything is dropped.

    Not every kernel has netem. So the router sends these packets on a detour: into a link at whose
    far end this file, run as a program, sends them back later.
    """
    _ip("link add detour type veth peer name turn", "link set turn up",
        "link set detour arp off up", f"route add default dev detour table {_DETOUR_TABLE}")
    for link in ("all", "detour"):  # Packets come back by another link than their source's.
      with open(f"/proc/sys/net/ipv4/conf/{link}/rp_filter", "w", encoding="ascii") as file:
        file.write("0")
    self._detour = subprocess.Popen([sys.executable, __file__, "turn", str(seconds)],
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    if not self._detour.stdout.readline():
      raise OSError("cannot delay packets")
    _ip(*(f"rule add iif host{source + 1} to {self.hosts[target].address} table {_DETOUR_TABLE}"
          for source, target in ways))

  def drop_packets(self, ways: Iterable[Tuple[int, int]]):
    """Drops all from the first host of each pair of indexes to the second."""
    self._drop(ways, "")

  def drop_calls(self, ways: Iterable[Tuple[int, int]]):
    """As a firewall does: the first of each pair cannot call the second, but answers its calls."""
    self._drop(ways, _CALLS)

  def _drop(self, ways, selector: str):
    rules = [f"iif host{source + 1} to {self.hosts[target].address} {selector} blackhole"
             for source, target in ways]
    _ip(*(f"rule add {rule}" for rule in rules))
    self._rules += rules

  def heal(self):
    self._delete(self._rules)

  def heal_packets(self):
    """Undoes drop_packets, and leaves the firewalls."""
    self._delete([rule for rule in self._rules if _CALLS not in rule])

  def _delete(self, rules: List[str]):
    _ip(*(f"rule delete {rule}" for rule in rules))
    self._rules = [rule for rule in self._rules if rule not in rules]

  def close(self):
    if self._detour is not None:
      self._detour.communicate()
    for host in self.hosts:
      host.close()


def _send_back_later(link: str, seconds: float):
  """Returns each frame that arrives on `link` after `seconds`, until the standard input ends."""
  with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as port:
    port.setsockopt(_SOL_PACKET, _PACKET_VNET_HDR, 1)
    port.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 24)
    port.bind((link, _ETH_P_IP))
    print(flush=True)
    under_way = collections.deque()
    while True:
      wait = max(under_way[0][0] - time.monotonic(), 0) if under_way else None
      readable = select.select([port, sys.stdin], [], [], wait)[0]
      if sys.stdin in readable:
        return
      if readable:
        under_way.append((time.monotonic() + seconds, port.recv(_FRAME_BYTES_MAX)))
      while under_way and under_way[0][0] <= time.monotonic():
        port.send(under_way.popleft()[1])


if __name__ == "__main__":
  _send_back_later(sys.argv[1], float(sys.argv[2]))
