"""The rules of login sessions, apart from any framework: docs/internals/sessions.md.

The last write of a key wins. So only a save writes a session's value, and whatever must hold beside
a save has a key of its own. All times are seconds.
"""

import functools
import logging
import math
import re
import time
from collections.abc import Callable, Mapping
from typing import NamedTuple, TypeVar

from . import Client, Item, Level, OutcomeUnknown, Unavailable

T = TypeVar("T")

TTL_MAX = 3650 * 24 * 3600  # What a node takes.
MARKER_PREFIX = "logout:"
KEEP_ALIVE_PREFIX = "keep-alive:"
_DEADLINE_PREFIX = "deadline:"

_RESERVE_MIN = 3600
# An export and an import move the expiries of one batch apart by less than this.
_SAME_BATCH_SECONDS = 5
# A deadline with this time to live outlives any value whose lifetime is 30 days at most.
_LONG_DEADLINE_TTL = (60 * 24 + 1) * 3600
# Of so many sessions in doubt, a store remembers that it has asked.
_QUESTIONS_MAX = 32_768
# Django rounds a lifetime to whole seconds.
_ROUNDING_SECONDS = 1
# For so long after a majority has failed to answer, calls wait for it only briefly.
_HURRY_SECONDS = 30

_DEADLINE = re.compile(rb"(\d+) (\d+)( draft)?")

_log = logging.getLogger("slipstream_kv")


class Session(NamedTuple):
  """A session as one request has read or saved it. Moments are in Unix seconds."""
  key: str
  value: bytes
  lifetime: float  # That of the last save.
  deadline: float  # The end that the last save gave it.
  end: float  # The deadline, or the expiry of its keep-alive if that is later.
  saved_until: float  # When the saved value expires.
  is_draft: bool = False
  # False if `lifetime` and `deadline` are only guessed from when the records expire.
  has_deadline: bool = True
  # It may have ended: its deadline is missing, and no majority has answered.
  is_unproven: bool = False


class _Records(NamedTuple):
  """What the keys of a session hold, in the order of _keys_of."""
  saved: Item | None
  deadline: Item | None
  keep_alive: Item | None
  marker: Item | None


class _Deadline(NamedTuple):
  """A deadline that counts for the saved value."""
  end: float
  lifetime: float
  is_draft: bool
  is_certain: bool  # It is newer than the value, and expires with it or is long.


class _Question:
  """What came of asking the other nodes about one state of a session."""
  is_answered = False
  repeat_at = -math.inf  # By the monotonic clock.


