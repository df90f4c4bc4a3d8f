"""A cache backend for Django, and an engine for its sessions. Settings: docs/sessions.md.

Django keeps sessions through the calls of a cache. The backend knows their keys by Django's prefix,
and hands them to _sessions.py. Every other key is one plain key of the cluster.
"""

import asyncio
import functools
import hashlib
import logging
import pickle
import time
import warnings
from collections.abc import Iterable, Mapping
from typing import Any

from django.conf import settings
from django.contrib.sessions.backends import cache as cache_engine
from django.core.cache.backends.base import DEFAULT_TIMEOUT, BaseCache

from . import Client, Error, Level
from ._sessions import KEEP_ALIVE_PREFIX, MARKER_PREFIX, TTL_MAX, Session, Sessions

# How the engines "cache" and "cached_db" begin their keys, and how the second does.
_SESSION_PREFIX = "django.contrib.sessions.cache"
_CACHED_DB_PREFIX = "django.contrib.sessions.cached_db"
_DAY = 24 * 3600
_KEY_BYTES_MAX = 4096  # What a node takes.
_PREFIX_BYTES_MAX = 4000  # It leaves room for the hash of a key.
_LEVELS = ("one", "quorum", "all")
# A value is too large for the node, for a batch, or for a message of gRPC.
_TOO_LARGE = ("VALUE_SIZE", "BATCH_SIZE", "RESOURCE_EXHAUSTED")
_OPTIONS = ("atomic_level", "level", "max_age", "prefix", "session_level", "timeout", "tls_dir")
# The keys of an entry of CACHES that Django itself reads.
_SETTINGS = ("BACKEND", "KEY_FUNCTION", "KEY_PREFIX", "LOCATION", "OPTIONS", "TIMEOUT", "VERSION",
             "timeout")

_log = logging.getLogger("slipstream_kv")


# Django makes a backend for each thread or request, so these share their clients.
@functools.cache
def _clients_of(endpoints: str, tls_dir: str | None, timeout: float, session_level: Level,
                max_age: float) -> tuple[Client, Sessions]:
  # With a token, a node that lacks one user's write would refuse every user.
  return (Client(endpoints, tls_dir=tls_dir, timeout=timeout, session_token=False),
          Sessions(endpoints, tls_dir=tls_dir, timeout=timeout, level=session_level,
                   max_age=max_age))


class _SessionData(dict[str, Any]):
  """The data of a session, which knows what the request has read or saved last.

  With SESSION_SAVE_EVERY_REQUEST, Django hands it back to `set` whether or not it has changed.
  """

  def __init__(self, data: dict[str, Any], origin: Session) -> None:
    super().__init__(data)
    self.origin = origin

  def __reduce__(self) -> tuple[Any, ...]:
    return dict, (dict(self),)


