"""A cache backend for Django, and with it a store for its sessions. Settings: docs/clients.md.

Sessions work at sites that are cut apart, so they use the level one, where the later write wins. A
save could then bring back a session that was deleted. So the delete of a session also writes a
marker, which no save touches and which outlives the session, and a read looks at both. That is
right only for keys that are never used again: all other keys are deleted without a marker.
"""

import asyncio
import functools
import os
import pickle
import threading
from collections.abc import Iterable, Mapping
from typing import Any

from django.conf import settings
from django.core.cache.backends.base import DEFAULT_TIMEOUT, BaseCache

from . import Client, Error, Level

# How the engines "cache" and "cached_db" begin their keys.
_SESSION_PREFIX = "django.contrib.sessions.cache"
_MARKER_PREFIX = "logout:"
_DAY = 24 * 3600
_TTL_MAX = 3650 * _DAY  # What a node takes.

# Django makes a backend for each thread or request, so these share their clients.
_clients_mutex = threading.Lock()


@functools.cache
def _client_of(process_id: int, endpoints: str, tls_dir: str | None, timeout: float) -> Client:
  # With a token, a node that lacks one user's write would refuse every user.
  return Client(endpoints, tls_dir=tls_dir, timeout=timeout, session_token=False)


class Cache(BaseCache):
  """The BACKEND of an entry of CACHES. Thread-safe."""

  def __init__(self, location: str | Iterable[str], params: Mapping[str, Any]) -> None:
    super().__init__(params)
    options = dict(params.get("OPTIONS", {}))
    endpoints = location if isinstance(location, str) else ",".join(location)
    self._settings = (endpoints, options.pop("tls_dir", None), options.pop("timeout", 10))
    self._prefix: str = options.pop("prefix", "django:")
    self._level: Level = options.pop("level", "one")
    self._atomic_level: Level = options.pop("atomic_level", self._level)
    self._max_age: float = options.pop("max_age", max(30 * _DAY, settings.SESSION_COOKIE_AGE))
    if options:
      raise ValueError(f"unknown OPTIONS of the cache: {', '.join(options)}")
    if self._level not in ("one", "quorum", "all"):
      raise ValueError(f"the level of the cache is one, quorum or all, not {self._level!r}")
    if _MARKER_PREFIX.startswith(self._prefix):
      raise ValueError(f"with the prefix {self._prefix!r}, clear would undo logouts")
    self._max_age = min(self._max_age, _TTL_MAX / 2)

  def get(self, key: str, default: Any = None, version: int | None = None) -> Any:
    value = self._read(key, version)
    return default if value is None else _load(value)

  def get_many(self, keys: Iterable[str], version: int | None = None) -> dict[str, Any]:
    keys = list(keys)
    plain = [key for key in keys if not _is_session(key)]
    items = self._db.get_many([self._key(key, version) for key in plain], level=self._level)
    values = {key: item.value for key, item in zip(plain, items) if item is not None}
    for key in filter(_is_session, keys):
      if (value := self._read(key, version)) is not None:
        values[key] = value
    return {key: _load(value) for key, value in values.items()}

  def has_key(self, key: str, version: int | None = None) -> bool:
    return self._read(key, version) is not None

  def set(self, key: str, value: Any, timeout: Any = DEFAULT_TIMEOUT,
          version: int | None = None) -> None:
    ttl = self._ttl(key, timeout)
    if ttl == 0:
      self._db.delete(self._key(key, version), level=self._level_of(key))
    else:
      self._db.put(self._key(key, version), _dump(value), ttl=ttl, level=self._level_of(key))

  def set_many(self, data: Mapping[str, Any], timeout: Any = DEFAULT_TIMEOUT,
               version: int | None = None) -> list[str]:
    ttl = self._ttl("", timeout)
    if ttl == 0 or any(map(_is_session, data)):
      for key, value in data.items():
        self.set(key, value, timeout, version)
    else:
      self._db.put_many(((self._key(key, version), _dump(value)) for key, value in data.items()),
                        ttl=ttl, level=self._level)
    return []

  def add(self, key: str, value: Any, timeout: Any = DEFAULT_TIMEOUT,
          version: int | None = None) -> bool:
    ttl = self._ttl(key, timeout)
    if ttl != 0 and not _is_session(key):
      return self._db.compare_and_set(self._key(key, version), None, _dump(value), ttl=ttl,
                                      level=self._atomic_level) is not None
    # Nobody races for the random key of a new session, and a plain put outlasts a node's death.
    is_new = self._read(key, version) is None
    if is_new and ttl != 0:
      self.set(key, value, timeout, version)
    return is_new

  def touch(self, key: str, timeout: Any = DEFAULT_TIMEOUT, version: int | None = None) -> bool:
    ttl = self._ttl(key, timeout)
    if ttl == 0:
      return self.delete(key, version)
    if _is_session(key) and self._read(key, version) is None:
      return False
    return self._db.touch(self._key(key, version), ttl, level=self._level_of(key))

  def incr(self, key: str, delta: int = 1, version: int | None = None) -> int:
    try:
      return self._db.incr(self._key(key, version), delta, must_exist=True,
                           level=self._atomic_level)
    except Error as error:
      if error.reason == "KEY_NOT_FOUND":
        raise ValueError(f"Key '{key}' not found") from error
      raise

  def delete(self, key: str, version: int | None = None) -> bool:
    was_there = self._read(key, version) is not None
    stored = self._key(key, version)
    if _is_session(key):
      # Longer than a session that is saved up to max_age later, at a site that is cut off.
      self._db.transact({}, {_MARKER_PREFIX + stored: b"", stored: None}, ttl=2 * self._max_age,
                        level="one")
    else:
      self._db.delete(stored, level=self._level)
    return was_there

  def clear(self) -> None:
    """Deletes all keys with the backend's prefix. Markers stay."""
    self._db.delete_prefix(self._prefix, level=self._level)

  # The asynchronous one of BaseCache reads and then writes, so it would lose increments.
  async def aincr(self, key: str, delta: int = 1, version: int | None = None) -> int:
    return await asyncio.to_thread(self.incr, key, delta, version)

  @property
  def _db(self) -> Client:
    with _clients_mutex:
      return _client_of(os.getpid(), *self._settings)

  def _key(self, key: str, version: int | None) -> str:
    made: str = self.make_key(key, version)
    self.validate_key(made)
    return self._prefix + made

  def _level_of(self, key: str) -> Level:
    return "one" if _is_session(key) else self._level

  def _ttl(self, key: str, timeout: Any) -> float | None:
    """Returns None for a value that stays for ever, and 0 for one that is not to be stored."""
    seconds: float | None = self.default_timeout if timeout is DEFAULT_TIMEOUT else timeout
    if seconds is None:
      return self._max_age if _is_session(key) else None
    return max(min(seconds, self._max_age if _is_session(key) else _TTL_MAX), 0)

  def _read(self, key: str, version: int | None) -> bytes | None:
    stored = self._key(key, version)
    if _is_session(key):
      item, marker = self._db.get_many([stored, _MARKER_PREFIX + stored], level="one")
    else:
      item, marker = self._db.get(stored, level=self._level), None
    return item.value if item is not None and marker is None else None


def _is_session(key: object) -> bool:
  return isinstance(key, str) and key.startswith(_SESSION_PREFIX)


def _dump(value: Any) -> bytes:
  """Writes an integer in decimal, so that a node can add to it."""
  if type(value) is int and -2**63 <= value < 2**63:
    return b"%d" % value
  return pickle.dumps(value, pickle.HIGHEST_PROTOCOL)


def _load(value: bytes) -> Any:
  return pickle.loads(value) if value.startswith(pickle.PROTO) else int(value)
