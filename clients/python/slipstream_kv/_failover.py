"""Takes a call from node to node until one answers, and decides what may be sent again."""

import enum
import math
import time
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

import grpc

from . import _errors
from ._connections import Connection, Connections
from ._errors import Error, OutcomeUnknown, Unavailable
from ._generated import kv_pb2
from ._route import Route
from ._runtime import ChannelClosed, Jobs, metadata
from ._token import SessionToken
from ._turns import Turns

T = TypeVar("T")
# Makes a call on a connection, within so many seconds. It raises like a call of a channel.
# Unless its effect is ONCE, it may run on several connections at a time.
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
# These say what the store holds, so they end a call however its other attempts go.
_ANSWERS = frozenset({"KEY_NOT_FOUND", "TRANSACTION_CONFLICT", "TOKEN_TOO_OLD"})

# A connection that has been idle for longer is probed before a call that cannot be repeated. It is
# so short because gRPC does not notice by itself that an idle connection was closed.
_IDLE_SECONDS_MAX = 0.01
# A node may hold a write until shortly before its deadline, and then refuse it. A second refusal
# would hardly be back in time, and the outcome would then be unknown.
_LAST_REFUSAL_SECONDS = 0.5
# A write that may be repeated must arrive within its head start, and within this time.
_ARRIVAL_SECONDS_MAX = 5
# After a write has come late, clocks or the link make such a bound useless for this time.
_UNBOUND_SECONDS = 10
_FORK_PAUSE_SECONDS = 0.01  # How often a call looks whether a fork is over.
# How gRPC says that it had no connection to send a call on. Other words only make us more careful.
_NOT_SENT = "failed to connect to all addresses"
# How gRPC and the kernel say that they have given a silent connection up.
_GIVEN_UP = ("keepalive watchdog timeout", "ping timeout", "timed out")


class Effect(enum.Enum):
  """What a call does to the keys, and so whether it is sent again after an unknown outcome."""
  READ = enum.auto()
  REPEATABLE = enum.auto()  # A write that leaves the same state if it is done twice.
  ONCE = enum.auto()


class Failover:
  """Begins each call where its route says, and moves that on when the node fails. Thread-safe.

  Args:
    token: The session token that the calls carry, if they carry one.
  """

  def __init__(self, connections: Connections, route: Route, token: SessionToken | None) -> None:
    self.connections = connections
    self.route = route
    self.token = token
    self.unbound_until = -math.inf

  def call(self, attempt: Attempt[T], effect: Effect, timeout: float) -> Awaitable[T]:
    """Returns what the first successful attempt returns."""
    return _Call(self, attempt, effect, timeout).run()

  def leave(self, index: int) -> None:
    """Has later calls begin behind an endpoint, if they would begin there."""
    if self.route.index == index:
      self.route.move_to((index + 1) % self.connections.count)

  def review(self, connection: Connection, error: Error) -> bool:
    """Learns from a failure, and returns whether another attempt may mend it."""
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
    return True


class _Visit(Generic[T]):
  """One turn of an endpoint in a call: a probe if that is needed, and then an attempt."""

  result: T
  sent_at: float | None = None
  arrive_by: float | None = None  # In Unix seconds. The node drops the attempt after that.
  cause: Exception | None = None  # Why it has failed.

  def __init__(self, index: int, connection: Connection | None, *, is_first: bool,
               is_hedge: bool) -> None:
    self.index = index
    self.connection = connection
    self.is_first = is_first
    self.is_hedge = is_hedge  # It has begun while another was under way.


