"""What the plain users have written and read, and which of their answers were wrong.

A read must have each write that is *due* at its node: one that was acknowledged a lag before. All
that the judge allows for is in `Timeline.is_due` and in `Ledger._allowed`.
"""

import dataclasses
import enum
import math
import threading
import time
from typing import Dict, List, NamedTuple, Optional, Set, Union


class Trouble(enum.Enum):
  AWAY = enum.auto()  # The node does not run.
  CUT_OFF = enum.auto()  # It can reach no other voter.
  SLOW = enum.auto()  # Its links are full, or its disk hangs.


@dataclasses.dataclass
class _Spell:
  node: str
  trouble: Trouble
  begin: float
  end: float


@dataclasses.dataclass
class Write:
  value: Optional[str]  # None is a delete.
  node: str
  began_at: float
  acknowledged_at: float = math.inf  # So it stays if the outcome is unknown.


class Read(NamedTuple):
  node: str
  keys: str  # One key, or a prefix if it `is_range`.
  is_range: bool
  found: Union[Dict[str, str], int]  # The values, or how many keys there are.
  began_at: float
  ended_at: float


class Timeline:
  """When each node was in trouble. One thread notes that, and any may ask."""

  def __init__(self, lag_seconds: float):
    self.lag_seconds = lag_seconds
    self._spells: List[_Spell] = []  # In the order of their beginnings.

  def note(self, node: str, trouble: Trouble, begin: float, end: float):
    for spell in self._spells:
      if (spell.node, spell.trouble) == (node, trouble) and spell.end >= begin:
        spell.end = end
        return
    self._spells.append(_Spell(node, trouble, begin, end))

  def had(self, node: str, trouble: Trouble, begin: float, end: float = math.inf) -> bool:
    return any((spell.node, spell.trouble) == (node, trouble)
               and spell.begin <= end and spell.end >= begin for spell in self._spells)

  def is_due(self, write: Write, node: str, began_at: float, ended_at: float) -> bool:
    """Whether a call at `node` between these times must see `write`.

    A write is on its way until its own node has been out of trouble for a lag. Trouble at the node
    that reads is no excuse, unless that is cut off and has not had a lag to get the write.
    """
    if write.node == node:
      senders = set()
    elif self.had(node, Trouble.CUT_OFF, began_at - self.lag_seconds, ended_at):
      senders = {write.node, node}
    else:
      senders = {write.node}
    calm_from = write.acknowledged_at
    for spell in self._spells:
      if spell.node in senders and spell.begin < calm_from + self.lag_seconds:
        calm_from = max(calm_from, spell.end)
    return calm_from + self.lag_seconds <= began_at


class Ledger:
  """The writes of each key, which come one after the other. Thread-safe."""

  def __init__(self, timeline: Timeline):
    self.timeline = timeline
    self._writes: Dict[str, List[Write]] = {}  # The key that was written last is the last.
    self._mutex = threading.Lock()

  def begin(self, key: str, value: Optional[str], node: str) -> Write:
    write = Write(value, node, time.monotonic())
    with self._mutex:
      self._writes[key] = [*self._writes.pop(key, ()), write]
    return write

  def note_stock(self, key: str, value: str) -> Write:
    """Notes a value that every copy has."""
    write = self.begin(key, value, node="")
    write.began_at = write.acknowledged_at = -math.inf
    return write

  def under(self, prefix: str) -> Dict[str, List[Write]]:
    with self._mutex:
      return {key: writes for key, writes in self._writes.items() if key.startswith(prefix)}

  def fault(self, read: Read, is_all_due: bool = False) -> str:
    """Returns in words what is wrong with the answer, if anything is."""
    allowed = {key: self._allowed(writes, read, is_all_due)
               for key, writes in self.under(read.keys).items()
               if read.is_range or key == read.keys}
    if isinstance(read.found, int):
      least = sum(None not in values for values in allowed.values())
      most = sum(values != {None} for values in allowed.values())
      return "" if least <= read.found <= most else (
          f"{read.keys} has {read.found} keys, not {least} to {most}")
    wrong = sorted(key for key in allowed.keys() | read.found.keys()
                   if read.found.get(key) not in allowed.get(key, {None}))
    if not wrong:
      return ""
    key = wrong[0]
    expected = " or ".join(sorted(map(_in_words, allowed.get(key, {None})))[:3])
    others = f", and {len(wrong) - 1} more of {len(allowed)} keys are wrong" * (len(wrong) > 1)
    return f"{key} is {_in_words(read.found.get(key))}, not {expected}{others}"

  def _allowed(self, writes: List[Write], read: Read, is_all_due: bool) -> Set[Optional[str]]:
    """Returns the last value that is due, all later ones, and those of unknown outcomes."""
    values = {write.value for write in writes
              if write.acknowledged_at == math.inf and write.began_at <= read.ended_at}
    for write in reversed(writes):
      if write.acknowledged_at == math.inf or write.began_at > read.ended_at:
        continue
      values.add(write.value)
      if is_all_due or self.timeline.is_due(write, read.node, read.began_at, read.ended_at):
        return values
    return values | {None}


def _in_words(value: Optional[str]) -> str:
  return "absent" if value is None else repr(value)
