"""Clients that share three keys and write down all that they see, for tests/linearizability."""

import collections
import itertools
import os
import random
import time
from typing import Callable, Dict, List, Optional

import grpc
from google.protobuf.duration_pb2 import Duration

from tests import harness
from tests.faults.load import REFUSED, Load
from tests.harness import wait_until_none
from tests.harness.cluster import Node, kv, reason_of, wait_for_outcome

CHECK_HISTORY = os.path.join(os.path.dirname(os.path.dirname(harness.SLIPSTREAMD)), "tests",
                             "linearizability", "check_history")
REGISTER, COUNTER, LEASE = KEYS = b"register", b"counter", b"lease"
# So short that the lease often expires between two calls.
TTL = Duration(nanos=20_000_000)


def _text(value: Optional[bytes]) -> str:
  return "absent" if value is None else value.decode()


class _Client:
  """It stays with its node, whatever becomes of that."""

  def __init__(self, node: Node, number: int):
    self.node = node
    self.name = f"{node.name}/{number}"
    self.seen = dict.fromkeys(KEYS)  # What it has read or written last.
    self.step_count = 0


class SerialLoad(Load):
  """Two clients at each node make calls of every kind. A success is an acknowledged write."""

  # Shorter than an election, so that a leader which is away is called after it was replaced.
  CALL_SECONDS = 1
  refusals = REFUSED | {"MEMBER_OLD", "DRAINING", "TOO_BUSY"}

  def __init__(self, nodes: List[Node], level: int = kv.LEVEL_SERIAL):
    super().__init__([_Client(node, number) for node in nodes for number in (1, 2)])
    self._level = level
    self._values = itertools.count(1)
    self._histories = collections.defaultdict(list)
    self._start_ns = time.monotonic_ns()

  def wait_for_new_calls(self, node: Node):
    """Waits until each client of `node` has begun another call."""
    counts = {client: client.step_count for client in self._clients if client.node is node}
    wait_until_none(lambda: [client.name for client, count in counts.items()
                             if client.step_count == count])

  def read_all(self, node: Node):
    for key in KEYS:
      wait_for_outcome("OK", self._get, _Client(node, 0), key)

  def findings(self) -> Dict[bytes, harness.Result]:
    """Returns what the checker says of each key that it does not find linearizable."""
    verdicts = {key: harness.run([CHECK_HISTORY], stdin="\n".join(self._histories[key]).encode())
                for key in KEYS}
    return {key: verdict for key, verdict in verdicts.items() if verdict.code != 0}

  def _step(self, client: _Client):
    call, key = random.choice([
        (self._get, REGISTER), (self._get, REGISTER), (self._put, REGISTER),
        (self._compare_and_set, REGISTER), (self._delete, REGISTER),
        (self._get, COUNTER), (self._increment, COUNTER), (self._increment, COUNTER),
        (self._get, LEASE), (self._compare_and_set, LEASE), (self._touch, LEASE)])
    client.step_count += 1
    call(client, key)

  def _get(self, client: _Client, key: bytes):
    answer = self._call(client, "get", client.node.kv.Get, kv.GetRequest(key=key),
                        {"KEY_NOT_FOUND": "ok absent"}, lambda got: f"ok {_text(got.value)}")
    client.seen[key] = answer and answer.value

  def _put(self, client: _Client, key: bytes):
    value = client.seen[key] = b"%d" % next(self._values)
    self._call(client, f"put {_text(value)}", client.node.kv.Put,
               kv.PutRequest(key=key, value=value))

  def _delete(self, client: _Client, key: bytes):
    client.seen[key] = None
    self._call(client, "delete", client.node.kv.Delete, kv.DeleteRequest(key=key))

  def _compare_and_set(self, client: _Client, key: bytes):
    expected, value = client.seen[key], b"%d" % next(self._values)
    condition = {"present": False} if expected is None else {"value": expected}
    ttl = TTL if key == LEASE else None
    request = kv.TransactRequest(
        preconditions=[kv.Precondition(key=key, **condition)],
        operations=[kv.Operation(kind=kv.OPERATION_KIND_PUT, key=key, value=value, ttl=ttl)])
    text = f"compare-and-set {_text(expected)} {_text(value)}{' ttl' if ttl else ''}"
    answer = self._call(client, text, client.node.kv.Transact, request,
                        {"TRANSACTION_CONFLICT": "failed"})
    client.seen[key] = answer and value

  def _increment(self, client: _Client, key: bytes):
    self._call(client, "increment 1", client.node.kv.Increment, kv.IncrementRequest(key=key),
               describe=lambda answer: f"ok {answer.value}")

  def _touch(self, client: _Client, key: bytes):
    self._call(client, "touch ttl", client.node.kv.Touch, kv.TouchRequest(key=key, ttl=TTL),
               {"KEY_NOT_FOUND": "failed"})

  def _call(self, client: _Client, text: str, method: Callable, request,
            telling: Optional[Dict[str, str]] = None, describe: Callable = lambda _: "ok"):
    """Makes a call and adds it to the history, in the words of tests/linearizability/call.h.

    `telling` has the outcome for each error that tells of the key; None is returned for those.
    """
    request.level = self._level
    key = request.operations[0].key if isinstance(request, kv.TransactRequest) else request.key
    begin, outcome = self._now_us(), "unknown"
    try:
      answer = method(request, timeout=self.CALL_SECONDS)
      outcome = describe(answer)
    except grpc.RpcError as error:
      reason = reason_of(error)
      assert (text, reason) != ("get", "OUTCOME_UNKNOWN"), error
      if reason in (telling or {}):
        outcome = telling[reason]
        return None
      if reason in self.refusals:
        outcome = "refused"
      raise
    finally:
      with self._lock:
        self._histories[key].append(f"{client.name} {begin} {self._now_us()} {text} -> {outcome}")
    assert answer.level == self._level, answer
    if text != "get":
      self._count_success(client.node)
    return answer

  def _now_us(self) -> int:
    return (time.monotonic_ns() - self._start_ns) // 1000