class _Call(Generic[T]):
  """One call. Each node that it asks has until the deadline, as if it were the only one."""

  def __init__(self, failover: Failover, attempt: Attempt[T], effect: Effect,
               timeout: float) -> None:
    now = time.monotonic()
    self._failover = failover
    self._connections = failover.connections
    self._attempt = attempt
    self._effect = effect
    self._deadline = now + timeout
    # An attempt in the last moments would only turn a refusal into an unknown outcome.
    self._begin_by = self._deadline - timeout / 10
    self._repeat_by = self._deadline - min(timeout / 4, _LAST_REFUSAL_SECONDS)
    first = failover.route.index and failover.route.begin(now)
    self._turns = Turns(first, self._connections.count, timeout)
    self._arrival_seconds = min(self._turns.head_start, _ARRIVAL_SECONDS_MAX)
    self._stray_until = -math.inf  # A silent link may deliver a copy of the write until then.
    self._failures = _Failures()
    self._jobs: Jobs[_Visit[T]] | None = None
    self._pending: list[_Visit[T]] = []  # The visits that have a job.

  async def run(self) -> T:
    try:
      visit = await self._begin(is_first=True)
      while True:
        if visit is None:
          visit = await self._wait()
        elif isinstance(visit.cause, Error) and visit.cause.reason == "CALL_LATE":
          self._unbind(visit, visit.cause)
        elif visit.cause is not None:
          await self._note(visit)
          visit = None
        elif visit.sent_at is None:
          visit = await self._send(visit)
        else:
          await self._settle(visit)
          return visit.result
    finally:
      if self._pending and self._jobs:
        self._jobs.cancel()

  async def _wait(self) -> _Visit[T] | None:
    """Waits until a step has ended or a turn is due. Raises if neither is to come."""
    now = time.monotonic()
    is_over = self._failures.refusal or now >= self._begin_by
    next_at = math.inf if is_over else self._turns.next_at()
    if next_at <= now or (next_at < math.inf and self._connections.closed.is_set):
      return await self._begin(is_first=False)
    if self._pending:
      return await self._next_ended(next_at - now)
    if next_at == math.inf:
      raise self._failures.give_up(self._failover.token)
    await self._connections.sleep(min(next_at, self._begin_by) - now)
    return None

  async def _begin(self, *, is_first: bool) -> _Visit[T] | None:
    now = time.monotonic()
    index = self._turns.take(now)
    connection = self._connections.present(index)
    visit: _Visit[T] = _Visit(index, connection, is_first=is_first, is_hedge=bool(self._pending))
    # A call that fails may have been done. If a probe fails, the call is not even sent.
    if (connection is None or (answered_at := connection.answered_at) is None
        or (self._effect is Effect.ONCE and now - answered_at > _IDLE_SECONDS_MAX)
        or (self._effect is not Effect.READ and visit.is_hedge)):
      return await self._start(visit)
    return visit

  async def _send(self, visit: _Visit[T]) -> _Visit[T] | None:
    now = time.monotonic()
    if now >= self._begin_by and not visit.is_first:
      return None
    visit.sent_at = now
    if self._effect is Effect.REPEATABLE and now >= self._failover.unbound_until:
      visit.arrive_by = time.time() + min(self._arrival_seconds, self._deadline - now)
    # Without a job, nothing else is sent until the outcome is known.
    return await (self._step(visit) if self._effect is Effect.ONCE else self._start(visit))

  def _unbind(self, visit: _Visit[T], error: Error) -> None:
    """Has a write sent again that came too late, as this call still waits for it."""
    self._failover.unbound_until = time.monotonic() + _UNBOUND_SECONDS
    self._failures.note(error, is_write=False, goes_on=True)
    visit.cause = visit.sent_at = visit.arrive_by = None

  async def _start(self, visit: _Visit[T]) -> _Visit[T] | None:
    """Starts the next step of a visit. Returns the visit if that has ended already."""
    if self._connections.count == 1:
      return await self._step(visit)
    self._jobs = self._jobs or self._connections.runtime.jobs()
    self._pending.append(visit)
    self._jobs.start(lambda: self._step(visit))
    return None

  async def _step(self, visit: _Visit[T]) -> _Visit[T]:
    """Makes the probe or the attempt. It may run on another thread, so it changes only `visit`."""
    try:
      if visit.connection is None:
        visit.connection = await self._connections.get(visit.index,
                                                       self._deadline - time.monotonic())
      left = self._deadline - time.monotonic()
      if visit.sent_at is None:
        await visit.connection.channel.call("Wait", kv_pb2.WaitRequest(), left)
      elif visit.arrive_by is None:
        visit.result = await self._attempt(visit.connection, left)
      else:
        outer = metadata.set((("slipstream-arrive-by", str(int(visit.arrive_by * 1000))),))
        try:
          visit.result = await self._attempt(visit.connection, left)
        finally:
          metadata.reset(outer)
      visit.connection.answered_at = time.monotonic()
    except grpc.RpcError as cause:
      visit.cause = _errors.of(cause, self._connections.endpoints[visit.index])
    except (Error, ChannelClosed) as cause:
      visit.cause = cause.with_traceback(None)  # Its frames would keep a dropped channel open.
    return visit

  async def _next_ended(self, seconds: float) -> _Visit[T] | None:
    assert self._jobs is not None
    if visit := await self._jobs.next(seconds):
      self._pending.remove(visit)
    return visit

  async def _note(self, visit: _Visit[T]) -> None:
    """Learns from a visit that has failed. Raises if that ends the call."""
    error = visit.cause
    if not isinstance(error, Error):
      self._turns.put_off(visit.index, time.monotonic() + _FORK_PAUSE_SECONDS)
      return
    goes_on = visit.connection is not None and self._failover.review(visit.connection, error)
    is_sent = visit.sent_at is not None and not error.message.startswith(_NOT_SENT)
    if error.reason in _ANSWERS or (is_sent and not goes_on and self._effect is Effect.ONCE):
      await self._settle(visit)
      raise error
    if goes_on and not visit.is_hedge:  # A hedge has had only a part of the time.
      self._failover.leave(visit.index)
    is_write = is_sent and self._effect is not Effect.READ
    self._failures.note(error, is_write=is_write, goes_on=goes_on)
    if is_write and visit.sent_at and visit.arrive_by and _is_given_up(error):
      self._stray_until = max(self._stray_until, visit.sent_at + self._arrival_seconds)
    if self._failures.unknown and self._effect is Effect.ONCE:
      raise self._failures.give_up(self._failover.token)
    now = time.monotonic()
    is_last = error.reason in _LASTING or (is_write and now >= self._repeat_by)
    self._turns.end(visit.index, now, may_pass=not is_last)

  async def _settle(self, winner: _Visit[T]) -> None:
    """Prepares for later calls, once a node has answered this one."""
    if not winner.is_first:
      self._failover.route.move_to(winner.index)
    # A copy of a write that has only just been sent could land after the program's next write.
    while self._effect is Effect.REPEATABLE and self._pending:
      sent_at = max(visit.sent_at or -math.inf for visit in self._pending)
      left = min(sent_at + self._turns.head_start, self._begin_by) - time.monotonic()
      if left <= 0:
        break
      await self._next_ended(left)
    if (left := min(self._stray_until, self._begin_by) - time.monotonic()) > 0:
      await self._connections.sleep(left)
    for visit in self._pending:
      if visit.connection is not None:
        visit.connection.answered_at = None


