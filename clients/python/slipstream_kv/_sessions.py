"""The rules of login sessions, apart from any framework: docs/internals/sessions.md.

The last write of a key wins. So only a save writes a session's value, and whatever must hold beside
a save has a key of its own. All times are seconds.
"""

import logging
import math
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
# Django rounds a lifetime to whole seconds.
_ROUNDING_SECONDS = 1
# For so long after a majority has failed to answer, calls wait for it only briefly.
_HURRY_SECONDS = 30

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


class _Records(NamedTuple):
  """What the keys of a session hold, in the order of _keys_of."""
  saved: Item | None
  deadline: Item | None
  keep_alive: Item | None
  marker: Item | None


class Sessions:
  """The sessions in one cluster. Thread-safe. Its methods raise what Client raises."""

  def __init__(self, endpoints: str, *, tls_dir: str | None, timeout: float, level: Level,
               max_age: float) -> None:
    # With a token, a node that lacks one user's write would refuse every user.
    self._db = Client(endpoints, tls_dir=tls_dir, timeout=timeout, level=level, session_token=False)
    self._majority = _Majority(endpoints, tls_dir, timeout) if level == "one" else None
    self._max_age = min(max_age, TTL_MAX / 2)

  def load(self, key: str, *, expects_draft: bool = False) -> Session | None:
    """Returns a session, and asks a majority before it says that there is none."""
    records = _read(self._db, key)
    session = _session_of(key, records)
    is_final = session is not None and (expects_draft or not session.is_draft)
    if is_final or records.marker is not None or self._majority is None:
      return session
    # Without an answer, the session may still have reached this node during the wait.
    records = self._majority.read(key) or _read(self._db, key)
    return _session_of(key, records)

  def is_taken(self, key: str) -> bool:
    """Says whether a session is there, for a caller that has drawn `key` at random."""
    return _session_of(key, _read(self._db, key)) is not None

  def save(self, key: str, value: bytes, lifetime: float, *, previous: Session | None = None,
           is_draft: bool = False) -> Session:
    """Stores a session. One without a `previous` state is new, and is brought to a majority."""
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
    lifetime = min(lifetime, self._max_age)
    end = time.time() + lifetime
    slack = lifetime / 100
    if session.end - max(slack, _ROUNDING_SECONDS) <= end <= session.end + slack:
      return session
    is_shortened = session.has_deadline and lifetime < session.lifetime - _ROUNDING_SECONDS
    if end < session.deadline and is_shortened:
      # The deadline must expire together with the saved value.
      self._db.transact({}, _deadline_of(session.key, end, lifetime, session.is_draft),
                        ttl=min(session.saved_until - time.time(), TTL_MAX))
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

  def _write_to_majority(self, key: str, batch: Mapping[str, bytes | None], ttl: float) -> None:
    """Writes a batch that begins with a put, and brings it to a majority if there is one."""
    version = self._db.transact({}, batch, ttl=ttl)[0]
    if self._majority is None or (records := self._majority.read(key)) is None:
      return
    found = dict(zip(_keys_of(key), records))[next(iter(batch))]
    if found is None or found.version < version:
      self._majority.write(batch, ttl)


class _Majority:
  """Makes calls at the level quorum, and gives them up if no majority answers. Thread-safe."""

  def __init__(self, endpoints: str, tls_dir: str | None, timeout: float) -> None:
    # A client leaves a node that refuses it, so these calls have one of their own.
    self._db = Client(endpoints, tls_dir=tls_dir, level="quorum", session_token=False)
    self._timeout = timeout
    self._hurries_until = -math.inf

  def read(self, key: str) -> _Records | None:
    return self._call(lambda seconds: _read(self._db, key, seconds))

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


def _read(db: Client, key: str, timeout: float | None = None) -> _Records:
  return _Records(*db.get_many(_keys_of(key), timeout=timeout))


def _expiry_of(item: Item | None) -> float:
  return -math.inf if item is None else item.expires_at or math.inf


def _session_of(key: str, records: _Records) -> Session | None:
  saved, deadline, keep_alive, marker = records
  holder = saved or keep_alive
  if marker is not None or holder is None or not holder.value:
    return None
  now, saved_until, kept_until = time.time(), _expiry_of(saved), _expiry_of(keep_alive)
  if deadline is None or abs(_expiry_of(deadline) - saved_until) >= _SAME_BATCH_SECONDS:
    return Session(key, holder.value, _expiry_of(holder) - now, saved_until,
                   max(saved_until, kept_until), saved_until, has_deadline=False)
  end_ms, lifetime_ms, *flags = deadline.value.split()
  end = int(end_ms) / 1000
  if end <= now and keep_alive is None:
    return None
  return Session(key, holder.value, int(lifetime_ms) / 1000, end, max(end, kept_until), saved_until,
                 is_draft=b"draft" in flags)
