"""A lock is a key whose value names its holder, and which expires unless the holder renews it."""

import contextlib
import math
import os
import secrets
import socket
import sys
import time
from collections.abc import Awaitable, Callable
from typing import Protocol

from . import _fork
from ._errors import Conflict, Error, LockHeld, LockLost, OutcomeUnknown, Unavailable
from ._failover import Effect
from ._runtime import Flag, Jobs, Runtime
from ._turns import pauses

# Sets the key from one value to another at the level serial, within so many seconds, and returns
# the HLC of that write. None is absence. Raises Conflict if the key has another value.
Swap = Callable[[bytes | None, bytes | None, Effect, float], Awaitable[int]]

_PAUSE_SECONDS_MAX = 0.5
# Timers stand still while the machine is suspended, so a holder reads the clock this often.
_SLEEP_SECONDS_MAX = 1.0
# A caller that gives up may close its client next, so it waits this long for the key to be freed.
_WITHDRAWAL_SECONDS_MAX = 1.0


class Signal(Protocol):
  """A threading.Event or an asyncio.Event."""

  def set(self) -> None:
    ...

  def is_set(self) -> bool:
    ...


class Lease:
  """Takes a lock, and renews it until its release. It sets `lost` if that fails. Thread-safe."""

  def __init__(self, runtime: Runtime, swap: Swap, name: bytes, ttl: float, lost: Signal) -> None:
    self.fencing_token = 0
    self._runtime = runtime
    self._swap = swap
    self._name = name
    self._ttl = ttl
    self._lost = lost
    self._mark = _fork.mark()
    self._holder = f"{socket.gethostname()}:{os.getpid()}:{secrets.token_hex(8)}".encode()
    self._released = Flag()
    self._contended: Flag | None = None  # Made before the first try, and set after the last.
    self._may_be_ours = False
    self._end = -math.inf  # By _now. No node lets the key expire before it.
    self._trouble = "it was not renewed in time"

  async def acquire(self, wait: float | None) -> None:
    if wait is not None and not wait >= 0:
      raise ValueError(f"wait is None or a number of seconds, not {wait!r}")
    deadline = math.inf if wait is None else _now() + wait

    async def contend() -> None:
      self._contended = Flag()
      try:
        await self._contend(deadline)
      finally:
        self._contended.set()

    # A try is not cancelled with its caller, since it might be granted after its withdrawal.
    jobs: Jobs[None] = self._runtime.jobs()
    try:
      jobs.start(contend)
      await jobs.next(math.inf)
      self._runtime.spawn("slipstream-lock", self._keep)
    except BaseException as raised:
      if self._may_be_ours or not isinstance(raised, Error):
        await self._withdraw(raised)
      raise

  def is_held(self) -> bool:
    if self._released.is_set:
      return False
    if not self._mark[0]:
      self._trouble = "it has stayed with the process that forked this one"
      self._lost.set()
    elif _now() >= self._end:
      self._lost.set()
    return not self._lost.is_set()

  async def release(self) -> None:
    if self._released.is_set:
      return
    was_held = self.is_held()
    self._released.set()
    if not was_held:
      raise LockLost("LOCK_LOST", "ABORTED", f"the lock {self._name!r} is lost: {self._trouble}")
    try:
      await self._free()
    except BaseException as raised:
      if not isinstance(raised, Error):
        await self._withdraw(raised)
      raise

  async def end_block(self, raised: BaseException | None) -> None:
    """Releases the lock at the end of a `with` block."""
    try:
      await self.release()
    except Error:
      if raised is None:  # Else the block's own error says more, and the lock expires anyway.
        raise

  async def _free(self) -> None:
    with contextlib.suppress(Conflict):  # An earlier attempt has deleted the key.
      await self._swap(self._holder, None, Effect.REPEATABLE, math.inf)

  async def _withdraw(self, raised: BaseException) -> None:
    """Frees the key in the background, for a caller that leaves with `raised`."""
    if isinstance(raised, GeneratorExit):  # Its event loop is gone.
      return

    async def free() -> None:
      while self._contended and not self._contended.is_set:
        await self._runtime.sleep(_SLEEP_SECONDS_MAX, self._contended)
      if self._may_be_ours:
        with contextlib.suppress(Error):  # Nobody is left to be told, and the key expires anyway.
          await self._free()

    self._released.set()
    jobs: Jobs[None] = self._runtime.jobs()
    jobs.start(free)
    await jobs.next(_WITHDRAWAL_SECONDS_MAX)

  async def _contend(self, deadline: float) -> None:
    """Returns when the lock is granted, or the caller has withdrawn."""
    waits = pauses(_PAUSE_SECONDS_MAX)
    while not self._released.is_set:
      is_settling = False
      try:
        self.fencing_token = await self._try(self._may_be_ours)
        self._may_be_ours = True
        if self._end - _now() < self._ttl / 3:  # The answer was slow to come.
          await self._write(self._holder, Effect.REPEATABLE, self._ttl * 2 / 3)
        return
      except Conflict as conflict:
        error: Error = LockHeld("LOCK_HELD", "ABORTED", f"the lock {self._name!r} is taken",
                                conflict.endpoint)
      except OutcomeUnknown as unknown:
        error, is_settling, self._may_be_ours = unknown, not self._may_be_ours, True
      except Unavailable as unavailable:
        if unavailable.reason in ("SERVER_OLD", "MEMBER_OLD"):
          raise
        error = unavailable
      except BaseException as raised:  # At its end, asyncio.run cancels this task too.
        self._may_be_ours |= not isinstance(raised, Error)
        raise
      left = deadline - _now()
      if left <= 0 and not is_settling:
        raise error
      await self._runtime.sleep(min(next(waits), left), self._released)

  async def _try(self, may_be_ours: bool) -> int:
    try:
      # After one unknown outcome a second does no harm, as a renewal follows.
      return await self._write(None, Effect.REPEATABLE if may_be_ours else Effect.ONCE, math.inf)
    except Conflict:
      if not may_be_ours:
        raise
    # A grant of unknown outcome may have been made, even long after it was asked for.
    return await self._write(self._holder, Effect.REPEATABLE, math.inf)

  async def _write(self, expected: bytes | None, effect: Effect, seconds: float) -> int:
    """Begins a new lease. As nobody else writes our name, a renewal may be repeated."""
    begin = _now()
    hlc = await self._swap(expected, self._holder, effect, seconds)
    self._end = begin + self._ttl
    return hlc

  async def _keep(self) -> None:
    """Renews the lease whenever a third of it is used."""
    while True:
      left = self._end - _now()
      if not self.is_held():
        return
      pause = left - self._ttl * 2 / 3
      if pause <= 0:
        try:
          await self._write(self._holder, Effect.REPEATABLE, left)
        except Conflict:
          self._trouble = "its key has another value, or none"
          self._end = -math.inf
        except Error as error:
          self._trouble = f"it could not be renewed: {error}"
          pause = min(0.05, self._end - _now())
      await self._runtime.sleep(min(pause, _SLEEP_SECONDS_MAX), self._released)


def _now() -> float:
  """Reads a clock that is never set, and that goes on while the machine is suspended."""
  if sys.platform == "win32":
    return time.monotonic()
  # What Linux calls the time since the boot, macOS calls monotonic.
  return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))