class _Failures:
  """What the failed attempts of one call amount to."""

  unknown: Error | None = None  # That of a write which may have been done.
  refusal: Error | None = None  # After this one, no further node is asked.
  _told: Error | None = None  # The last of those that say most.

  def note(self, error: Error, *, is_write: bool, goes_on: bool) -> None:
    if is_write and error.reason in _UNKNOWN:
      self.unknown = error
    if not goes_on:
      self.refusal = error
    elif self._told is None or _weight_of(error) >= _weight_of(self._told):
      self._told = error

  def give_up(self, token: SessionToken | None) -> Error:
    """Returns the error of the call."""
    if unknown := self.unknown:
      return OutcomeUnknown("OUTCOME_UNKNOWN", unknown.code, unknown.message, unknown.endpoint)
    if self.refusal:
      return self.refusal
    if (told := self._told) is None:
      return Unavailable("UNREACHABLE", "DEADLINE_EXCEEDED", "a fork has held the call up")
    if told.reason == "TOKEN_AHEAD" and token is not None:
      # The writes may be lost for good, and then the token would have every later call refused.
      token.set("")
    reason = "UNREACHABLE" if told.reason in _BROKEN else told.reason
    return Unavailable(reason, told.code, told.message, told.endpoint)


def _is_given_up(error: Error) -> bool:
  return error.reason in _BROKEN and any(words in error.message for words in _GIVEN_UP)


def _weight_of(error: Error) -> int:
  if error.reason == "TOKEN_AHEAD":
    return 3  # Else a node that refuses all would keep the token from being dropped.
  if error.reason == "SERVER_OLD":
    return 0  # It ends a watch or the wait for a lock, which a node that is away may yet serve.
  return 1 if error.reason in _BROKEN else 2
