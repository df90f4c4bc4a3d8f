"""Brings gRPC through a fork, or finds out in the child that it has not come through.

A child has none of gRPC's threads, and shares its sockets and its epoll instance with the parent.
So before a fork the library lets its calls end, and closes all its channels. Parent and child then
connect anew. What else it takes depends on the version of gRPC:

* A recent one stops when its last channel is closed, and the fork waits for that. Not all its
  builds have handlers for a fork.
* An older one keeps its epoll instance when it stops. So it is kept running, and its own handlers
  renew that instance and the threads in the child. But no channel may be left at the fork. A
  channel keeps gRPC's event engine running, whose threads the handlers stop and do not join. A
  thread that ends takes a spin lock of Abseil, and a child that inherits the lock held can never
  use gRPC on a new thread.

Both fail if something else in the program is using gRPC. A call would then hang, whatever its
deadline, and might take events that are meant for the parent. So the child does not try: it looks
whether it has the threads that gRPC had in the parent, and whether a new thread can enter gRPC.
"""

import atexit
import contextlib
import ctypes
import gc
import inspect
import mmap
import os
import sys
import threading
import time
import traceback
import weakref
from _thread import start_new_thread
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple, Protocol, TypeVar

import grpc
from grpc._cython import cygrpc

from ._errors import Error
from ._runtime import BACKOFF_SECONDS_MAX, ChannelClosed

_STOPS_CLEANLY = tuple(map(int, grpc.__version__.split(".")[:2])) >= (1, 67)
_TASKS = Path("/proc/self/task")
_MADV_WIPEONFORK = 18
_TIMER_THREAD = "grpc_global_tim"  # The first to end when gRPC stops.
_GRPC_THREADS = frozenset({_TIMER_THREAD, "event_engine", "timer_manager", "lifeguard",
                           "grpc_shutdown"})
_AIO_THREAD = "(_poll_wrapper)"  # This one is Python's, and no handler starts it again.

_CALLS_SECONDS_MAX = 2.0  # For calls to end, before they are cancelled.
_TURN_SECONDS = 0.3  # For the calls that one fork has held up, before the next one holds them.
_REACTION_SECONDS_MAX = 1.0  # For a thread to do what it was just told to.
_STOP_SECONDS_MAX = 10.0  # For gRPC to stop, once it has begun to. It takes about a second.


class Resident(Protocol):
  """A channel, as a fork sees it. Any thread may call these methods."""

  def drain(self) -> bool:
    """Refuses new calls, and returns whether all calls but watches have ended."""

  def vacate(self) -> bool:
    """Closes the channel, and returns whether that was possible."""

  def belongings(self) -> object:
    """Returns what refers to all its objects of gRPC."""


R = TypeVar("R", bound=Resident)


class _IdleChannel:
  """Keeps the event engine of an older gRPC running from one fork to the next.

  Else the engine would stop and start with the connections, and the fork handlers that run for a
  subprocess could meet it half way.
  """

  def __init__(self) -> None:
    # No call makes it connect. One of the public API would upset gRPC's count for gevent.
    self._channel = cygrpc.Channel(b"unix:/dev/null", (), None)
    self.is_open = True

  def drain(self) -> bool:
    return True

  def vacate(self) -> bool:
    self.is_open = False
    self._channel.close(cygrpc.StatusCode.cancelled, "a fork is near")
    return True

  def belongings(self) -> object:
    return self


class _Thread(NamedTuple):
  name: str
  is_at_work: bool
  has_used_cpu: bool  # For a tick of the clock or more.

  @property
  def is_starting(self) -> bool:
    return self.is_at_work and not self.has_used_cpu


class _Process:
  """What the library knows of one process."""

  def __init__(self, parent: "_Process | None") -> None:
    self.id = os.getpid()
    self.mark = _new_mark()
    self.mutex = threading.RLock()  # The garbage collector may run code that takes it again.
    self.residents: weakref.WeakSet[Resident] = weakref.WeakSet()
    self.forking_threads: set[int] = set()
    self.has_connected = False  # Since a fork last closed all channels.
    self.turn_ends_at = 0.0  # By the monotonic clock.
    # A completion queue, which keeps an older gRPC running without its event engine.
    self.grpc_queue: Any = parent.grpc_queue if parent else None
    self.idle_channel: _IdleChannel | None = None
    self.has_started_probe = False
    self.has_passed_probe = self.grpc_queue is None
    # The threads that gRPC runs, and those that it ran in the parent and have not been seen here.
    self.grpc_threads: set[str] = set(parent.grpc_threads) if parent else set()
    self.missing_threads: set[str] = self.grpc_threads | parent.missing_threads if parent else set()
    self.patience = _REACTION_SECONDS_MAX
    self.children: dict[int, _Process] = {}