class Cache(BaseCache):
  """The BACKEND of an entry of CACHES. Thread-safe."""

  def __init__(self, location: str | Iterable[str], params: Mapping[str, Any]) -> None:
    super().__init__(params)
    _check_names(params)
    options = dict(params.get("OPTIONS", {}))
    endpoints = location if isinstance(location, str) else ",".join(location)
    self._prefix: str = options.pop("prefix", "django:")
    self._level = _pop_level(options, "level", "one", _LEVELS)
    self._atomic_level = _pop_level(options, "atomic_level", self._level, (*_LEVELS, "serial"))
    client_options = (
        endpoints, options.pop("tls_dir", None), _pop_seconds(options, "timeout", 10),
        _pop_level(options, "session_level", "one", _LEVELS),
        _pop_seconds(options, "max_age", max(30 * _DAY, settings.SESSION_COOKIE_AGE)))
    if not isinstance(self._prefix, str) or len(self._prefix.encode()) > _PREFIX_BYTES_MAX:
      raise ValueError(f"the prefix is a text of up to {_PREFIX_BYTES_MAX} bytes")
    if MARKER_PREFIX.startswith(self._prefix):
      raise ValueError(f"with the prefix {self._prefix!r}, clear would undo logouts")
    self._db, self._sessions = _clients_of(*client_options)
    # The key of the last draft of this backend. The request that made it needs no newer value.
    self._drafted = ""

  def get(self, key: str, default: Any = None, version: int | None = None) -> Any:
    stored = self._key(key, version)
    if not _is_session(key):
      item = self._db.get(stored, level=self._level)
      return default if item is None else _load(item.value)
    session = self._sessions.load(stored, expects_draft=stored == self._drafted)
    if session is None:
      return default
    data = _load(session.value)
    return _SessionData(data, session) if type(data) is dict else data

  def get_many(self, keys: Iterable[str], version: int | None = None) -> dict[str, Any]:
    keys = list(keys)
    plain = [key for key in keys if not _is_session(key)]
    items = self._db.get_many([self._key(key, version) for key in plain], level=self._level)
    return {**{key: _load(item.value) for key, item in zip(plain, items) if item is not None},
            **super().get_many(filter(_is_session, keys), version)}

  def has_key(self, key: str, version: int | None = None) -> bool:
    stored = self._key(key, version)
    if _is_session(key):
      return self._sessions.is_taken(stored)
    return self._db.get(stored, level=self._level) is not None

  def set(self, key: str, value: Any, timeout: Any = DEFAULT_TIMEOUT,
          version: int | None = None) -> None:
    self._set(key, value, self._ttl(timeout), version)

  def set_many(self, data: Mapping[str, Any], timeout: Any = DEFAULT_TIMEOUT,
               version: int | None = None) -> list[str]:
    """Returns the keys whose values are too large."""
    ttl = self._ttl(timeout)
    if ttl != 0 and not any(map(_is_session, data)):
      try:
        self._db.put_many(((self._key(key, version), _dump(value)) for key, value in data.items()),
                          ttl=ttl, level=self._level)
        return []
      except Error as error:
        if error.reason not in _TOO_LARGE:
          raise
    return [key for key, value in data.items() if not self._set(key, value, ttl, version)]

  def add(self, key: str, value: Any, timeout: Any = DEFAULT_TIMEOUT,
          version: int | None = None) -> bool:
    ttl = self._ttl(timeout)
    if ttl == 0:
      return not self.has_key(key, version)
    stored = self._key(key, version)
    try:
      if _is_session(key):
        return self._add_session(stored, value, ttl or TTL_MAX)
      return self._db.compare_and_set(stored, None, _dump(value), ttl=ttl,
                                      level=self._atomic_level) is not None
    except Error as error:
      _leave_uncached_or_raise(key, error)
      return False

  def touch(self, key: str, timeout: Any = DEFAULT_TIMEOUT, version: int | None = None) -> bool:
    ttl = self._ttl(timeout)
    if ttl == 0:
      return self.delete(key, version)
    stored = self._key(key, version)
    if not _is_session(key):
      return self._db.touch(stored, ttl, level=self._level)
    session = self._sessions.load(stored)
    if session is not None:
      self._sessions.keep_alive(session, ttl or TTL_MAX)
    return session is not None

  def incr(self, key: str, delta: Any = 1, version: int | None = None) -> Any:
    stored = self._key(key, version)
    if _is_int64(delta):
      try:
        return self._db.incr(stored, delta, must_exist=True, level=self._atomic_level)
      except Error as error:
        if error.reason not in ("KEY_NOT_FOUND", "NOT_A_NUMBER", "NUMBER_OVERFLOW"):
          raise
    # A node adds only integers of 64 bits. Python adds the rest, or raises its TypeError.
    while item := self._db.get(stored, level=self._atomic_level):
      total = _load(item.value) + delta
      ttl = item.expires_at and min(max(item.expires_at - time.time(), 0.001), TTL_MAX)
      if self._db.compare_and_set(stored, item.version, _dump(total), ttl=ttl,
                                  level=self._atomic_level):
        return total
    raise ValueError(f"Key '{key}' not found")

  def delete(self, key: str, version: int | None = None) -> bool:
    was_there = self.has_key(key, version)
    stored = self._key(key, version)
    if _is_session(key):
      self._sessions.log_out(stored)
    else:
      self._db.delete(stored, level=self._level)
    return was_there

  def clear(self) -> None:
    """Deletes all keys with the backend's prefix. Markers stay."""
    self._sessions.discard_all(self._prefix)
    self._db.delete_prefix(self._prefix, level=self._level)

  # The asynchronous one of BaseCache reads and then writes, so it would lose increments.
  async def aincr(self, key: str, delta: Any = 1, version: int | None = None) -> Any:
    return await asyncio.to_thread(self.incr, key, delta, version)

  # The asynchronous one of BaseCache would not name the keys that have failed.
  async def aset_many(self, data: Mapping[str, Any], timeout: Any = DEFAULT_TIMEOUT,
                      version: int | None = None) -> list[str]:
    return await asyncio.to_thread(self.set_many, data, timeout, version)

  def _key(self, key: str, version: int | None) -> str:
    """Returns the key in the cluster. Django only warns of a long key, so that one is hashed."""
    made: str = self.make_key(key, version)
    self.validate_key(made)
    longest = (KEEP_ALIVE_PREFIX if _is_session(key) else "") + self._prefix + made
    if len(longest.encode()) > _KEY_BYTES_MAX:
      made = "sha256:" + hashlib.sha256(made.encode()).hexdigest()
    return self._prefix + made

  def _ttl(self, timeout: Any) -> float | None:
    """Returns None for a value that stays for ever, and 0 for one that is not to be stored."""
    seconds: float | None = self.default_timeout if timeout is DEFAULT_TIMEOUT else timeout
    return None if seconds is None else max(min(seconds, TTL_MAX), 0)

  def _set(self, key: str, value: Any, ttl: float | None, version: int | None) -> bool:
    """Returns false if the value is too large. An older one is then deleted."""
    stored = self._key(key, version)
    if ttl != 0:
      try:
        if _is_session(key):
          self._save_session(stored, value, ttl or TTL_MAX)
        else:
          self._db.put(stored, _dump(value), ttl=ttl, level=self._level)
        return True
      except Error as error:
        _leave_uncached_or_raise(key, error)
    if _is_session(key):
      self._sessions.discard(stored)
    else:
      self._db.delete(stored, level=self._level)
    return ttl == 0

  def _add_session(self, stored: str, data: Any, lifetime: float) -> bool:
    # Nobody races for the random key of a new session, and a plain write outlasts a node's death.
    if self._sessions.is_taken(stored):
      return False
    # A login adds no data, or those of the session before it, and saves the user afterwards.
    is_draft = isinstance(data, _SessionData) or (isinstance(data, dict) and not data)
    self._sessions.save(stored, _dump(data), lifetime, is_draft=is_draft)
    self._drafted = stored
    return True

  def _save_session(self, stored: str, data: Any, lifetime: float) -> None:
    value = _dump(data)
    if not isinstance(data, _SessionData) or data.origin.key != stored:
      self._sessions.save(stored, value, lifetime)
    # Equal data may have another pickle once they have been loaded.
    elif value == data.origin.value or value == _dump(_load(data.origin.value)):
      data.origin = self._sessions.keep_alive(data.origin, lifetime)
    else:
      data.origin = self._sessions.save(stored, value, lifetime, previous=data.origin)