class Sessions:
  """The sessions in one cluster. Thread-safe. Its methods raise what Client raises."""

  def __init__(self, endpoints: str, *, tls_dir: str | None, timeout: float, level: Level,
               max_age: float) -> None:
    # With a token, a node that lacks one user's write would refuse every user.
    self._db = Client(endpoints, tls_dir=tls_dir, timeout=timeout, level=level, session_token=False)
    self._majority = _Majority(endpoints, tls_dir, timeout)
    self._level = level
    self._max_age = min(max_age, TTL_MAX / 2)
    # This cache needs no lock, which a fork could leave taken.
    self._questions = functools.lru_cache(_QUESTIONS_MAX)(lambda *versions: _Question())

  def load(self, key: str, *, expects_draft: bool = False) -> Session | None:
    """Returns a session. Asks other nodes first if it is absent, a draft or in doubt."""
    records = _read(self._db, key)
    if records.marker is not None:
      return None
    session, question = _session_of(key, records), self._question_about(records)
    is_due = question is not None and question.repeat_at <= time.monotonic()
    if session is None or (session.is_draft and not expects_draft) or is_due:
      answer = self._ask(key, records)
      # Without an answer, the records may still have reached this node during the wait.
      records = answer or _read(self._db, key)
      session, question = _session_of(key, records), self._question_about(records)
      if question and not question.is_answered:
        question.is_answered = answer is not None
        question.repeat_at = math.inf if answer else time.monotonic() + _HURRY_SECONDS
    if session and question and not question.is_answered and _is_bare(records):
      return session._replace(is_unproven=True)
    return session

  def is_taken(self, key: str) -> bool:
    """Says whether a session is there, for a caller that has drawn `key` at random."""
    return _session_of(key, _read(self._db, key)) is not None

  def save(self, key: str, value: bytes, lifetime: float, *, previous: Session | None = None,
           is_draft: bool = False) -> Session:
    """Stores a session. One without a `previous` state is new, and is brought to a majority."""
    if previous and previous.is_unproven:
      # With the same expiry, the missing deadline will count for this value too.
      self._db.put(key, value, ttl=_ttl_until(previous.saved_until))
      return previous._replace(value=value)
    lifetime = min(lifetime, self._max_age)
    reserve = _reserve_of(max(lifetime, min(previous.lifetime, self._max_age) if previous else 0))
    deadline = time.time() + lifetime
    batch: dict[str, bytes | None] = {key: value, **_deadline_of(key, deadline, lifetime, is_draft)}
    if previous is None:
      self._write_to_majority(key, batch, lifetime + reserve)
    else:
      self._db.transact({}, batch, ttl=lifetime + reserve)
    return Session(key, value, lifetime, deadline, deadline, deadline + reserve, is_draft)

  def keep_alive(self, session: Session, lifetime: float) -> Session:
    """Lets a session that a request has left unchanged end after `lifetime`."""
    if session.is_unproven:
      return session
    lifetime = min(lifetime, self._max_age)
    end = time.time() + lifetime
    slack = lifetime / 100
    if session.end - max(slack, _ROUNDING_SECONDS) <= end <= session.end + slack:
      return session
    is_shortened = session.has_deadline and lifetime < session.lifetime - _ROUNDING_SECONDS
    if end < session.deadline and is_shortened:
      # A save that this request has missed may expire later than the value that it has read.
      self._db.transact({}, _deadline_of(session.key, end, lifetime, session.is_draft),
                        ttl=max(_ttl_until(session.saved_until), _LONG_DEADLINE_TTL))
      return session._replace(lifetime=lifetime, deadline=end, end=end)
    if end < session.deadline == session.end:  # No keep-alive would move that.
      return session
    needs_copy = session.saved_until < end + _RESERVE_MIN / 2
    self._db.put(KEEP_ALIVE_PREFIX + session.key, session.value if needs_copy else b"",
                 ttl=lifetime)
    return session._replace(end=max(end, session.deadline))

  def log_out(self, key: str) -> None:
    """Ends a session, also against every save that is made within `max_age` from now."""
    ttl = min(2 * self._max_age + _reserve_of(self._max_age), TTL_MAX)
    self._write_to_majority(key, {MARKER_PREFIX + key: b"", **_deletes_of(key)}, ttl)

  def discard(self, key: str) -> None:
    """Deletes a session without a marker, so that a later save counts."""
    self._db.transact({}, _deletes_of(key))

  def discard_all(self, prefix: str) -> None:
    """Does the same for all keys with a prefix."""
    for kind in (KEEP_ALIVE_PREFIX, "", _DEADLINE_PREFIX):  # No value is left without its deadline.
      self._db.delete_prefix(kind + prefix)

  def _question_about(self, records: _Records) -> _Question | None:
    """Returns None unless the saved value is in doubt."""
    saved, deadline = records.saved, _deadline_in(records)
    if saved is None or saved.expires_at is None or (deadline and deadline.is_certain):
      return None
    return self._questions(saved.version, records.deadline and records.deadline.version)

  def _ask(self, key: str, records: _Records) -> _Records | None:
    """Returns what a majority has, if one answers. `records` were read at the store's level."""
    answer = self._majority.read(key) if self._level == "one" else records
    if answer and _is_bare(answer) and self._level != "all":
      # After a partition, the deadline may be on a minority alone.
      return self._majority.read_at_all(key) or answer
    return answer

  def _write_to_majority(self, key: str, batch: Mapping[str, bytes | None], ttl: float) -> None:
    """Writes a batch that begins with a put, and brings it to a majority if there is one."""
    version = self._db.transact({}, batch, ttl=ttl)[0]
    if self._level != "one" or (records := self._majority.read(key)) is None:
      return
    found = dict(zip(_keys_of(key), records))[next(iter(batch))]
    if found is None or found.version < version:
      self._majority.write(batch, ttl)


