"""A lock is a key whose value names its holder, and which expires unless the holder renews it."""

import math
import os
import secrets
import socket
import threading
import time
from collections.abc import Callable

from ._errors import Conflict, Error, LockHeld, LockLost, OutcomeUnknown, Unavailable
from ._failover import Effect, pauses

# Sets the key from one value to another at the level serial, within so many seconds, and returns
# the HLC of that write. None is absence. Raises Conflict if the key has another value.
Swap = Callable[[bytes | None, bytes | None, Effect, float], int]

_PAUSE_SECONDS_MAX = 0.5


class Lock:
  """A lock that is held: see Client.lock. A `with` block releases it at its end. Thread-safe.

  Attributes:
    fencing_token: A number that rises from grant to grant. Hand it to what the lock protects, so
      that a holder who was paused for too long can be refused there.
    lost: Set as soon as the lock is lost. Work that needs the lock must stop then.
  """

  def __init__(self, swap: Swap, name: bytes, *, ttl: float, wait: float | None) -> None:
    if wait is not None and not wait >= 0:
      raise ValueError(f"wait is None or a number of seconds, not {wait!r}")
    self.lost = threading.Event()
    self._swap = swap
    self._name = name
    self._ttl = ttl
    self._holder = f"{socket.gethostname()}:{os.getpid()}:{secrets.token_hex(8)}".encode()
    self._released = threading.Event()
    self._lease_end = 0.0  # By the monotonic clock. No node lets the key expire before it.
    self._trouble = "it was not renewed in time"
    self.fencing_token = self._acquire(math.inf if wait is None else time.monotonic() + wait)
    threading.Thread(target=self._keep, name="slipstream-lock", daemon=True).start()

  @property
  def held(self) -> bool:
    """Whether the lock is still ours. It reads the clock, so it is right also after a pause."""
    if self._released.is_set():
      return False
    if time.monotonic() >= self._lease_end:
      self.lost.set()
    return not self.lost.is_set()

  def release(self) -> None:
    """Gives the lock back. Raises LockLost if it was lost before. A second call does nothing."""
    if self._released.is_set():
      return
    was_held = self.held
    self._released.set()
    if not was_held:
      raise LockLost("LOCK_LOST", "ABORTED", f"the lock {self._name!r} is lost: {self._trouble}")
    try:
      self._swap(self._holder, None, Effect.REPEATABLE, math.inf)
    except Conflict:  # An earlier attempt has deleted it.
      pass

  def __enter__(self) -> "Lock":
    return self

  def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
    try:
      self.release()
    except Error:
      if raised is None:  # Else the block's own error says more, and the lock expires anyway.
        raise

  def _acquire(self, deadline: float) -> int:
    """Returns the fencing token."""
    may_be_ours = False
    waits = pauses(_PAUSE_SECONDS_MAX)
    while True:
      is_settling = False
      try:
        fencing_token = self._try(may_be_ours)
        may_be_ours = True
        if self._lease_end - time.monotonic() < self._ttl / 3:  # The answer was slow to come.
          self._write(self._holder, Effect.REPEATABLE, self._ttl * 2 / 3)
        return fencing_token
      except Conflict as conflict:
        error: Error = LockHeld("LOCK_HELD", "ABORTED", f"the lock {self._name!r} is taken",
                                conflict.endpoint)
      except OutcomeUnknown as unknown:
        error, is_settling, may_be_ours = unknown, not may_be_ours, True
      except Unavailable as unavailable:
        if unavailable.reason in ("SERVER_OLD", "MEMBER_OLD"):
          raise
        error = unavailable
      left = deadline - time.monotonic()
      if left <= 0 and not is_settling:
        raise error
      time.sleep(max(min(next(waits), left), 0))

  def _try(self, may_be_ours: bool) -> int:
    try:
      # After one unknown outcome a second does no harm, as a renewal follows.
      return self._write(None, Effect.REPEATABLE if may_be_ours else Effect.ONCE, math.inf)
    except Conflict:
      if not may_be_ours:
        raise
    # A grant of unknown outcome may have been made, even long after it was asked for.
    return self._write(self._holder, Effect.REPEATABLE, math.inf)

  def _write(self, expected: bytes | None, effect: Effect, seconds: float) -> int:
    """Begins a new lease. As nobody else writes our name, a renewal may be repeated."""
    begin = time.monotonic()
    hlc = self._swap(expected, self._holder, effect, seconds)
    self._lease_end = begin + self._ttl
    return hlc

  def _keep(self) -> None:
    """Renews the lease whenever a third of it is used."""
    pause = 0.0
    while True:
      self._released.wait(max(self._lease_end - self._ttl * 2 / 3 - time.monotonic(), pause))
      left = self._lease_end - time.monotonic()
      if not self.held:
        return
      try:
        self._write(self._holder, Effect.REPEATABLE, left)
        pause = 0.0
      except Conflict:
        self._trouble = "its key has another value, or none"
        self._lease_end = 0.0
      except Error as error:
        self._trouble = f"it could not be renewed: {error}"
        pause = min(0.05, self._lease_end - time.monotonic())
