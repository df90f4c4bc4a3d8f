"""The calls of both clients. Reference: docs/clients.md."""

import functools
import os
import re
import warnings
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping
from pathlib import Path
from typing import Any

import grpc

from . import _bulk, _errors
from ._connections import Connection, Connections
from ._errors import Conflict, Error
from ._failover import Attempt, Effect, Failover
from ._generated import kv_pb2
from ._incomplete import Incomplete, OnIncomplete, Teller, incomplete_of, refusal_of
from ._lock import Lease, Signal
from ._route import Failback
from ._runtime import Runtime
from ._token import SessionToken
from ._values import (Bytes, Item, Level, Version, item_of, positive, to_bytes, to_duration,
                      to_level, to_operation, to_precondition, version_of)
from ._watch import Watcher

Key = Any  # Bytes. But the key type of a Mapping is invariant, so that would refuse a dict of str.


class Calls:
  """Turns calls into requests, and responses into results. Client describes the arguments."""

  def __init__(self, runtime: Runtime, endpoints: str | Iterable[str],
               tls_dir: str | os.PathLike[str] | None, level: Level | None, timeout: float,
               session_token: bool, allow_behind: bool) -> None:
    given = endpoints.split(",") if isinstance(endpoints, str) else endpoints
    names = [endpoint.strip() for endpoint in given]
    if not names or not all(names):
      raise ValueError(f"endpoints are one or more HOST:PORT, not {endpoints!r}")
    for name in names:
      if "?" in name:  # gRPC takes an endpoint for a URL, and drops its query.
        warnings.warn(f"the parameters of the endpoint {name!r} are ignored: give options as "
                      "arguments of the client", stacklevel=3)
      elif re.fullmatch(r"[^:]*|https?://.*", name):
        warnings.warn(f"the endpoint {name!r} is not HOST:PORT", stacklevel=3)
    if isinstance(session_token, str):
      warnings.warn("session_token is True or False; assign a token to the attribute token",
                    stacklevel=3)
    self._level = to_level(level)
    self._allow_behind = _checked(allow_behind)
    self._timeout = positive("timeout", timeout)
    self._token = SessionToken(is_kept=session_token)
    self._connections = Connections(runtime, names,
                                    None if tls_dir is None else Path(tls_dir).absolute())
    self._failover = Failover(self._connections, Failback(self._connections, self._token),
                              self._token)

  @property
  def token(self) -> str:
    """The session token. A client that is given it reads all that this one has written or read."""
    return self._token.text

  @token.setter
  def token(self, text: str) -> None:
    self._token.set(text)

  async def get(self, key: Bytes, *, level: Level | None = None, allow_behind: bool | None = None,
                timeout: float | None = None) -> Item | None:
    """Returns None if the key is absent, deleted or expired."""
    request = kv_pb2.GetRequest()  # Keyword arguments would take twice as long.
    request.key = key = to_bytes(key)
    if level is not None or self._level:
      request.level = self._level_or(level)
    if allow_behind is not None or self._allow_behind:
      request.allow_behind = self._allow_behind_or(allow_behind)
    response = await self._unary("Get", request, Effect.READ, timeout, may_be_absent=True)
    return None if response is None else item_of(key, response)

  async def get_many(self, keys: Iterable[Bytes], *, level: Level | None = None,
                     allow_behind: bool | None = None,
                     timeout: float | None = None) -> list[Item | None]:
    """Returns what get would for each key. The timeout is for each 1,000 keys or 3 MiB."""
    if isinstance(keys, (str, bytes)):
      raise TypeError("get_many takes a list of keys")
    wanted = [to_bytes(key) for key in keys]
    items: list[Item | None] = []
    while part := wanted[len(items):len(items) + _bulk.KEY_COUNT_MAX]:
      request = kv_pb2.MultiGetRequest(keys=part, level=self._level_or(level),
                                       allow_behind=self._allow_behind_or(allow_behind))
      response = await self._unary("MultiGet", request, Effect.READ, timeout)
      items += (item_of(key, item) if item.found else None
                for key, item in zip(part, response.items))
    return items

  async def put(self, key: Bytes, value: Bytes, *, ttl: float | None = None,
                level: Level | None = None, timeout: float | None = None) -> Version:
    """Stores a value, for `ttl` seconds or for ever."""
    request = kv_pb2.PutRequest(key=to_bytes(key), value=to_bytes(value), ttl=to_duration(ttl),
                                level=self._level_or(level))
    response = await self._unary("Put", request, _effect_at(request.level), timeout)
    return version_of(response.version)

  async def put_many(self, pairs: Mapping[Key, Bytes] | Iterable[tuple[Bytes, Bytes]], *,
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
      await self._streamed(functools.partial(_bulk.send, requests), requests, timeout)
      count += pair_count
    return count

  async def delete(self, key: Bytes, *, level: Level | None = None,
                   timeout: float | None = None) -> Version:
    """Deletes a key, whether or not it exists."""
    request = kv_pb2.DeleteRequest(key=to_bytes(key), level=self._level_or(level))
    response = await self._unary("Delete", request, _effect_at(request.level), timeout)
    return version_of(response.version)

  async def delete_prefix(self, prefix: Bytes, *, level: Level | None = None,
                          allow_behind: bool | None = None,
                          on_incomplete: OnIncomplete | None = None,
                          timeout: float | None = None) -> int:
    """Deletes the keys with a prefix. Returns how many its last attempt found.

    It is not atomic: after any error, some may be deleted. If every node may lack keys, it raises
    OutcomeUnknown, or with `allow_behind` tells `on_incomplete` as scan does.
    """
    request = kv_pb2.DeleteRangeRequest(range=kv_pb2.KeyRange(prefix=to_bytes(prefix)),
                                        level=self._level_or(level),
                                        allow_behind=self._allow_behind_or(allow_behind))

    async def delete(connection: Connection, seconds: float) -> tuple[Any, Incomplete | None]:
      responses = await connection.channel.collect("DeleteRange", request, seconds)
      last = responses[-1] if responses else kv_pb2.DeleteRangeResponse()
      incomplete = incomplete_of(last, connection.endpoint)
      if incomplete and not request.allow_behind:
        raise Error("OUTCOME_UNKNOWN", "DEADLINE_EXCEEDED", incomplete.message, connection.endpoint)
      return last, incomplete

    sent = request.token = self._token.text
    last, incomplete = await self._failover.call(delete, Effect.REPEATABLE,
                                                 self._timeout_or(timeout))
    self._token.advance(sent, last.token)
    Teller("delete of a prefix", on_incomplete).note(incomplete)
    return int(last.deleted_count)

  async def touch(self, key: Bytes, ttl: float | None, *, level: Level | None = None,
                  allow_behind: bool | None = None, timeout: float | None = None) -> bool:
    """Gives a key a new time to live; None is for ever. Returns false if the key is absent."""
    request = kv_pb2.TouchRequest(key=to_bytes(key), ttl=to_duration(ttl),
                                  level=self._level_or(level),
                                  allow_behind=self._allow_behind_or(allow_behind))
    effect = _effect_at(request.level)
    return await self._unary("Touch", request, effect, timeout, may_be_absent=True) is not None

  async def incr(self, key: Bytes, by: int = 1, *, ttl: float | None = None,
                 must_exist: bool = False, level: Level = "serial",
                 allow_behind: bool | None = None, timeout: float | None = None) -> int:
    """Adds to a decimal number and returns the sum. It is never sent twice.

    An absent key counts as 0 and gets `ttl`, or with `must_exist` raises KEY_NOT_FOUND.
    """
    request = kv_pb2.IncrementRequest(key=to_bytes(key), by=by, ttl=to_duration(ttl),
                                      must_exist=must_exist, level=to_level(level or "serial"),
                                      allow_behind=self._allow_behind_or(allow_behind))
    response = await self._unary("Increment", request, Effect.ONCE, timeout)
    return int(response.value)

  async def compare_and_set(self, key: Bytes, expected: Bytes | Version | None,
                            value: Bytes | None, *, ttl: float | None = None,
                            level: Level = "serial", allow_behind: bool | None = None,
                            timeout: float | None = None) -> Version | None:
    """Writes a key if it has the expected value or version; else returns None.

    None stands for an absent key: as `expected` it creates the key, as `value` it deletes it.
    """
    try:
      versions = await self.transact({key: expected}, {key: value}, ttl=ttl,
                                     level=level or "serial", allow_behind=allow_behind,
                                     timeout=timeout)
    except Conflict:
      return None
    return versions[0]

  async def transact(self, expect: Mapping[Key, Bytes | Version | None],
                     write: Mapping[Key, Bytes | None], *, ttl: float | None = None,
                     level: Level | None = None, allow_behind: bool | None = None,
                     timeout: float | None = None) -> list[Version]:
    """Makes all writes if all keys are as expected, as in compare_and_set; else raises Conflict.

    Below the level serial, which takes one key, it is atomic on one node only.
    """
    request = _transact_request(expect, write, ttl, self._level_or(level))
    request.allow_behind = self._allow_behind_or(allow_behind)
    effect = Effect.READ if not write else Effect.ONCE if expect else _effect_at(request.level)
    response = await self._unary("Transact", request, effect, timeout)
    return list(map(version_of, response.versions))

  def _scan(self, prefix: Bytes, start: Bytes, end: Bytes, *, reverse: bool, keys_only: bool,
            allow_behind: bool | None, on_incomplete: OnIncomplete | None,
            timeout: float | None) -> Callable[[], Coroutine[Any, Any, tuple[list[Item], bool]]]:
    """Returns what reads the next page, and tells whether another follows.

    Each page has a call of its own, so that no deadline runs while the caller is busy with an item.
    """
    keys = kv_pb2.KeyRange(prefix=to_bytes(prefix), to=to_bytes(end), **{"from": to_bytes(start)})
    detail = kv_pb2.LIST_DETAIL_VERSIONS if keys_only else kv_pb2.LIST_DETAIL_VALUES
    request = kv_pb2.ListRequest(range=keys, reverse=reverse, detail=detail,
                                 limit=_bulk.KEY_COUNT_MAX,
                                 allow_behind=self._allow_behind_or(allow_behind))
    teller = Teller("scan", on_incomplete)

    async def attempt(connection: Connection, seconds: float) -> tuple[Any, Incomplete | None]:
      pages = await connection.channel.collect("List", request, seconds, count_max=1)
      page = pages[0] if pages else kv_pb2.ListResponse()
      incomplete = incomplete_of(page, connection.endpoint)
      if incomplete and not request.allow_behind:
        raise refusal_of(incomplete)
      return page, incomplete

    async def read_page() -> tuple[list[Item], bool]:
      # The page's own token is not taken. It names all that the node has, and while a member is
      # away that may be writes for which no node can vouch: the next page would be refused.
      request.token = self._token.text
      page, incomplete = await self._failover.call(attempt, Effect.READ, self._timeout_or(timeout))
      teller.note(incomplete)
      request.page_token = page.next_page_token
      return [item_of(item.key, item) for item in page.items], bool(page.next_page_token)

    return read_page

  async def _watch(self, key: Bytes | None, prefix: Bytes, *, present: bool, expiry: bool,
                   progress: bool, token: str, known: Iterable[Bytes] | None,
                   allow_behind: bool | None, on_incomplete: OnIncomplete | None,
                   timeout: float | None) -> Watcher:
    if isinstance(known, (str, bytes)):
      raise TypeError("known is a list of keys")
    request = kv_pb2.WatchRequest(present=present, expiry=expiry, token=token,
                                  allow_behind=self._allow_behind_or(allow_behind))
    if key is None:
      request.range.prefix = to_bytes(prefix)
    elif prefix:
      raise ValueError("watch takes a key or a prefix, not both")
    else:
      request.key = to_bytes(key)
    watcher = Watcher(self._failover, request, progress=progress,
                      known=None if known is None else set(map(to_bytes, known)),
                      teller=Teller("watch", on_incomplete), timeout=self._timeout_or(timeout))
    await watcher.begin()
    return watcher

  async def _lock(self, name: Bytes, ttl: float, wait: float | None, lost: Signal) -> Lease:

    async def swap(expected: bytes | None, value: bytes | None, effect: Effect,
                   seconds: float) -> int:
      request = _transact_request({name: expected}, {name: value}, ttl, kv_pb2.LEVEL_SERIAL)
      response = await self._unary("Transact", request, effect, min(seconds, self._timeout))
      return int(response.versions[0].hlc)

    lease = Lease(self._connections.runtime, swap, to_bytes(name), positive("ttl", ttl), lost)
    await lease.acquire(wait)
    return lease

  def _close(self) -> None:
    self._connections.close()

  def _level_or(self, level: Level | None) -> kv_pb2.Level:
    return self._level if level is None else to_level(level)

  def _allow_behind_or(self, allow_behind: bool | None) -> bool:
    return self._allow_behind if allow_behind is None else _checked(allow_behind)

  def _timeout_or(self, timeout: float | None) -> float:
    return self._timeout if timeout is None else positive("timeout", timeout)

  def _unary(self, method: str, request: Any, effect: Effect, timeout: float | None,
             may_be_absent: bool = False) -> Awaitable[Any]:
    """Returns the response; with `may_be_absent`, None in place of KEY_NOT_FOUND."""
    sent = request.token = self._token.text

    async def attempt(connection: Connection, seconds: float) -> Any:
      try:
        response = await connection.channel.call(method, request, seconds)
      except grpc.RpcError as error:
        self._token.advance(sent, _errors.trailer(error, "slipstream-token"))
        if may_be_absent and error.code() is grpc.StatusCode.NOT_FOUND:
          return None
        raise
      if (answered := response.token) != sent:
        self._token.advance(sent, answered)
      return response

    seconds = self._timeout if timeout is None else positive("timeout", timeout)
    return self._failover.call(attempt, effect, seconds)

  async def _streamed(self, attempt: Attempt[list[Any]], requests: list[Any],
                      timeout: float | None) -> list[Any]:
    """Returns the responses of `attempt`, which sends `requests` and may be repeated."""
    sent = self._token.text
    for request in requests:
      request.token = sent
    responses = await self._failover.call(attempt, Effect.REPEATABLE, self._timeout_or(timeout))
    for response in responses:
      self._token.advance(sent, response.token)
    return responses


def _checked(allow_behind: bool) -> bool:
  """The text "false" of a settings file must not pass for true."""
  if not isinstance(allow_behind, bool):
    raise TypeError(f"allow_behind is True or False, not {allow_behind!r}")
  return allow_behind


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