def _new_mark() -> mmap.mmap:
  mark = mmap.mmap(-1, 1, access=mmap.ACCESS_COPY)
  if sys.platform == "linux":
    with contextlib.suppress(OSError):  # Before Linux 4.14, only _process clears it.
      mark.madvise(_MADV_WIPEONFORK)
  mark[0] = 1
  return mark


_last_seen = _Process(None)


def mark() -> mmap.mmap:
  """Returns a byte that is 1 here, and 0 in a child. Each call reads it, so getpid would show."""
  return _process().mark


def mutex() -> contextlib.AbstractContextManager[object]:
  """Returns a mutex for short sections that do not wait. No fork leaves it locked."""
  return _process().mutex


def refuse_during_fork() -> None:
  """Raises ChannelClosed while a fork is being prepared."""
  if _process().forking_threads:
    raise ChannelClosed


def admit(open_channel: Callable[[], R]) -> R:
  """Opens a channel. Raises ChannelClosed while a fork is being prepared, or the Error FORKED."""
  process = _process()
  if process.missing_threads:
    _check_threads(process)
  with process.mutex:
    refuse_during_fork()
    if not _STOPS_CLEANLY:
      _keep_grpc_running(process)
    channel = open_channel()
    process.residents.add(channel)
    process.has_connected = True
    process.grpc_threads.add(_TIMER_THREAD)
    return channel


def _keep_grpc_running(process: _Process) -> None:
  if process.grpc_queue is None:
    process.grpc_queue = cygrpc.CompletionQueue()
    _keep_for_ever(process.grpc_queue)
  if process.idle_channel is None or not process.idle_channel.is_open:
    process.idle_channel = _IdleChannel()
    process.residents.add(process.idle_channel)


def _process() -> _Process:
  """It goes by the process's ID, as a server such as uWSGI forks without telling Python."""
  global _last_seen
  seen = _last_seen
  if seen.id == os.getpid():
    return seen
  # Their destructors would close the parent's connections, or wait for the parent's threads.
  _abandon_channels(seen)
  seen.mark[0] = 0
  _last_seen = seen.children.setdefault(os.getpid(), _Process(seen))
  return _last_seen


def _check_threads(process: _Process) -> None:
  # A new thread takes its name only when it first runs.
  if not (_wait(lambda: process.missing_threads <= _grpc_threads().keys(), process.patience)
          and _can_enter_grpc(process)):
    process.patience = 0
    raise Error("FORKED", "FAILED_PRECONDITION",
                "gRPC was in use when this process was forked, and cannot run in it. Fork before "
                "gRPC is used, or start the process by another method, such as spawn")
  process.missing_threads = set()


def _can_enter_grpc(process: _Process) -> bool:
  """Returns whether a new thread gets through a mutex of gRPC.

  The probe releases the GIL. To open a channel does not, so that would hang the whole process.
  """

  def probe() -> None:
    process.grpc_queue.shutdown()  # It may be repeated, and gRPC keeps running.
    process.has_passed_probe = True

  with process.mutex:
    if not process.has_passed_probe and not process.has_started_probe:
      monkey = sys.modules.get("gevent.monkey")
      start = monkey.get_original("_thread", "start_new_thread") if monkey else start_new_thread
      try:
        start(probe, ())
      except RuntimeError:  # No thread is to be had, as in an exit handler of Python 3.12.
        return True
      process.has_started_probe = True
  return _wait(lambda: process.has_passed_probe, process.patience)


