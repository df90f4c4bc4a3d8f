"""Hosts in network namespaces, and a router between them that drops what it is told to.

The router is a namespace too, and the test runs in it, so the test reaches every host at all times.
Nothing is connected to the machine's network, and all goes with the processes. It needs no root
where users may make namespaces.
"""

import itertools
import os
import socket
import subprocess
import sys
from typing import Iterable, List, Tuple

ROUTER = "192.0.2.254"
# Nothing else listens on a host.
_PORT = 7400
_CALLS = f"ipproto {socket.IPPROTO_TCP:d} dport {_PORT}"
_INSIDE = "SLIPSTREAM_TEST_IS_ROUTER"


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
    for host in self.hosts:
      host.close()
