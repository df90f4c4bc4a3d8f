"""What clients were promised of each key, and what a cell may lose of that."""

import dataclasses
import enum
import math
from typing import Callable, Dict, Iterable, List, NamedTuple, Optional, Set

from tests.faults.table.machine import Clock

# Two programs that read one clock are never further apart.
_SLACK_SECONDS = 0.1


class Phase(enum.IntEnum):
  """When a key was written last."""
  STOCK = 0  # Every copy has had it since before anything happened.
  BEFORE = 1  # The accident was being prepared: a copy or a snapshot was taken before.
  DURING = 2
  AFTER = 3


@dataclasses.dataclass
class Promise:
  key: bytes
  phase: Phase
  # What a read may give; None is "not found". There are several after a write without an answer.
  values: Set[Optional[bytes]]
  # What the key has been before, for a loss that goes back in time.
  earlier_values: Set[Optional[bytes]]
  # It lives until the first time at least, and until the second at most.
  lives_until: float = math.inf
  is_gone_at: float = math.inf
  is_hit: bool = False  # The accident has picked it out, as by damaging its record.

  @property
  def expires(self) -> bool:
    return self.lives_until != math.inf


class Loss(NamedTuple):
  """What a cell may lose."""
  words: str
  covers: Callable[[Promise], bool]
  # What a read of a key that it covers may give in place of the promise.
  instead: Callable[[Promise], Set[Optional[bytes]]] = lambda promise: {None}
  is_lasting: bool = True  # If not, the keys are whole again once the accident is over.


NO_LOSS = Loss("nothing", lambda promise: False)


class Promises:
  """Not thread-safe."""

  def __init__(self, clock: Clock, loss: Loss):
    self.phase = Phase.STOCK
    self._clock, self._loss = clock, loss
    self._by_key: Dict[bytes, Promise] = {}

  def __getitem__(self, key: bytes) -> Promise:
    return self._by_key[key]

  def under(self, prefix: bytes) -> List[Promise]:
    return [promise for key, promise in self._by_key.items() if key.startswith(prefix)]

  def live_bytes(self, prefix: bytes) -> int:
    return sum(len(promise.key) + max(len(value or b"") for value in promise.values)
               for promise in self.under(prefix))

  def note(self, key: bytes, value: Optional[bytes], is_acknowledged: bool,
           lives_until: float = math.inf, is_gone_at: float = math.inf):
    """Notes a write that has taken effect or may have. A value of None is a delete."""
    old = self._by_key.get(key) or Promise(key, self.phase, {None}, set())
    new = Promise(key, self.phase, {value}, old.earlier_values | old.values, lives_until,
                  is_gone_at, old.is_hit)
    if not is_acknowledged:
      new.values |= old.values
      if old.values != {None}:
        new.lives_until = min(lives_until, old.lives_until)
        new.is_gone_at = max(is_gone_at, old.is_gone_at)
    self._by_key[key] = new

  def may_be_lost(self, promise: Promise) -> bool:
    return (promise.phase < Phase.AFTER and self._loss.covers(promise)
            and (self._loss.is_lasting or self.phase < Phase.AFTER))

  def stock(self, prefix: bytes) -> Dict[bytes, Set[bytes]]:
    """Returns the keys that even a copy that lags has had until now, with their values.

    Damage is no excuse for passing a key by, until the operator has given it up.
    """
    now = self._clock.now()
    return {promise.key: promise.values for promise in self.under(prefix)
            if promise.phase == Phase.STOCK and None not in promise.values
            and now < promise.lives_until - _SLACK_SECONDS
            and (not self.may_be_lost(promise) or promise.is_hit and self.phase < Phase.AFTER)}

  def broken(self, keys: Iterable[bytes], read: Callable[[], Dict[bytes, bytes]]) -> str:
    """Returns in words how what `read` finds differs from the promises of `keys`, if it does."""
    begin = self._clock.now()
    found = read()
    end = self._clock.now()
    keys = set(keys) | set(found)
    wrong = sorted(key for key in keys if found.get(key) not in self._allowed(key, begin, end))
    if not wrong:
      return ""
    samples = "; ".join(
        f"{key.decode()} is {_in_words(found.get(key))}, not "
        + " or ".join(map(_in_words, self._allowed(key, begin, end)))
        for key in (wrong if len(wrong) <= 4 else [*wrong[:2], *wrong[-2:]]))
    return f"{len(wrong)} of {len(keys)} keys are wrong: {samples}"

  def _allowed(self, key: bytes, begin: float, end: float) -> Set[Optional[bytes]]:
    promise = self._by_key.get(key)
    if promise is None or begin > promise.is_gone_at + _SLACK_SECONDS:
      return {None}
    allowed = set(promise.values)
    if self.may_be_lost(promise):
      allowed |= self._loss.instead(promise)
    if end > promise.lives_until - _SLACK_SECONDS:
      allowed.add(None)
    return allowed


def _in_words(value: Optional[bytes]) -> str:
  return "absent" if value is None else repr(value.partition(b";")[0][:60].decode("latin-1"))
