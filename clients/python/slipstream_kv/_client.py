"""The client for programs with threads or with gevent. Its calls: _calls.py."""

import functools
import inspect
import os
import threading
from collections.abc import Callable, Coroutine, Iterable, Iterator
from typing import Any, Concatenate, ParamSpec, TypeVar

from ._blocking import BlockingRuntime
from ._calls import Calls
from ._incomplete import OnIncomplete
from ._lock import Lease
from ._threads import run
from ._values import Bytes, Event, Item, Level
from ._watch import Watcher

P = ParamSpec("P")
T = TypeVar("T")


class Watch:
  """An iterator of events: see Client.watch. One thread may iterate, and any may close it.

  It goes on at another node when its node fails, for as long as it takes. An event may then come
  again. If changes are lost, all live keys come anew. A watch with `present` or `known` then also
  gives a "delete" for each key that is gone. Any other first gives a "reset": forget all keys.

  While its node may lack keys, it makes up no delete. Without `allow_behind` it also gives no
  "current", and looks for a node that lacks none.
  """

  def __init__(self, watcher: Watcher) -> None:
    self._watcher = watcher

  @property
  def token(self) -> str:
    """Resumes a watch of the same keys behind the events that were handed out."""
    return self._watcher.token

  def __iter__(self) -> "Watch":
    return self

  def __next__(self) -> Event:
    while not self._watcher.is_closed():
      if event := self._watcher.pop():
        return event
      run(self._watcher.advance())
    raise StopIteration

  def close(self) -> None:
    """Ends the iteration."""
    self._watcher.close()

  def __enter__(self) -> "Watch":
    return self

  def __exit__(self, *_: object) -> None:
    self.close()


class Lock:
  """A lock that is held: see Client.lock. A `with` block releases it at its end. Thread-safe.

  Attributes:
    fencing_token: A number that rises from grant to grant. Hand it to what the lock protects, so
      that a holder who was paused for too long can be refused there.
  """

  def __init__(self, lease: Lease, lost: threading.Event) -> None:
    self.fencing_token = lease.fencing_token
    self._lease = lease
    self._lost = lost

  @property
  def held(self) -> bool:
    """Whether the lock is still ours. It reads the clock, so it is right also after a pause."""
    return self._lease.is_held()

  @property
  def lost(self) -> threading.Event:
    """Set as soon as the lock is lost. Work that needs the lock must stop then."""
    self._lease.is_held()  # A forked process has no thread that would set the event.
    return self._lost

  def release(self) -> None:
    """Gives the lock back. Raises LockLost if it was lost before. A second call does nothing."""
    run(self._lease.release())

  def __enter__(self) -> "Lock":
    return self

  def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
    run(self._lease.end_block(raised))


