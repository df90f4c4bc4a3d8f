"""The runtime for threads, and for the greenlets that gevent puts in their place."""

import concurrent.futures
import contextlib
import functools
import itertools
import threading
import weakref
from collections.abc import Callable, Coroutine, Iterator
from typing import Any

import grpc

from . import _fork
from ._runtime import ChannelClosed, Flag, Target, metadata, open_channel
from ._threads import ThreadJobs, Threads, are_greenlets, cancellation, look_up, run

# Only a future can be cancelled, and gRPC starts a thread for it. These methods change nothing, so
# a cancelled job leaves them to their deadline.
_READS = frozenset({"Get", "MultiGet", "Wait"})


class BlockingRuntime:
  """Blocks the thread that waits, and runs work in the background on daemon threads."""

  def __init__(self) -> None:
    self._threads = Threads()

  def connect(self, target: Target) -> "_Channel":
    kind = _GeventChannel if are_greenlets() else _Channel
    return _fork.admit(lambda: kind(target))

  async def resolve(self, host: str, seconds: float) -> list[str]:
    try:
      return look_up(host).result(seconds)
    except concurrent.futures.TimeoutError:  # It is an OSError only from Python 3.11 on.
      raise TimeoutError(host) from None

  async def sleep(self, seconds: float, until: Flag) -> None:
    woken = threading.Event()
    with until.waking(woken.set):
      woken.wait(max(seconds, 0))

  def spawn(self, name: str, work: Callable[[], Coroutine[Any, Any, None]]) -> Callable[[], bool]:
    thread = threading.Thread(target=lambda: run(work()), name=name, daemon=True)
    thread.start()
    mark = _fork.mark()
    return lambda: mark[0] == 1 and thread.is_alive()

  def jobs(self) -> ThreadJobs[Any]:
    if not self._threads.mark[0]:
      self._threads = Threads()
    return ThreadJobs(self._threads)


class _Channel:
  """A channel of gRPC's synchronous API. Thread-safe."""

  def __init__(self, target: Target) -> None:
    self.mark = _fork.mark()
    self._channel, self._methods = open_channel(grpc, target)
    self._calls: list[str] = []  # A list counts them without a mutex.
    self._streams: weakref.WeakSet[_Stream] = weakref.WeakSet()
    self._takes_calls = True

  def is_usable(self) -> bool:
    return self._takes_calls and self.mark[0] == 1

  async def call(self, method: str, request: Any, seconds: float) -> Any:
    self._calls.append(method)
    try:
      if self._needs_future(method):
        with _awaiting(self._invoke(self._methods[method].future, request, seconds)) as future:
          return future.result()
      response = self._invoke(self._methods[method], request, seconds)
      _check_job()  # Its token must not bind the client to a node that the call has left.
      return response
    finally:
      self._calls.pop()

  async def collect(self, method: str, request: Any, seconds: float,
                    count_max: int | None = None) -> list[Any]:
    self._calls.append(method)
    try:
      with _awaiting(self._open(method, request, seconds)) as call:
        responses = list(itertools.islice(call, count_max))
      call.cancel()
      return responses
    finally:
      self._calls.pop()

  def stream(self, method: str, request: Any) -> "_Stream":
    stream = _Stream(self, self._open(method, request, None))
    with _fork.mutex():
      self._streams.add(stream)
    return stream

  def close(self) -> None:
    self._takes_calls = False
    if self.mark[0]:
      with _fork.mutex():
        channel, self._channel = self._channel, None
      if channel is not None:
        channel.close()

  def drain(self) -> bool:
    self._takes_calls = False
    return not self._calls

  def vacate(self) -> bool:
    self.close()
    return True

  def belongings(self) -> object:
    return self, list(self._streams)

  def _needs_future(self, method: str) -> bool:
    return method not in _READS and cancellation.get(None) is not None

  def _open(self, method: str, request: Any, seconds: float | None) -> Any:
    """Begins a call that has several responses."""
    call = self._invoke(self._methods[method], request, seconds)
    # A strong reference would keep gRPC from cancelling a call that is let go of.
    call.add_callback(functools.partial(_end_reading, weakref.ref(call)))
    return call

  def _invoke(self, method: Callable[..., Any], request: Any, seconds: float | None) -> Any:
    _check_job()
    try:
      if self._takes_calls:
        return method(request, timeout=seconds, metadata=metadata.get())
    except ValueError:  # So gRPC refuses a call on a closed channel.
      if self._takes_calls:
        raise
    raise ChannelClosed


class _GeventChannel(_Channel):
  """Waits for gRPC on a thread of gevent's pool, so that other greenlets run meanwhile."""

  def __init__(self, target: Target) -> None:
    import gevent
    from grpc.experimental import gevent as grpc_gevent
    grpc_gevent.init_gevent()
    super().__init__(target)
    # The pool is small, and a channel with a watch would keep one of its threads from all others.
    pool = gevent.get_hub().threadpool
    pool.maxsize += 1
    weakref.finalize(self, lambda: setattr(pool, "maxsize", pool.maxsize - 1)).atexit = False

  def _needs_future(self, method: str) -> bool:
    # The futures of a channel share one thread, whereas each blocking call would take its own.
    return True


class _Stream:
  """Keeps its channel open. One thread may read it, and any may cancel it."""

  def __init__(self, channel: _Channel, call: Any) -> None:
    self._channel = channel
    self._call = call

  async def read(self, seconds: float) -> Any:
    if not self._channel.is_usable():
      raise ChannelClosed
    watchdog = threading.Timer(seconds, self.cancel)
    watchdog.daemon = True
    watchdog.start()
    try:
      with cancellation.get(Flag()).waking(self.cancel):
        return next(self._call, None)
    except ValueError:  # So gRPC refuses to read on a closed channel.
      if self._channel.is_usable():
        raise
      raise ChannelClosed from None
    finally:
      watchdog.cancel()

  def cancel(self) -> None:
    if self._channel.mark[0]:
      self._call.cancel()


def _end_reading(reference: Callable[[], Any]) -> None:
  """Wakes the reader of a call that has found no connection.

  If gRPC repeats a call that a stopping node has refused, and has no connection, it ends the call
  but never its read. Its public `cancel` does nothing once a call has ended.
  """
  if (call := reference()) is not None and call.code() is grpc.StatusCode.UNAVAILABLE:
    call._call.cancel(grpc.StatusCode.CANCELLED.value[0], "the call has ended")


def _check_job() -> None:
  if (cancelled := cancellation.get(None)) and cancelled.is_set:
    raise ChannelClosed


@contextlib.contextmanager
def _awaiting(call: Any) -> Iterator[Any]:
  """Cancels a call if the job that waits for it is cancelled, or the wait is interrupted."""
  try:
    with cancellation.get(Flag()).waking(call.cancel):
      yield call
  except BaseException:
    call.cancel()
    raise
