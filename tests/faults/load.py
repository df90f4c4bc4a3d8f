"""Clients that go on through all faults, and check each answer against what they were promised."""

import collections
import concurrent.futures
import itertools
import random
import threading
import time
from typing import List, Optional

import grpc

from tests.harness import CONVERGE_SECONDS_MAX, wait_until_none
from tests.harness.cluster import SECONDS_MAX, Node, kv, reason_of, wait_for_outcome

# After these, nothing was written.
REFUSED = {"LEVEL_UNREACHABLE", "MEMBERS_DIFFER", "TOKEN_AHEAD", "CLOCK_WRONG", "NOT_A_MEMBER",
           "NODE_STALE"}
# The other ways in which a fault may end a call.
UNKNOWN = {grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED}
# gRPC cancels a call that reaches a node just as SIGTERM shuts it down.
UNKNOWN_AT_STOP = UNKNOWN | {grpc.StatusCode.CANCELLED}
BACKOFF_SECONDS = 0.02
KEYS_PER_READ = 500


class Load:
  """Runs `_step` again and again for each client, on a thread each, within a `with` block."""

  refusals = REFUSED
  tolerated = UNKNOWN

  def __init__(self, clients: list):
    self._clients = clients
    self._stopping = threading.Event()
    self._lock = threading.Lock()
    self._successes = collections.Counter()
    self._failures = collections.Counter()

  def __enter__(self):
    self._pool = concurrent.futures.ThreadPoolExecutor(len(self._clients))
    self._runs = [self._pool.submit(self._run, client) for client in self._clients]
    return self

  def __exit__(self, *_):
    self._stopping.set()
    self._pool.shutdown()
    print(f"{type(self).__name__}: {self._successes.total()} succeeded; {dict(self._failures)}")
    self._raise_findings()

  def wait_for_progress(self, nodes: List[Node], count: int):
    """Waits until each of `nodes` has had `count` more successes."""
    goals = {node: self._successes[node] + count for node in nodes}

    def stalled():
      self._raise_findings()
      return [f"no progress at {node.name}" for node in nodes
              if self._successes[node] < goals[node]]

    wait_until_none(stalled, 2 * CONVERGE_SECONDS_MAX)

  def _raise_findings(self):
    for run in self._runs:
      if run.done():
        run.result()

  def _count_success(self, node: Node):
    with self._lock:
      self._successes[node] += 1

  def _run(self, client):
    while not self._stopping.is_set():
      try:
        self._step(client)
      except grpc.RpcError as error:
        if reason_of(error) not in self.refusals and error.code() not in self.tolerated:
          raise
        with self._lock:
          self._failures[reason_of(error)] += 1
        self._stopping.wait(BACKOFF_SECONDS)


class _Key:
  """A key that one client writes, and the values that it may have. None: it is absent."""

  def __init__(self, name: bytes):
    self.name = name
    self.allowed = {None}