class _Majority:
  """Makes calls to a majority or more, and gives them up if too few answer. Thread-safe."""

  def __init__(self, endpoints: str, tls_dir: str | None, timeout: float) -> None:
    # A client leaves a node that refuses it, so these calls have one of their own.
    self._db = Client(endpoints, tls_dir=tls_dir, level="quorum", session_token=False)
    self._timeout = timeout
    self._hurries_until = -math.inf

  def read(self, key: str) -> _Records | None:
    return self._call(lambda seconds: _read(self._db, key, seconds))

  def read_at_all(self, key: str) -> _Records | None:
    """Waits only briefly, as a voter may be away for days."""
    try:
      return _Records(*self._db.get_many(_keys_of(key), level="all", timeout=self._timeout / 20))
    except Unavailable:
      return None

  def write(self, batch: Mapping[str, bytes | None], ttl: float) -> None:
    self._call(lambda seconds: self._db.transact({}, batch, ttl=ttl, timeout=seconds))

  def _call(self, call: Callable[[float], T]) -> T | None:
    hurries = time.monotonic() < self._hurries_until
    try:
      result = call(self._timeout / 20) if hurries else self._call_patiently(call)
    except (Unavailable, OutcomeUnknown) as error:
      if not hurries:
        self._hurries_until = time.monotonic() + _HURRY_SECONDS
        _log.warning("No majority answers, so sessions rely on one node: %s", error)
      return None
    self._hurries_until = -math.inf
    return result

  def _call_patiently(self, call: Callable[[float], T]) -> T:
    try:
      return call(self._timeout / 3)
    except Unavailable as error:
      if error.reason != "UNREACHABLE":
        raise
    # No node has said that it lacks a majority, so this machine may only be busy.
    return call(self._timeout)


def _keys_of(key: str) -> list[str]:
  return [key, _DEADLINE_PREFIX + key, KEEP_ALIVE_PREFIX + key, MARKER_PREFIX + key]


def _deadline_of(key: str, end: float, lifetime: float, is_draft: bool) -> dict[str, bytes | None]:
  words = b"%d %d%s" % (end * 1000, lifetime * 1000, b" draft" if is_draft else b"")
  return {_DEADLINE_PREFIX + key: words, KEEP_ALIVE_PREFIX + key: None}


def _deletes_of(key: str) -> dict[str, bytes | None]:
  return dict.fromkeys([key, _DEADLINE_PREFIX + key, KEEP_ALIVE_PREFIX + key])


def _reserve_of(lifetime: float) -> float:
  return max(lifetime, _RESERVE_MIN)


def _ttl_until(moment: float) -> float:
  return min(max(moment - time.time(), 0.001), TTL_MAX)


def _read(db: Client, key: str, timeout: float | None = None) -> _Records:
  return _Records(*db.get_many(_keys_of(key), timeout=timeout))


def _expiry_of(item: Item | None) -> float:
  return -math.inf if item is None else item.expires_at or math.inf


def _deadline_in(records: _Records) -> _Deadline | None:
  saved, record = records.saved, records.deadline
  if saved is None or record is None or not (words := _DEADLINE.match(record.value)):
    return None
  end, lifetime = int(words[1]) / 1000, int(words[2]) / 1000
  until, saved_until = _expiry_of(record), _expiry_of(saved)
  is_long = abs(until - (end - lifetime) - _LONG_DEADLINE_TTL) < _RESERVE_MIN / 2
  fits = abs(until - saved_until) < _SAME_BATCH_SECONDS or (is_long and until > saved_until)
  is_newer = record.version > saved.version
  # An import or a mirror gives new versions in any order, so an older deadline may count too.
  if not (is_newer or fits):
    return None
  return _Deadline(min(end, saved_until), lifetime, bool(words[3]), is_newer and fits)


def _is_bare(records: _Records) -> bool:
  """Says whether nothing but the saved value's expiry tells when the session ends."""
  saved, _, keep_alive, marker = records
  return bool(saved and saved.expires_at) and not (keep_alive or marker or _deadline_in(records))


def _session_of(key: str, records: _Records) -> Session | None:
  saved, _, keep_alive, marker = records
  holder = saved or keep_alive
  if marker is not None or holder is None or not holder.value:
    return None
  now, saved_until, kept_until = time.time(), _expiry_of(saved), _expiry_of(keep_alive)
  deadline = _deadline_in(records)
  if deadline is None:
    return Session(key, holder.value, _expiry_of(holder) - now, saved_until,
                   max(saved_until, kept_until), saved_until, has_deadline=False)
  if deadline.end <= now and keep_alive is None:
    return None
  return Session(key, holder.value, deadline.lifetime, deadline.end, max(deadline.end, kept_until),
                 saved_until, deadline.is_draft)