def _prepare() -> None:
  # subprocess forks only to run another program, and so has no need to disturb the calls.
  callers = traceback.walk_stack(inspect.currentframe())
  if any(frame.f_code.co_name == "_execute_child" for frame, _ in callers):
    return
  process = _process()
  if process.has_connected:
    # Else a row of forks, as for a pool, would keep a lock's renewal from ever getting through.
    time.sleep(max(0.0, process.turn_ends_at - time.monotonic()))
  with process.mutex:
    process.forking_threads.add(threading.get_ident())
    residents = list(process.residents)
  _wait(lambda: all([resident.drain() for resident in residents]), _CALLS_SECONDS_MAX)
  is_vacated = all([resident.vacate() for resident in residents])
  if not _TASKS.exists():
    return
  if process.has_connected and is_vacated:
    _wait(lambda: all(resident.drain() for resident in residents), _REACTION_SECONDS_MAX)
    _await_rest()
  process.has_connected = not is_vacated
  # Other code may just have started gRPC, whose threads take their names only when they first run.
  _wait(lambda: not any(thread.is_starting for thread in _other_threads()), _REACTION_SECONDS_MAX)
  process.grpc_threads = set(_grpc_threads()) | ({_AIO_THREAD} if _is_aio_running() else set())


def _await_rest() -> None:
  """Waits until gRPC has stopped, or is so quiet that its handlers will act."""
  if _is_aio_running():
    gc.collect()  # grpc.aio polls for as long as any of its calls exists, even as garbage.
  if not _STOPS_CLEANLY:
    # The timer of a failed connection outlives its channel. If it fires during gRPC's handlers,
    # they and its callback wait for each other for ever. The event engine stops after the last
    # timer. By then the threads that have served the closed channels have ended too.
    time.sleep(1.3 * BACKOFF_SECONDS_MAX)
    _wait(lambda: not any(_grpc_threads().values()), _REACTION_SECONDS_MAX)
  elif _wait(lambda: _TIMER_THREAD not in _grpc_threads(), _REACTION_SECONDS_MAX):
    _wait(lambda: not _grpc_threads(), _STOP_SECONDS_MAX)


def _resume() -> None:
  process = _process()
  process.turn_ends_at = time.monotonic() + _TURN_SECONDS
  process.forking_threads.discard(threading.get_ident())


def _end() -> None:
  """Leaves gRPC's destructors nothing to do, as they cannot wait once gevent is torn down."""
  _abandon_channels(_process())
  if "gevent.monkey" in sys.modules:
    gc.collect()  # A call that has failed refers to itself.


def _is_aio_running() -> bool:
  return any(thread.name.endswith(_AIO_THREAD) for thread in threading.enumerate())


def _grpc_threads() -> dict[str, bool]:
  """Returns the names of gRPC's threads, and for each whether one of them is at work."""
  threads: dict[str, bool] = {}
  for thread in _other_threads():
    if thread.name in _GRPC_THREADS:
      threads[thread.name] = threads.get(thread.name, False) or thread.is_at_work
  return threads


def _other_threads() -> Iterator[_Thread]:
  # A listing can break off at a thread that ends, so there are two.
  for task in {*_TASKS.glob("*"), *_TASKS.glob("*")} - {_TASKS / str(threading.get_native_id())}:
    try:
      status = (task / "stat").read_text(errors="replace")
    except (FileNotFoundError, ProcessLookupError):
      continue  # It has just ended.
    name, _, rest = status.partition("(")[2].rpartition(") ")
    if fields := rest.split():
      yield _Thread(name, is_at_work=fields[0] != "S", has_used_cpu=fields[11:13] != ["0", "0"])


def _wait(condition: Callable[[], bool], seconds: float) -> bool:
  """Polls, as nothing announces what is awaited here. Returns whether it has come about."""
  deadline = time.monotonic() + seconds
  while not condition():
    if time.monotonic() >= deadline:
      return False
    time.sleep(0.005)
  return True


def _abandon_channels(process: _Process) -> None:
  _keep_for_ever([resident.belongings() for resident in list(process.residents)])


def _keep_for_ever(kept: object) -> None:
  """Not even the end of the interpreter destroys what is kept."""
  ctypes.pythonapi.Py_IncRef(ctypes.py_object(kept))


if hasattr(os, "register_at_fork"):
  os.register_at_fork(before=_prepare, after_in_parent=_resume, after_in_child=_process)
atexit.register(_end)
