"""The calls of the library. Reference: docs/clients.md."""

import functools
import os
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, TypeVar

import grpc

from . import _bulk, _errors
from ._connections import Connection, Connections
from ._errors import Conflict, Unavailable
from ._failover import Attempt, Effect, Failover
from ._generated import kv_pb2
from ._lock import Lock
from ._token import SessionToken
from ._values import (Bytes, Item, Level, Version, item_of, positive, to_bytes, to_duration,
                      to_level, to_operation, to_precondition, version_of)
from ._watch import Watch

T = TypeVar("T")
Key = Any  # Bytes. But the key type of a Mapping is invariant, so that would refuse a dict of str.


class Client:
  """A client of one cluster. Thread-safe; it connects at the first call, so fork before that.

  Keys and values are bytes, or text that stands for its UTF-8. All times are seconds. A call's own
  `level` and `timeout` replace those of the client. Calls raise Error and its subclasses.

  Args:
    endpoints: HOST:PORT of the nodes, the preferred one first; a list, or joined by commas.
    tls_dir: The directory with ca.crt, tls.crt and tls.key. None: no TLS.
    level: None leaves it to the node. incr, compare_and_set and lock are serial all the same.
    timeout: How long a call may take, with all its attempts.
    session_token: Whether the client reads its own writes at every node.
  """

  def __init__(self, endpoints: str | Iterable[str], *,
               tls_dir: str | os.PathLike[str] | None = None, level: Level | None = None,
               timeout: float = 10, session_token: bool = True) -> None:
    given = endpoints.split(",") if isinstance(endpoints, str) else endpoints
    names = [endpoint.strip() for endpoint in given]
    if not names or not all(names):
      raise ValueError(f"endpoints are one or more HOST:PORT, not {endpoints!r}")
    self._level = to_level(level)
    self._timeout = positive("timeout", timeout)
    self._token = SessionToken(is_kept=session_token)
    self._connections = Connections(names, None if tls_dir is None else Path(tls_dir).absolute())
    self._failover = Failover(self._connections)

  @property
  def token(self) -> str:
    """The session token. A client that is given it reads all that this one has written or read."""
    return self._token.text

  @token.setter
  def token(self, text: str) -> None:
    self._token.set(text)

  def get(self, key: Bytes, *, level: Level | None = None,
          timeout: float | None = None) -> Item | None:
    """Returns None if the key is absent, deleted or expired."""
    key = to_bytes(key)
    request = kv_pb2.GetRequest(key=key, level=self._level_or(level))
    response = self._unary("Get", request, Effect.READ, timeout, may_be_absent=True)
    return None if response is None else item_of(key, response)

  def get_many(self, keys: Iterable[Bytes], *, level: Level | None = None,
               timeout: float | None = None) -> list[Item | None]:
    """Returns what get would for each key. The timeout is for each 1,000 keys or 3 MiB."""
    if isinstance(keys, (str, bytes)):
      raise TypeError("get_many takes a list of keys")
    wanted = [to_bytes(key) for key in keys]
    items: list[Item | None] = []
    while part := wanted[len(items):len(items) + _bulk.KEY_COUNT_MAX]:
      request = kv_pb2.MultiGetRequest(keys=part, level=self._level_or(level))
      response = self._unary("MultiGet", request, Effect.READ, timeout)
      items += (item_of(key, item) if item.found else None
                for key, item in zip(part, response.items))
    return items

  def scan(self, prefix: Bytes = b"", *, start: Bytes = b"", end: Bytes = b"",
           reverse: bool = False, keys_only: bool = False,
           timeout: float | None = None) -> Iterator[Item]:
    """Yields the live keys with a prefix, from `start` to before `end`, in byte order.

    It reads one node's copy, whatever the client's level, and adds nothing to the session token.
    The timeout is for each page.
    """
    keys = kv_pb2.KeyRange(prefix=to_bytes(prefix), to=to_bytes(end), **{"from": to_bytes(start)})
    detail = kv_pb2.LIST_DETAIL_VERSIONS if keys_only else kv_pb2.LIST_DETAIL_VALUES
    request = kv_pb2.ListRequest(range=keys, reverse=reverse, detail=detail,
                                 limit=_bulk.KEY_COUNT_MAX)

    # A call for each page, so that no deadline runs while the caller is busy with an item.
    def read_page(connection: Connection, seconds: float) -> Any:
      call = connection.stub.List(request, timeout=seconds)
      try:
        return next(call, kv_pb2.ListResponse())
      finally:
        call.cancel()

    while True:
      # The page's own token is not taken. It names all that the node has, and while a member is
      # away that may be writes for which no node can vouch: the next page would be refused.
      request.token = self._token.text
      page = self._call(read_page, Effect.READ, timeout)
      yield from (item_of(item.key, item) for item in page.items)
      if not page.next_page_token:
        return
      request.page_token = page.next_page_token

  def put(self, key: Bytes, value: Bytes, *, ttl: float | None = None, level: Level | None = None,
          timeout: float | None = None) -> Version:
    """Stores a value, for `ttl` seconds or for ever."""
    request = kv_pb2.PutRequest(key=to_bytes(key), value=to_bytes(value), ttl=to_duration(ttl),
                                level=self._level_or(level))
    return version_of(self._unary("Put", request, _effect_at(request.level), timeout).version)

  def put_many(self, pairs: Mapping[Key, Bytes] | Iterable[tuple[Bytes, Bytes]], *,
               ttl: float | None = None, level: Level | None = None,
               timeout: float | None = None) -> int:
    """Stores any number of pairs through the pipeline, and returns how many.

    It is not atomic: after any error, some may be stored. The timeout is for each 4,000 pairs or
    4 MiB.
    """
    duration = to_duration(ttl)
    count = 0
    for groups, pair_count in _bulk.windows(pairs.items() if isinstance(pairs, Mapping) else pairs):
      requests = [kv_pb2.PipelineRequest(
          operations=[to_operation(key, value, duration) for key, value in group.items()],
          level=self._level_or(level)) for group in groups if group]
      self._streamed(functools.partial(_bulk.send, requests), requests, Effect.REPEATABLE, timeout)
      count += pair_count
    return count

  def delete(self, key: Bytes, *, level: Level | None = None,
             timeout: float | None = None) -> Version:
    """Deletes a key, whether or not it exists."""
    request = kv_pb2.DeleteRequest(key=to_bytes(key), level=self._level_or(level))
    return version_of(self._unary("Delete", request, _effect_at(request.level), timeout).version)

  def delete_prefix(self, prefix: Bytes, *, level: Level | None = None,
                    timeout: float | None = None) -> int:
    """Deletes the keys with a prefix that one node has. Returns how many its last attempt found.

    It is not atomic: after any error, some may be deleted.
    """
    request = kv_pb2.DeleteRangeRequest(range=kv_pb2.KeyRange(prefix=to_bytes(prefix)),
                                        level=self._level_or(level))

    def delete(connection: Connection, seconds: float) -> list[kv_pb2.DeleteRangeResponse]:
      return list(connection.stub.DeleteRange(request, timeout=seconds))[-1:]

    responses = self._streamed(delete, [request], Effect.REPEATABLE, timeout)
    return sum(response.deleted_count for response in responses)

  def touch(self, key: Bytes, ttl: float | None, *, level: Level | None = None,
            timeout: float | None = None) -> bool:
    """Gives a key a new time to live; None is for ever. Returns false if the key is absent."""
    request = kv_pb2.TouchRequest(key=to_bytes(key), ttl=to_duration(ttl),
                                  level=self._level_or(level))
    effect = _effect_at(request.level)
    return self._unary("Touch", request, effect, timeout, may_be_absent=True) is not None

  def incr(self, key: Bytes, by: int = 1, *, ttl: float | None = None, must_exist: bool = False,
           level: Level = "serial", timeout: float | None = None) -> int:
    """Adds to a decimal number and returns the sum. It is never sent twice.

    An absent key counts as 0 and gets `ttl`, or with `must_exist` raises KEY_NOT_FOUND.
    """
    request = kv_pb2.IncrementRequest(key=to_bytes(key), by=by, ttl=to_duration(ttl),
                                      must_exist=must_exist, level=to_level(level or "serial"))
    return int(self._unary("Increment", request, Effect.ONCE, timeout).value)

  def compare_and_set(self, key: Bytes, expected: Bytes | Version | None, value: Bytes | None, *,
                      ttl: float | None = None, level: Level = "serial",
                      timeout: float | None = None) -> Version | None:
    """Writes a key if it has the expected value or version; else returns None.

    None stands for an absent key: as `expected` it creates the key, as `value` it deletes it.
    """
    try:
      return self.transact({key: expected}, {key: value}, ttl=ttl, level=level or "serial",
                           timeout=timeout)[0]
    except Conflict:
      return None

  def transact(self, expect: Mapping[Key, Bytes | Version | None],
               write: Mapping[Key, Bytes | None], *, ttl: float | None = None,
               level: Level | None = None, timeout: float | None = None) -> list[Version]:
    """Makes all writes if all keys are as expected, as in compare_and_set; else raises Conflict.

    Below the level serial, which takes one key, it is atomic on one node only.
    """
    request = _transact_request(expect, write, ttl, self._level_or(level))
    effect = Effect.READ if not write else Effect.ONCE if expect else _effect_at(request.level)
    return list(map(version_of, self._unary("Transact", request, effect, timeout).versions))

  def watch(self, key: Bytes | None = None, *, prefix: Bytes = b"", present: bool = False,
            expiry: bool = False, progress: bool = False, token: str = "",
            timeout: float | None = None) -> Watch:
    """Follows a key, or all keys with a prefix. Returns when the watch has begun.

    Args:
      present: Begin with all live keys.
      expiry: Also tell when a key expires.
      progress: Give the event "current" when the watch has caught up.
      token: Go on where the watch with this Watch.token has stopped.
    """
    request = kv_pb2.WatchRequest(present=present, expiry=expiry, token=token)
    if key is None:
      request.range.prefix = to_bytes(prefix)
    elif prefix:
      raise ValueError("watch takes a key or a prefix, not both")
    else:
      request.key = to_bytes(key)
    return Watch(Failover(self._connections, self._failover.index), request, progress=progress,
                 timeout=self._timeout_or(timeout))

  def lock(self, name: Bytes, *, ttl: float = 10, wait: float | None = None) -> Lock:
    """Takes the lock that is the key `name`, and renews it until its release.

    Args:
      ttl: How long the lock outlives a holder that has died.
      wait: How long to go on trying, before LockHeld is raised. None: for ever.
    """

    def swap(expected: bytes | None, value: bytes | None, effect: Effect, seconds: float) -> int:
      request = _transact_request({name: expected}, {name: value}, ttl, kv_pb2.LEVEL_SERIAL)
      response = self._unary("Transact", request, effect, min(seconds, self._timeout))
      return int(response.versions[0].hlc)

    return Lock(swap, to_bytes(name), ttl=positive("ttl", ttl), wait=wait)

  def close(self) -> None:
    """Cancels all calls and ends all watches. Locks are left to expire."""
    self._connections.close()

  def __enter__(self) -> "Client":
    return self

  def __exit__(self, *_: object) -> None:
    self.close()

  def _level_or(self, level: Level | None) -> kv_pb2.Level:
    return self._level if level is None else to_level(level)

  def _timeout_or(self, timeout: float | None) -> float:
    return self._timeout if timeout is None else positive("timeout", timeout)

  def _unary(self, method: str, request: Any, effect: Effect, timeout: float | None,
             may_be_absent: bool = False) -> Any:
    """Returns the response; with `may_be_absent`, None in place of KEY_NOT_FOUND."""
    sent = request.token = self._token.text

    def attempt(connection: Connection, seconds: float) -> Any:
      try:
        response = getattr(connection.stub, method)(request, timeout=seconds)
      except grpc.RpcError as error:
        self._token.advance(sent, _errors.trailer(error, "slipstream-token"))
        if may_be_absent and error.code() is grpc.StatusCode.NOT_FOUND:
          return None
        raise
      self._token.advance(sent, response.token)
      return response

    return self._call(attempt, effect, timeout)

  def _streamed(self, attempt: Attempt[list[Any]], requests: list[Any], effect: Effect,
                timeout: float | None) -> list[Any]:
    """Returns the responses of `attempt`, which sends `requests`."""
    sent = self._token.text
    for request in requests:
      request.token = sent
    responses = self._call(attempt, effect, timeout)
    for response in responses:
      self._token.advance(sent, response.token)
    return responses

  def _call(self, attempt: Attempt[T], effect: Effect, timeout: float | None) -> T:
    try:
      return self._failover.call(attempt, effect, self._timeout_or(timeout))
    except Unavailable as error:
      # The writes may be lost for good, and then the token would have every later call refused.
      if error.reason == "TOKEN_AHEAD":
        self._token.set("")
      raise


def _effect_at(level: kv_pb2.Level) -> Effect:
  """Returns the effect of a plain write. Done twice, a serial one might undo another's write."""
  return Effect.ONCE if level == kv_pb2.LEVEL_SERIAL else Effect.REPEATABLE


def _transact_request(expect: Mapping[Key, Bytes | Version | None],
                      write: Mapping[Key, Bytes | None], ttl: float | None,
                      level: kv_pb2.Level) -> kv_pb2.TransactRequest:
  duration = to_duration(ttl)
  return kv_pb2.TransactRequest(
      preconditions=[to_precondition(key, expected) for key, expected in expect.items()],
      operations=[to_operation(key, value, duration) for key, value in write.items()], level=level)
