"""Takes a call from node to node until one answers, and decides what may be sent again."""

import enum
import random
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import TypeVar

import grpc

from . import _errors
from ._connections import Connection, Connections
from ._errors import Error, OutcomeUnknown, Unavailable
from ._generated import kv_pb2
from ._route import Route
from ._runtime import ChannelClosed
from ._token import SessionToken

T = TypeVar("T")
# Makes a call on a connection, within so many seconds. It raises like a call of a channel.
Attempt = Callable[[Connection, float], Awaitable[T]]

# The node has written nothing, and may serve the call a moment later.
_PASSING = frozenset({"LEVEL_UNREACHABLE", "DRAINING", "TOO_BUSY", "NODE_STALE", "NOT_A_MEMBER",
                      "DISK_HANGS", "MIRROR_INCOMPLETE"})
# It is no use to ask this node again in the same call.
_LASTING = frozenset({"TOKEN_AHEAD", "MEMBER_OLD", "MEMBERS_DIFFER", "CLOCK_WRONG", "SERVER_OLD",
                      "RECORD_DAMAGED", "DISK_FULL"})
# No answer has come, or one without a reason.
_BROKEN = frozenset({"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "INTERNAL", "UNKNOWN"})
# A write may have been done.
_UNKNOWN = _BROKEN | {"OUTCOME_UNKNOWN", "ENGINE_FAILED", "DISK_FULL"}
# These say what a key holds, so they end a call however its earlier attempts went.
_ANSWERS = frozenset({"KEY_NOT_FOUND", "TRANSACTION_CONFLICT"})

# So many silent nodes use up the timeout of a call.
_SHARE_COUNT_MAX = 3
# A connection that has been idle for longer is probed before a call that cannot be repeated. It is
# so short because gRPC does not notice by itself that an idle connection was closed.
_IDLE_SECONDS_MAX = 0.01
_FORK_PAUSE_SECONDS = 0.01  # How often a call looks whether a fork is over.
# How gRPC says that it had no connection to send a call on. Other words only make us more careful.
_NOT_SENT = "failed to connect to all addresses"


class Effect(enum.Enum):
  """What a call does to the keys, and so whether it is sent again after an unknown outcome."""
  READ = enum.auto()
  REPEATABLE = enum.auto()  # A write that leaves the same state if it is done twice.
  ONCE = enum.auto()


def pauses(seconds_max: float) -> Iterator[float]:
  """Yields ever longer pauses, with jitter so that clients do not return all at once."""
  seconds = 0.05
  while True:
    yield seconds * random.uniform(0.5, 1)
    seconds = min(2 * seconds, seconds_max)


class Failover:
  """Begins each call where its route says, and moves that on when the node fails. Thread-safe.

  Args:
    token: The session token that the calls carry, if they carry one.
  """

  def __init__(self, connections: Connections, route: Route, token: SessionToken | None) -> None:
    self.connections = connections
    self.route = route
    self._token = token
    self._share_count = min(connections.count, _SHARE_COUNT_MAX)

  async def call(self, attempt: Attempt[T], effect: Effect, timeout: float) -> T:
    """Returns what the first successful attempt returns."""
    now = time.monotonic()
    deadline = now + timeout
    # An attempt in the last moments would only turn a refusal into an unknown outcome.
    begin_by = deadline - timeout / 10
    share = timeout / self._share_count
    is_once = effect is Effect.ONCE
    index = self.route.index and self.route.begin(now)
    failures = None
    while True:
      connection = self.connections.present(index)
      is_sent = False
      try:
        if connection is None:
          connection = await self.connections.get(index, min(share, deadline - now))
          now = time.monotonic()
        answered_at = connection.answered_at
        if answered_at is None or (is_once and now - answered_at > _IDLE_SECONDS_MAX):
          # A call that fails may have been done. If a probe fails, the call is not even sent.
          await connection.channel.call("Wait", kv_pb2.WaitRequest(), min(share, deadline - now))
          now = connection.answered_at = time.monotonic()
        if failures and now >= begin_by:
          break
        is_sent = True
        left = deadline - now
        result = await attempt(connection, left if is_once or left < share else share)
        connection.answered_at = time.monotonic()
        if failures:
          self.route.move_to(index)
        return result
      except ChannelClosed:
        await self.connections.sleep(_FORK_PAUSE_SECONDS)
        now = time.monotonic()
        if now < begin_by:
          continue
        failures = failures or _Failures(self.connections, effect, self._token)
        raise failures.outcome_or(Unavailable(
            "UNREACHABLE", "DEADLINE_EXCEEDED", "a fork has held the call up")) from None
      except (grpc.RpcError, Error) as cause:
        failures = failures or _Failures(self.connections, effect, self._token)
        error = _errors.of(cause, self.connections.endpoints[index])
      is_sent = is_sent and not error.message.startswith(_NOT_SENT)
      goes_on = connection is not None and self.leave(index, connection, error)
      failures.note(index, error, is_sent=is_sent, goes_on=goes_on)
      index = await failures.await_next(index, begin_by)
      now = time.monotonic()
    raise failures.give_up()

  def leave(self, index: int, connection: Connection, error: Error) -> bool:
    """Moves on from a node if its error is one that another attempt may mend; else false."""
    reason = error.reason
    if reason == "ACCESS_DENIED" and self.connections.is_outdated(connection):
      self.connections.drop(connection)
    elif reason not in _PASSING and reason not in _LASTING and reason not in _UNKNOWN:
      return False
    if reason in _BROKEN:
      connection.answered_at = None
    elif reason != "TOO_BUSY":
      self.connections.renew(connection)  # The endpoint may stand for other nodes too.
    if reason == "UNAVAILABLE":
      self.connections.drop(connection)
    if self.route.index == index:
      self.route.move_to((index + 1) % self.connections.count)
    return True


class _Failures:
  """The failed attempts of one call. note and await_next raise its error when it is over."""

  def __init__(self, connections: Connections, effect: Effect, token: SessionToken | None) -> None:
    self._token = token
    self._connections = connections
    self._effect = effect
    self._pauses = pauses(1.0)
    self._unasked = set(range(connections.count))  # In this round.
    self._hopeful = set(range(connections.count))
    # The last error that had a reason, or else the last of all.
    self._told = Error("UNAVAILABLE", "UNAVAILABLE", "no node was asked")
    self._unknown: Error | None = None

  def note(self, index: int, error: Error, *, is_sent: bool, goes_on: bool) -> None:
    if error.reason in _ANSWERS:
      raise error
    if is_sent and error.reason in _UNKNOWN and self._effect is not Effect.READ:
      self._unknown = error
    if not goes_on or (self._unknown and self._effect is Effect.ONCE):
      raise self.outcome_or(error)
    if error.reason not in _BROKEN or self._told.reason in _BROKEN:
      self._told = error
    if error.reason in _LASTING:
      self._hopeful.discard(index)
    self._unasked.discard(index)

  async def await_next(self, index: int, begin_by: float) -> int:
    """Returns the endpoint to ask after `index`, with a pause between two rounds."""
    if self._hopeful and not self._unasked:
      self._unasked = set(self._hopeful)
      await self._connections.sleep(min(next(self._pauses), begin_by - time.monotonic()))
    if not self._hopeful or time.monotonic() >= begin_by:
      raise self.give_up()
    return min(self._unasked, key=lambda other: (other - index) % self._connections.count)

  def give_up(self) -> Error:
    """Returns the error of a call that has no time or no endpoint left."""
    told = self._told
    reason = "UNREACHABLE" if told.reason in _BROKEN else told.reason
    if reason == "TOKEN_AHEAD" and self._unknown is None and self._token is not None:
      # The writes may be lost for good, and then the token would have every later call refused.
      self._token.set("")
    return self.outcome_or(Unavailable(reason, told.code, told.message, told.endpoint))

  def outcome_or(self, error: Error) -> Error:
    if self._unknown is None:
      return error
    return OutcomeUnknown("OUTCOME_UNKNOWN", self._unknown.code, self._unknown.message,
                          self._unknown.endpoint)
