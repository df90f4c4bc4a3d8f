"""The runtime for asyncio, on grpc.aio."""

import asyncio
import collections
import math
import weakref
from collections.abc import Callable, Coroutine
from typing import Any, Generic, TypeVar

import grpc

from . import _fork
from ._errors import Error
from ._runtime import ChannelClosed, Flag, Target, metadata, open_channel
from ._threads import look_up

T = TypeVar("T")


class AsyncioRuntime:
  """Suspends the task that waits, and runs work in the background as tasks."""

  def __init__(self) -> None:
    self._tasks: set[asyncio.Task[Any]] = set()  # An event loop holds its tasks only weakly.

  def connect(self, target: Target) -> "_Channel":
    return _fork.admit(lambda: _Channel(target))

  async def resolve(self, host: str, seconds: float) -> list[str]:
    try:
      return await asyncio.wait_for(asyncio.wrap_future(look_up(host)), seconds)
    except asyncio.TimeoutError:  # It is an OSError only from Python 3.11 on.
      raise TimeoutError(host) from None

  async def sleep(self, seconds: float, until: Flag) -> None:
    woken = asyncio.Event()
    timer = asyncio.get_running_loop().call_later(seconds, woken.set)
    try:
      with until.waking(woken.set):
        await woken.wait()
    finally:
      timer.cancel()

  def spawn(self, name: str, work: Callable[[], Coroutine[Any, Any, None]]) -> Callable[[], bool]:
    task = self.keep(asyncio.create_task(work(), name=name))
    return lambda: not task.done() and task.get_loop() is asyncio.get_running_loop()

  def jobs(self) -> "_Jobs[Any]":
    return _Jobs(self)

  def keep(self, task: asyncio.Task[T]) -> asyncio.Task[T]:
    self._tasks.add(task)
    task.add_done_callback(self._tasks.discard)
    return task


class _Jobs(Generic[T]):
  """Runs each job as a task."""

  def __init__(self, runtime: AsyncioRuntime) -> None:
    self._runtime = runtime
    self._running: set[asyncio.Task[T]] = set()
    self._ended: collections.deque[asyncio.Task[T]] = collections.deque()

  def start(self, work: Callable[[], Coroutine[Any, Any, T]]) -> None:
    task = self._runtime.keep(asyncio.create_task(work()))
    self._running.add(task)
    task.add_done_callback(self._note_end)

  async def next(self, seconds: float) -> T | None:
    if not self._ended:
      await asyncio.wait(self._running, timeout=None if seconds == math.inf else seconds,
                         return_when=asyncio.FIRST_COMPLETED)
    return self._ended.popleft().result() if self._ended else None

  def cancel(self) -> None:
    for task in self._running:
      if not task.get_loop().is_closed():
        task.cancel()

  def _note_end(self, task: asyncio.Task[T]) -> None:
    self._running.remove(task)
    self._ended.append(task)
    if not task.cancelled():
      task.exception()  # Else asyncio would log it, if the caller has left.


class _Channel:
  """A channel of grpc.aio, which belongs to the event loop that made it."""

  def __init__(self, target: Target) -> None:
    self._endpoint = target.endpoint
    self._mark = _fork.mark()
    self._loop = asyncio.get_running_loop()
    self._channel, self._methods = open_channel(grpc.aio, target)
    self._calls: set[Any] = set()
    self._streams: weakref.WeakSet[_Stream] = weakref.WeakSet()
    self._takes_calls = True
    self._is_closed = False

  def is_usable(self) -> bool:
    return self._takes_calls and self._mark[0] == 1 and self._loop is asyncio.get_running_loop()

  async def call(self, method: str, request: Any, seconds: float) -> Any:
    call = self._begin(method, request, seconds)
    self._calls.add(call)
    try:
      return await call
    except asyncio.CancelledError:
      self.explain_cancellation(is_ours=self._is_closed)
      raise
    finally:
      self._calls.remove(call)

  async def collect(self, method: str, request: Any, seconds: float,
                    count_max: int | None = None) -> list[Any]:
    call = self._begin(method, request, seconds)
    self._calls.add(call)
    responses: list[Any] = []
    try:
      while len(responses) != count_max and (response := await call.read()) is not grpc.aio.EOF:
        responses.append(response)
      return responses
    except asyncio.CancelledError:
      self.explain_cancellation(is_ours=self._is_closed)
      raise
    finally:
      call.cancel()
      self._calls.remove(call)

  def stream(self, method: str, request: Any) -> "_Stream":
    stream = _Stream(self, self._begin(method, request, None))
    self._streams.add(stream)
    return stream

  def close(self) -> None:
    self._takes_calls = False
    self._is_closed = True
    if self.can_cancel():
      for call in [*self._calls, *self._streams]:
        call.cancel()
    if self._mark[0]:
      self._channel, self._methods = None, {}  # grpc.aio closes a channel that is let go of.

  def drain(self) -> bool:
    # The calls of a loop cannot end while a fork holds it up, so there is no use in waiting.
    return True

  def vacate(self) -> bool:
    """Only its own loop could end a call, so a channel that has one stays as it is."""
    self._takes_calls = False
    if self._calls or any(stream.call for stream in list(self._streams)):
      self._takes_calls = not self._is_closed
      return False
    self.close()
    return True

  def belongings(self) -> object:
    return self, list(self._streams)

  def can_cancel(self) -> bool:
    return self._mark[0] == 1 and not self._loop.is_closed()

  def explain_cancellation(self, *, is_ours: bool) -> None:
    """Raises an Error if the library has cancelled a call, and nobody the task that awaits it.

    grpc.aio raises CancelledError in both cases.
    """
    cancelling = getattr(asyncio.current_task(), "cancelling", None)  # From Python 3.11 on.
    if is_ours and not (cancelling and cancelling()):
      raise Error("CANCELLED", "CANCELLED", "the call was cancelled", self._endpoint) from None

  def _begin(self, method: str, request: Any, seconds: float | None) -> Any:
    if not self._takes_calls:
      raise ChannelClosed
    return self._methods[method](request, timeout=seconds, metadata=metadata.get())


class _Stream:
  """Keeps its channel open.

  Attributes:
    call: None once it is cancelled, as grpc.aio runs for as long as any of its calls exists.
  """

  def __init__(self, channel: _Channel, call: Any) -> None:
    self.call = call
    self._channel = channel

  async def read(self, seconds: float) -> Any:
    if self.call is None or not self._channel.is_usable():
      raise ChannelClosed
    watchdog = asyncio.get_running_loop().call_later(seconds, self.cancel)
    try:
      response = await self.call.read()
      return None if response is grpc.aio.EOF else response
    except asyncio.CancelledError:
      self._channel.explain_cancellation(is_ours=self.call is None)
      self.cancel()  # grpc.aio leaves a call open whose read is cancelled at the wrong moment.
      raise
    finally:
      watchdog.cancel()

  def cancel(self) -> None:
    if self.call is not None and self._channel.can_cancel():
      call, self.call = self.call, None
      call.cancel()