class QuorumLoad(Load):
  """Clients at each node that write and read at QUORUM. A success is an acknowledged write.

  A key is put, then perhaps overwritten or deleted, and then left alone: no later write hides a
  loss. What was acknowledged must be read at every node, and what was refused at none.
  """

  CALL_SECONDS = 2

  def __init__(self, nodes: List[Node], clients_per_node: int = 1):
    super().__init__(nodes * clients_per_node)
    self._numbers = itertools.count()
    self._keys = []  # Those that are left alone.
    self._checked_count = 0

  def check_all(self, node: Node):
    self._checked_count = 0
    self.check_new(node)

  def check_new(self, node: Node):
    """Reads at `node` the keys that were written since the last check."""
    keys = self._keys[self._checked_count:]
    for first in range(0, len(keys), KEYS_PER_READ):
      wait_for_outcome("OK", self._check, node, keys[first:first + KEYS_PER_READ])
    self._checked_count += len(keys)

  def _check(self, node: Node, keys: List[_Key], **options):
    answer = node.multi_get([key.name for key in keys], level=kv.LEVEL_QUORUM, **options)
    for key, item in zip(keys, answer.items, strict=True):
      value = item.value if item.found else None
      assert value in key.allowed, f"{node.name} reads {key.name} as {value}, not {key.allowed}"

  def _step(self, node: Node):
    number = next(self._numbers)
    key = _Key(f"{node.name}/{number}".encode())
    try:
      token = self._write(node, key, b"first %d" % number, "")
      if number % 4 == 0:
        self._write(node, key, b"second %d" % number, token)
      elif number % 4 == 1:
        self._write(node, key, None, token)
    finally:
      self._keys.append(key)
    # Mostly of other nodes, and just acknowledged.
    self._check(node, self._keys[-len(self._clients):], seconds=self.CALL_SECONDS)

  def _write(self, node: Node, key: _Key, value: Optional[bytes], token: str) -> str:
    terms = {"level": kv.LEVEL_QUORUM, "token": token, "seconds": self.CALL_SECONDS}
    try:
      if value is None:
        answer = node.delete(key.name, **terms)
      else:
        answer = node.put(key.name, value, **terms)
    except grpc.RpcError as error:
      if reason_of(error) not in REFUSED:
        key.allowed.add(value)
      raise
    assert answer.level >= kv.LEVEL_QUORUM, answer
    key.allowed = {value}
    self._count_success(node)
    return answer.token


class PatientLoad(QuorumLoad):
  """Clients with so much time that a busy machine alone makes none of their calls fail."""

  CALL_SECONDS = SECONDS_MAX
  tolerated = UNKNOWN_AT_STOP

  def __init__(self, nodes: List[Node]):
    super().__init__(nodes)
    # Of each node's longest step: one or two writes, and a read.
    self.seconds_max = dict.fromkeys(nodes, 0.0)
    self._errors = {node: [] for node in nodes}

  def take_errors(self, nodes: List[Node]) -> List[str]:
    """Returns how calls to `nodes` have failed since this was last asked."""
    with self._lock:
      errors = [error for node in nodes for error in self._errors[node]]
      self._errors.update({node: [] for node in nodes})
    return errors

  def _step(self, node: Node):
    begin = time.monotonic()
    try:
      super()._step(node)
    except grpc.RpcError as error:
      with self._lock:
        self._errors[node].append(f"{node.name}: {reason_of(error)}: {error.details()}")
      raise
    self.seconds_max[node] = max(self.seconds_max[node], time.monotonic() - begin)


class _Session:
  """A client's token, and the greatest version of each key that it has written or read."""

  def __init__(self):
    self.token = ""
    self.seen = collections.defaultdict(lambda: (0, 0))


class SessionLoad(Load):
  """Clients that take their tokens to another node for each call, at ONE. A success is a read.

  They share their keys. A read must not go back behind what its client has seen, and a write must
  win against that, whatever the clocks say.
  """

  # Short, as many calls go to nodes that cannot answer.
  CALL_SECONDS = 0.4
  KEYS = [b"session/a", b"session/b", b"session/c"]

  def __init__(self, nodes: List[Node], client_count: int = 2):
    super().__init__([_Session() for _ in range(client_count)])
    self._nodes = nodes

  def _step(self, session: _Session):
    call = random.choice([self._write, self._read, self._read])
    session.token = call(random.choice(self._nodes), session)

  def _write(self, node: Node, session: _Session) -> str:
    key = random.choice(self.KEYS)
    answer = node.put(key, token=session.token, seconds=self.CALL_SECONDS)
    self._see(node, session, key, answer.version)
    return answer.token

  def _read(self, node: Node, session: _Session) -> str:
    answer = node.multi_get(self.KEYS, token=session.token, seconds=self.CALL_SECONDS)
    for key, item in zip(self.KEYS, answer.items, strict=True):
      self._see(node, session, key, item.version)
    self._count_success(node)
    return answer.token

  @staticmethod
  def _see(node: Node, session: _Session, key: bytes, version):
    now, before = (version.hlc, version.actor), session.seen[key]
    assert now >= before, f"at {node.name}, {key} goes back from {before} to {now}"
    session.seen[key] = now
