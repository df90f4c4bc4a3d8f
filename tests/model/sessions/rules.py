"""How a node judges and writes the four records of one session. Times are ticks."""

import enum
import math
from typing import NamedTuple

HOUR, MAX_AGE, NEVER = 4, 6, math.inf
LONG_TTL = 2 * MAX_AGE + HOUR


class Rule(enum.Enum):
  ASK = "A value in doubt makes its reader ask."
  ASK_ALL = "If a majority leaves the value bare, the reader asks all members."
  DOUBT_NEWER = "A newer deadline with another expiry leaves the value in doubt, unless it is long."
  HOLD = "No request prolongs an unproven session."
  NEWER_COUNTS = "A deadline that is newer than the value counts."
  SAME_EXPIRY_COUNTS = "So does one that expires with the value."
  LONG_COUNTS = "So does a long one."
  LONG_IS_EXACT = "The deadline of a long lifetime is not taken for a long deadline."
  WRITE_LONG = "A shortening writes a long deadline."
  EXPIRE_SAVES_NOTHING = "EXPIRE never writes the saved value."
  PLAIN_SET_SAVES = "A SET without an expiry is a save."
  LOGOUT_WAITS = "A logout waits for all members that are reachable."
  NO_IDLE_MARKER = "Deleting nothing leaves no marker."
  ALL_CONFIRM = "All voters must confirm that there is nothing."
  LIFT_MARKER = "An import deletes the records that it does not bring."


ALL = frozenset(Rule)


class Record(NamedTuple):
  version: tuple  # The number of the step, and the place in its batch.
  value: object  # For a deadline, the end and the lifetime.
  expiry: float


# A batch maps the kind of a record to its value and its expiry.
DELETE = (None, 0)
KINDS = ("saved", "deadline", "keep-alive", "marker")


class Session:
  """What one node makes of its records at one moment. `value` is None if the session is absent."""

  def __init__(self, rules: frozenset, records: dict, now: int):
    self._rules, self._now = rules, now
    self.records = {kind: record for kind, record in records.items() if record.expiry > now}
    saved, deadline, keep_alive, marker = map(self.records.get, KINDS)
    is_newer = saved and deadline and deadline.version > saved.version
    fits = saved and deadline and self._fits(saved, deadline, is_newer)
    counts = fits or (is_newer and Rule.NEWER_COUNTS in rules)
    is_certain = is_newer and (fits or Rule.DOUBT_NEWER not in rules)
    self.is_in_doubt = saved and not is_certain and Rule.ASK in rules
    self.is_bare = saved and not counts and not keep_alive
    self.has_stale_deadline = saved and deadline and not counts
    self._saved_until = until = int(saved.expiry) + 1 if saved else 0
    end, self._lifetime = deadline.value if counts else (until, until - now)
    self._deadline = min(end, until)
    self.end = max(self._deadline, keep_alive.expiry if keep_alive else 0)
    holder = saved or keep_alive
    is_live = holder and self.end > now and (not marker or marker.value == holder.value)
    self.value = holder.value if is_live else None

  def set(self, value: int, lifetime: float, step: int) -> dict:
    is_save = (value != self.value or (lifetime == NEVER) != (self._lifetime == NEVER) or
               (lifetime == NEVER and Rule.PLAIN_SET_SAVES in self._rules))
    return self._save(value, lifetime, step) if is_save else self._keep_alive(lifetime)

  def expire(self, lifetime: float, step: int) -> dict:
    if Rule.EXPIRE_SAVES_NOTHING in self._rules:
      return self._keep_alive(lifetime)
    return self.set(self.value, lifetime, step)

  def log_out(self, is_nowhere: bool) -> dict:
    may_exist = self.records or (not is_nowhere and Rule.ALL_CONFIRM in self._rules)
    if not may_exist and Rule.NO_IDLE_MARKER in self._rules:
      return {}
    return dict.fromkeys(KINDS, DELETE) | {"marker": (None, self._now + 2 * MAX_AGE)}

  def _fits(self, saved: Record, deadline: Record, is_newer: bool) -> bool:
    if deadline.expiry == saved.expiry:
      return is_newer or Rule.SAME_EXPIRY_COUNTS in self._rules
    end, lifetime = deadline.value
    ttl = math.ceil(deadline.expiry) - (end - lifetime)
    is_long = ttl == LONG_TTL if Rule.LONG_IS_EXACT in self._rules else ttl >= 2 * MAX_AGE
    return is_long and deadline.expiry > saved.expiry and Rule.LONG_COUNTS in self._rules

  def _save(self, value: int, lifetime: float, step: int) -> dict:
    end = self._now + min(lifetime, MAX_AGE)
    until = just_before(end + min(max(lifetime, self._lifetime, HOUR), MAX_AGE), step)
    batch = {"saved": (value, until), "deadline": ((end, lifetime), until)}
    if marker := self.records.get("marker"):
      batch["marker"] = (value, marker.expiry)
    if "keep-alive" in self.records:
      batch["keep-alive"] = DELETE
    return batch

  def _keep_alive(self, lifetime: float) -> dict:
    end = self._now + min(lifetime, MAX_AGE)
    if end == self.end:
      return {}
    if end >= self._deadline:
      return {"keep-alive": (self.value if self._saved_until < end + HOUR / 2 else None, end)}
    until = self._now + LONG_TTL if Rule.WRITE_LONG in self._rules else self.records["saved"].expiry
    return {"deadline": ((end, lifetime), until), "keep-alive": DELETE}


def just_before(tick: int, step: int) -> float:
  """Returns an expiry that no other step gives, since a tick is much longer than 5 s."""
  return tick - 1 / (step + 1)