def _blocking(call: Callable[Concatenate[Calls, P], Coroutine[Any, Any, T]]
              ) -> Callable[Concatenate["Client", P], T]:
  """Returns a method of Client with the arguments and the documentation of one of Calls."""

  @functools.wraps(call)
  def method(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> T:
    return run(call(self._calls, *args, **kwargs))

  # Else pickle would look for the method in Calls, and help would name it so.
  method.__module__, method.__qualname__ = __name__, f"Client.{call.__name__}"
  # Tools that unwrap the method, as unittest.mock does, would take it for a coroutine function.
  del vars(method)["__wrapped__"]
  vars(method)["__signature__"] = inspect.signature(call)
  return method


class Client:
  """A client of one cluster. It connects at the first call. Thread-safe, and it outlasts a fork.

  Keys and values are bytes, or text that stands for its UTF-8. All times are seconds. A call's own
  `level`, `timeout` and `allow_behind` replace those of the client. Calls raise Error and its
  subclasses.

  Args:
    endpoints: HOST:PORT or unix:PATH of the nodes, the preferred one first; a list, or joined by
      commas.
    tls_dir: The directory with ca.crt, tls.crt and tls.key. None: no TLS.
    level: None leaves it to the node. incr, compare_and_set and lock are serial all the same.
    timeout: How long a call may take, with all its attempts.
    session_token: Whether the client reads its own writes at every node.
    allow_behind: Whether calls accept the copy of a node that may lack writes. A lock never does.
  """

  def __init__(self, endpoints: str | Iterable[str], *,
               tls_dir: str | os.PathLike[str] | None = None, level: Level | None = None,
               timeout: float = 10, session_token: bool = True, allow_behind: bool = False) -> None:
    self._calls = Calls(BlockingRuntime(), endpoints, tls_dir, level, timeout, session_token,
                        allow_behind)

  @property
  def token(self) -> str:
    """The session token. A client that is given it reads all that this one has written or read."""
    return self._calls.token

  @token.setter
  def token(self, text: str) -> None:
    self._calls.token = text

  get = _blocking(Calls.get)
  get_many = _blocking(Calls.get_many)
  put = _blocking(Calls.put)
  put_many = _blocking(Calls.put_many)
  delete = _blocking(Calls.delete)
  delete_prefix = _blocking(Calls.delete_prefix)
  touch = _blocking(Calls.touch)
  incr = _blocking(Calls.incr)
  compare_and_set = _blocking(Calls.compare_and_set)
  transact = _blocking(Calls.transact)

  def scan(self, prefix: Bytes = b"", *, start: Bytes = b"", end: Bytes = b"",
           reverse: bool = False, keys_only: bool = False, allow_behind: bool | None = None,
           on_incomplete: OnIncomplete | None = None,
           timeout: float | None = None) -> Iterator[Item]:
    """Yields the live keys with a prefix, from `start` to before `end`, in byte order.

    It reads one node's copy, whatever the client's level, and adds nothing to the session token.
    The timeout is for each page. It fails rather than leave a key out. With `allow_behind` it goes
    on, and calls `on_incomplete` or else logs a warning.
    """
    read_page = self._calls._scan(prefix, start, end, reverse=reverse, keys_only=keys_only,
                                  allow_behind=allow_behind, on_incomplete=on_incomplete,
                                  timeout=timeout)
    has_more = True
    while has_more:
      items, has_more = run(read_page())
      yield from items

  def watch(self, key: Bytes | None = None, *, prefix: Bytes = b"", present: bool = False,
            expiry: bool = False, progress: bool = False, token: str = "",
            known: Iterable[Bytes] | None = None, allow_behind: bool | None = None,
            on_incomplete: OnIncomplete | None = None, timeout: float | None = None) -> Watch:
    """Follows a key, or all keys with a prefix. Returns when the watch has begun.

    Args:
      present: Begin with all live keys.
      expiry: Also tell when a key expires.
      progress: Give the event "current" when the watch has caught up.
      token: Go on where the watch with this Watch.token has stopped.
      known: The keys that the program has from an earlier watch, to be told which are gone.
      on_incomplete: Hears when the node may lack keys, in place of a warning in the log.
    """
    return Watch(run(self._calls._watch(key, prefix, present=present, expiry=expiry,
                                        progress=progress, token=token, known=known,
                                        allow_behind=allow_behind, on_incomplete=on_incomplete,
                                        timeout=timeout)))

  def lock(self, name: Bytes, *, ttl: float = 10, wait: float | None = None) -> Lock:
    """Takes the lock that is the key `name`, and renews it until its release.

    Args:
      ttl: How long the lock outlives a holder that has died.
      wait: How long to go on trying, before LockHeld is raised. None: for ever.
    """
    lost = threading.Event()
    return Lock(run(self._calls._lock(name, ttl, wait, lost)), lost)

  def close(self) -> None:
    """Cancels all calls and ends all watches. Locks are left to expire."""
    self._calls._close()

  def __enter__(self) -> "Client":
    return self

  def __exit__(self, *_: object) -> None:
    self.close()
