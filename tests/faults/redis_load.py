"""Redis clients that write keys of every type and mode while their nodes restart."""

import itertools
import ssl
from typing import List

from tests.faults.load import BACKOFF_SECONDS, KEYS_PER_READ, Load
from tests.harness import ports
from tests.harness.cluster import Node

RULES = ports.RULES
COUNTER = "serial:counter"
# A serial key may get these answers at any node while the leader changes.
_LEADER_CHANGES = ("-CLUSTERDOWN", "-TRYAGAIN", "-ERR OUTCOME_UNKNOWN")


class RedisLoad(Load):
  """One client at each node. A success is a round of writes that were all acknowledged.

  Each round has keys of its own, so no later write hides a loss. All clients share one counter.
  """

  def __init__(self, nodes: List[Node], tls: ssl.SSLContext, password: str):
    """The Redis ports must stay the same across restarts."""
    super().__init__(nodes)
    self._tls, self._password = tls, password
    self._endpoints = {node: ports.port_of(node) for node in nodes}
    self._connections = {}
    self._numbers = itertools.count()
    self._errors = {node: [] for node in nodes}
    self._replies = {}  # By the command that reads an acknowledged write.
    self._counts = []  # What the increments have returned.
    self._increment_count = 0  # Of those that were sent.

  def __exit__(self, *error):
    try:
      super().__exit__(*error)
    finally:
      for redis in self._connections.values():
        redis.close()

  def take_errors(self, nodes: List[Node]) -> List[str]:
    """Returns how rounds at `nodes` have failed since this was last asked."""
    with self._lock:
      errors = [error for node in nodes for error in self._errors[node]]
      self._errors.update({node: [] for node in nodes})
    return errors

  def check_all(self, node: Node):
    """Reads every acknowledged write at `node`, which must agree with the others by now."""
    redis = self.connect(node)
    try:
      commands = list(self._replies)
      for first in range(0, len(commands), KEYS_PER_READ):
        turn = commands[first:first + KEYS_PER_READ]
        for command, reply in zip(turn, redis.pipeline(*turn)):
          expected = self._replies[command]
          assert reply == expected, f"{node.name} answers {command} with {reply}, not {expected}"
      count = int(redis("get", COUNTER))
    finally:
      redis.close()
    assert len(set(self._counts)) == len(self._counts), "two increments have returned one number"
    assert max(self._counts) <= count <= self._increment_count, f"{node.name} counts {count}"

  def connect(self, node: Node) -> ports.Client:
    redis = ports.Client(self._endpoints[node], self._tls)
    try:
      self._call(redis, f"hello 3 auth default {self._password}")
    except (OSError, EOFError):
      redis.close()
      raise
    return redis

  @staticmethod
  def _call(redis: ports.Client, command: str, tolerated: tuple = ()):
    reply = redis(*command.split())
    if isinstance(reply, str) and reply.startswith("-") and not reply.startswith(tolerated):
      raise ConnectionError(f"{command}: {reply}")
    return reply

  def _step(self, node: Node):
    try:
      if node not in self._connections:
        self._connections[node] = self.connect(node)
      self._write_round(node, self._connections[node])
    except (OSError, EOFError) as error:
      if node in self._connections:
        self._connections.pop(node).close()
      with self._lock:
        self._errors[node].append(f"{node.name}: {error!r}")
        self._failures[type(error).__name__] += 1
      self._stopping.wait(BACKOFF_SECONDS)

  def _write_round(self, node: Node, redis: ports.Client):
    number = next(self._numbers)
    value = b"%d" % number
    for writes, read, reply in (
        (["set string:# # ex 3600"], "get string:#", value),
        (["hset hash:# a #", "hset hash:# b #"], "hgetall hash:#", {b"a": value, b"b": value}),
        (["sadd set:# a #"], "smembers set:#", {b"a", value}),
        (["setex session:# 3600 #", "expire session:# 90000"], "get session:#", value),
        (["setex session:ended:# 3600 #", "del session:ended:#"], "get session:ended:#", None)):
      for write in writes:
        self._call(redis, write.replace("#", str(number)))
      self._replies[read.replace("#", str(number))] = reply
    with self._lock:
      self._increment_count += 1
    count = self._call(redis, f"incr {COUNTER}", _LEADER_CHANGES)
    if isinstance(count, int):
      self._counts.append(count)
      self._count_success(node)
