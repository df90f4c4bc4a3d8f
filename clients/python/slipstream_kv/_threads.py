"""Jobs on threads, so that a thread which blocks can wait for the first of several."""

import concurrent.futures
import contextvars
import math
import queue
import socket
import sys
import threading
from collections.abc import Callable, Coroutine
from typing import Any, Generic, TypeVar

from . import _fork
from ._runtime import Flag

T = TypeVar("T")
_Task = Callable[[], None]

_IDLE_SECONDS_MAX = 0.5

# In a job: the flag that cancels it. Unlike a threading.local, this also tells greenlets apart.
cancellation: contextvars.ContextVar[Flag] = contextvars.ContextVar("cancellation")


def run(coroutine: Coroutine[Any, Any, T]) -> T:
  """Runs a coroutine that waits only through a BlockingRuntime."""
  try:
    coroutine.send(None)
  except StopIteration as end:
    result: T = end.value
    return result
  raise AssertionError("a blocking call was suspended")


def look_up(host: str) -> concurrent.futures.Future[list[str]]:
  """Finds the IP addresses of a name on a thread of its own.

  getaddrinfo has no timeout, so in a pool the names that get no answer would hold up all others.
  """
  found: concurrent.futures.Future[list[str]] = concurrent.futures.Future()
  found.set_running_or_notify_cancel()

  def ask() -> None:
    try:
      entries = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
      found.set_result([str(entry[4][0]) for entry in entries])
    except (OSError, UnicodeError) as error:
      found.set_exception(error)

  threading.Thread(target=ask, name="slipstream-resolver", daemon=True).start()
  return found


def are_greenlets() -> bool:
  monkey = sys.modules.get("gevent.monkey")
  return bool(monkey and monkey.is_module_patched("threading"))


class Threads:
  """Daemon threads that stay for a moment, as a new one costs about as much as a call. Thread-safe.

  The standard pool would hold up the end of the program, and does not outlast a fork.
  """

  def __init__(self) -> None:
    self.mark = _fork.mark()
    self._idle: list[queue.SimpleQueue[_Task]] = []  # Whoever removes an inbox decides its fate.

  def start(self, task: _Task) -> None:
    if are_greenlets():
      threading.Thread(target=task, daemon=True).start()
      return
    try:
      inbox = self._idle.pop()
    except IndexError:
      inbox = queue.SimpleQueue()
      threading.Thread(target=self._serve, args=(inbox,), name="slipstream", daemon=True).start()
    inbox.put(task)

  def _serve(self, inbox: queue.SimpleQueue[_Task]) -> None:
    while True:
      try:
        inbox.get(timeout=_IDLE_SECONDS_MAX)()
        self._idle.append(inbox)
      except queue.Empty:
        try:
          return self._idle.remove(inbox)
        except ValueError:  # A task is on its way.
          pass


class ThreadJobs(Generic[T]):
  """The Jobs of _runtime.py. Cancelling them ends their calls, and lets them make no other."""

  def __init__(self, threads: Threads) -> None:
    self._threads = threads
    self._cancelled = Flag()
    self._ended: queue.SimpleQueue[T | BaseException] | queue.Queue[T | BaseException] = (
        queue.Queue() if are_greenlets() else queue.SimpleQueue())

  def start(self, work: Callable[[], Coroutine[Any, Any, T]]) -> None:

    def task() -> None:
      outer = cancellation.set(self._cancelled)
      try:
        self._ended.put(run(work()))
      except BaseException as error:
        self._ended.put(error)
      finally:
        cancellation.reset(outer)

    try:
      self._threads.start(task)
    except RuntimeError:  # No thread is to be had, as in an exit handler of Python 3.12.
      task()

  async def next(self, seconds: float) -> T | None:
    try:
      outcome = self._ended.get(timeout=None if seconds == math.inf else max(seconds, 0))
    except queue.Empty:
      return None
    if isinstance(outcome, BaseException):
      raise outcome
    return outcome

  def cancel(self) -> None:
    self._cancelled.set()
