"""The client for programs with asyncio. Its calls: _calls.py."""

import asyncio
import os
from collections.abc import AsyncIterator, Coroutine, Generator, Iterable
from typing import Any, Generic, TypeVar

from ._asyncio import AsyncioRuntime
from ._calls import Calls
from ._incomplete import OnIncomplete
from ._lock import Lease
from ._values import Bytes, Event, Item, Level
from ._watch import Watcher


class AsyncWatch:
  """Like Watch, for `async for`. A wait for an event may be cancelled, and loses none."""

  def __init__(self, watcher: Watcher) -> None:
    self._watcher = watcher
    self._advance: asyncio.Task[None] | None = None

  @property
  def token(self) -> str:
    """Resumes a watch of the same keys behind the events that were handed out."""
    return self._watcher.token

  def __aiter__(self) -> "AsyncWatch":
    return self

  async def __anext__(self) -> Event:
    while True:
      if self._advance is not None:
        # The task outlives a wait that is cancelled. Else a program that never waits for long would
        # never notice a silent node, and never get to the end of a failover.
        await asyncio.wait([self._advance])
        advance, self._advance = self._advance, None
        if advance is not None and not advance.cancelled():
          advance.result()
      if self._watcher.is_closed():
        raise StopAsyncIteration
      if event := self._watcher.pop():
        return event
      self._advance = self._advance or asyncio.create_task(self._watcher.advance())

  async def close(self) -> None:
    """Ends the iteration."""
    self._watcher.close()
    if self._advance is not None:
      self._advance.cancel()
      await asyncio.wait([self._advance])

  async def __aenter__(self) -> "AsyncWatch":
    return self

  async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
    await self.close()


class AsyncLock:
  """Like Lock, for `async with`. A task renews it, so a blocked event loop can lose it.

  Attributes:
    fencing_token: A number that rises from grant to grant.
    lost: Set as soon as the lock is lost. Work that needs the lock must stop then.
  """

  def __init__(self, lease: Lease, lost: asyncio.Event) -> None:
    self.fencing_token = lease.fencing_token
    self.lost = lost
    self._lease = lease

  @property
  def held(self) -> bool:
    """Whether the lock is still ours. It reads the clock, so it is right also after a pause."""
    return self._lease.is_held()

  async def release(self) -> None:
    """Gives the lock back. Raises LockLost if it was lost before. A second call does nothing."""
    await self._lease.release()

  async def __aenter__(self) -> "AsyncLock":
    return self

  async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
    await self._lease.end_block(raised)


T = TypeVar("T", AsyncWatch, AsyncLock)


class Opening(Coroutine[Any, Any, T], Generic[T]):
  """A coroutine that may also stand after `async with`, in place of what it returns."""

  def __init__(self, coroutine: Coroutine[Any, Any, T]) -> None:
    self._coroutine: Coroutine[Any, Any, T] = coroutine

  def __await__(self) -> Generator[Any, None, T]:
    return self._coroutine.__await__()

  def send(self, value: Any) -> Any:
    return self._coroutine.send(value)

  def throw(self, *error: Any) -> Any:
    return self._coroutine.throw(*error)

  def close(self) -> None:
    self._coroutine.close()

  async def __aenter__(self) -> T:
    self._opened: T = await self._coroutine
    return self._opened

  async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
    await self._opened.__aexit__(kind, raised, traceback)


class AsyncClient(Calls):
  """A client for asyncio, with the arguments, the calls and the errors of Client.

  All tasks of an event loop may use it, and it may serve one loop after another. A write whose task
  is cancelled may still be done.
  """

  def __init__(self, endpoints: str | Iterable[str], *,
               tls_dir: str | os.PathLike[str] | None = None, level: Level | None = None,
               timeout: float = 10, session_token: bool = True, allow_behind: bool = False) -> None:
    super().__init__(AsyncioRuntime(), endpoints, tls_dir, level, timeout, session_token,
                     allow_behind)

  async def scan(self, prefix: Bytes = b"", *, start: Bytes = b"", end: Bytes = b"",
                 reverse: bool = False, keys_only: bool = False, allow_behind: bool | None = None,
                 on_incomplete: OnIncomplete | None = None,
                 timeout: float | None = None) -> AsyncIterator[Item]:
    """Like Client.scan, for `async for`."""
    read_page = self._scan(prefix, start, end, reverse=reverse, keys_only=keys_only,
                           allow_behind=allow_behind, on_incomplete=on_incomplete, timeout=timeout)
    has_more = True
    while has_more:
      items, has_more = await read_page()
      for item in items:
        yield item

  def watch(self, key: Bytes | None = None, *, prefix: Bytes = b"", present: bool = False,
            expiry: bool = False, progress: bool = False, token: str = "",
            known: Iterable[Bytes] | None = None, allow_behind: bool | None = None,
            on_incomplete: OnIncomplete | None = None,
            timeout: float | None = None) -> Opening[AsyncWatch]:
    """Like Client.watch, for `async with` or `await`."""

    async def begin() -> AsyncWatch:
      return AsyncWatch(await self._watch(key, prefix, present=present, expiry=expiry,
                                          progress=progress, token=token, known=known,
                                          allow_behind=allow_behind, on_incomplete=on_incomplete,
                                          timeout=timeout))

    return Opening(begin())

  def lock(self, name: Bytes, *, ttl: float = 10, wait: float | None = None) -> Opening[AsyncLock]:
    """Like Client.lock, for `async with` or `await`."""

    async def acquire() -> AsyncLock:
      lost = asyncio.Event()
      return AsyncLock(await self._lock(name, ttl, wait, lost), lost)

    return Opening(acquire())

  async def close(self) -> None:
    """Cancels all calls and ends all watches. Locks are left to expire."""
    self._close()

  async def __aenter__(self) -> "AsyncClient":
    return self

  async def __aexit__(self, *_: object) -> None:
    await self.close()