class SessionStore(cache_engine.SessionStore):
  """The SESSION_ENGINE "slipstream_kv.django".

  Django's engine "cache" takes any error for a session that is gone, and deletes the cookie. This
  one lets the request fail, so that the user is still logged in when the nodes are back.
  """

  def load(self) -> Any:
    data = self._cache.get(self.cache_key)
    if data is None:
      self._session_key = None
    return {} if data is None else data

  async def aload(self) -> Any:
    return await asyncio.to_thread(self.load)


def _check_names(params: Mapping[str, Any]) -> None:
  """Refuses unknown OPTIONS. Of other keys it only warns, as they may be another package's."""
  if unknown := [name for name in params.get("OPTIONS", {}) if name not in _OPTIONS]:
    raise ValueError(f"unknown OPTIONS of the cache: {', '.join(map(_with_advice, unknown))}")
  for name in params:
    if name not in _SETTINGS:
      warnings.warn(f"the cache ignores its setting {_with_advice(name)}")


def _with_advice(name: str) -> str:
  """Adds the option that a name stands for, if it is another spelling or that of Node.js."""
  plain = name.replace("_", "").lower().removesuffix("ms")
  for option in _OPTIONS:
    if option.replace("_", "") == plain:
      unit = ", in seconds" if option in ("max_age", "timeout") else ""
      return f"{name} (use {option} in OPTIONS{unit})"
  return name


def _pop_level(options: dict[str, Any], name: str, default: Level,
               levels: tuple[str, ...]) -> Level:
  level: Level = options.pop(name, default)
  if level not in levels:
    raise ValueError(f"the {name} of the cache is {' or '.join(levels)}, not {level!r}")
  return level


def _pop_seconds(options: dict[str, Any], name: str, default: float) -> float:
  seconds = options.pop(name, default)
  if not isinstance(seconds, (int, float)) or not seconds > 0:
    raise ValueError(f"the {name} of the cache is a number of seconds above 0, not {seconds!r}")
  return seconds


def _leave_uncached_or_raise(key: str, error: Error) -> None:
  """Logs a value that is too large. A session has no other home, unless it is of cached_db."""
  is_only_copy = _is_session(key) and not key.startswith(_CACHED_DB_PREFIX)
  if error.reason not in _TOO_LARGE or is_only_copy:
    raise error
  # The key of a session is a secret.
  _log.warning("%s goes uncached: %s", "A session" if _is_session(key) else repr(key), error)


def _is_session(key: object) -> bool:
  return isinstance(key, str) and key.startswith(_SESSION_PREFIX)


def _is_int64(value: Any) -> bool:
  return type(value) is int and -2**63 <= value < 2**63


def _dump(value: Any) -> bytes:
  """Writes an integer in decimal, so that a node can add to it."""
  if _is_int64(value):
    return b"%d" % value
  plain = dict(value) if isinstance(value, _SessionData) else value
  return pickle.dumps(plain, pickle.HIGHEST_PROTOCOL)


def _load(value: bytes) -> Any:
  return pickle.loads(value) if value.startswith(pickle.PROTO) else int(value)
