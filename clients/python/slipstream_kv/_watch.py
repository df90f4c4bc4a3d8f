"""A watch that outlives the nodes that serve it. The rules that it follows: docs/watch.md."""

import collections
import contextlib
import threading
import time
from typing import Any

import grpc

from . import _errors
from ._connections import Connection
from ._errors import Error, Unavailable
from ._failover import Effect, Failover, pauses
from ._generated import kv_pb2
from ._values import Event, item_of

_SILENCE_SECONDS_MAX = 12  # A node sends a response at least every 5 s.
_LOOK_AROUND_SECONDS = 5  # How often a watch at a node that is cut off looks for a better one.
_LOOK_SECONDS_MAX = 2


class _Stream:
  """One call of KvService.Watch."""

  def __init__(self, connection: Connection, request: kv_pb2.WatchRequest) -> None:
    self.connection = connection
    self._call = connection.stub.Watch(request)

  def read(self, seconds: float) -> kv_pb2.WatchResponse:
    """Returns the next response. Raises grpc.RpcError or Error."""
    watchdog = threading.Timer(seconds, self.cancel)
    watchdog.daemon = True
    watchdog.start()
    try:
      response: kv_pb2.WatchResponse = next(self._call)
      return response
    except StopIteration:
      code, message = "UNAVAILABLE", "the node has ended the watch"
    except grpc.RpcError as error:
      if error.code() is not grpc.StatusCode.CANCELLED:
        raise
      code, message = "CANCELLED", f"the watch was cancelled, or silent for {seconds:.1f} s"
    finally:
      watchdog.cancel()
    raise Error(code, code, message, self.connection.endpoint)

  def cancel(self) -> None:
    self._call.cancel()


class Watch:
  """An iterator of events: see Client.watch. One thread may iterate, and any may close it.

  It goes on at another node when its node fails, for as long as it takes. An event may then come
  again. If changes are lost, all live keys come anew. A watch with `present` then also gives a
  "delete" for each key that is gone. One without it first gives a "reset": forget all keys.

  Attributes:
    token: Resumes a watch of the same keys behind the events that were handed out.
  """

  def __init__(self, failover: Failover, request: kv_pb2.WatchRequest, *, progress: bool,
               timeout: float) -> None:
    self.token = request.token
    self._failover = failover
    self._request = request
    self._progress = progress
    self._timeout = timeout
    self._closed = threading.Event()
    self._stream: _Stream | None = None
    self._pauses = pauses(1.0)
    self._looked_at = -float(_LOOK_AROUND_SECONDS)
    self._events: collections.deque[Event] = collections.deque()  # Of one response.
    self._is_catching_up = True
    # With `present`: the live keys that were shown, and those of them that have yet to come anew.
    self._shown: set[bytes] | None = set() if request.present else None
    self._doubted: set[bytes] = set()
    self._take(self._open())

  def __iter__(self) -> "Watch":
    return self

  def __next__(self) -> Event:
    while not self._is_closed():
      if self._events:
        event = self._events.popleft()
        if not self._events:
          self.token = self._request.token
        return event
      try:
        self._take(self._open() if self._stream is None else self._stream.read(
            _SILENCE_SECONDS_MAX))
      except (grpc.RpcError, Error) as cause:
        if not self._is_closed():
          self._recover(cause)
    self.close()  # A call may have been opened just as another thread closed the watch.
    raise StopIteration

  def close(self) -> None:
    """Ends the iteration."""
    self._closed.set()
    if stream := self._stream:
      stream.cancel()

  def __enter__(self) -> "Watch":
    return self

  def __exit__(self, *_: object) -> None:
    self.close()

  def _is_closed(self) -> bool:
    return self._closed.is_set() or self._failover.connections.closed.is_set()

  def _open(self) -> kv_pb2.WatchResponse:
    """Begins a call at some node, and returns its first response."""
    if self._request.present and self._shown:  # The present state has broken off.
      self._doubted = set(self._shown)
    while True:
      try:
        return self._failover.call(self._attempt, Effect.READ, self._timeout)
      except Error as error:
        if self._request.may_start_over or error.reason not in ("TOKEN_AHEAD", "TOKEN_TOO_OLD"):
          raise
        self._request.may_start_over = True

  def _attempt(self, connection: Connection, seconds: float) -> kv_pb2.WatchResponse:
    if self._closed.is_set():
      raise Error("CLOSED", "CANCELLED", "the watch is closed")
    if self._request.token:
      # The node may wait some seconds for the writes of the token. So only a call that it answers
      # at once tells in time that it is frozen.
      connection.stub.Wait(kv_pb2.WaitRequest(), timeout=seconds)
      seconds = _SILENCE_SECONDS_MAX
    stream = _Stream(connection, self._request)
    response = stream.read(seconds)
    if self._request.expiry and not response.expiry:
      stream.cancel()
      raise _errors.server_old(connection.endpoint)
    self._stream = stream
    return response

  def _recover(self, cause: Exception) -> None:
    """Prepares for the next call. Raises if that would fail like the last."""
    stream, self._stream = self._stream, None
    error = self._failover.explain(cause, stream.connection if stream else None)
    if stream is None:
      goes_on = isinstance(error, Unavailable) and error.reason != "SERVER_OLD"
    else:
      goes_on = (error.reason == "TOKEN_TOO_OLD" or
                 self._failover.leave(self._failover.index, stream.connection, error))
    if not goes_on:
      self.close()
      raise error from None
    self._closed.wait(next(self._pauses))

  def _take(self, response: kv_pb2.WatchResponse) -> None:
    if response.starts_over:
      self._is_catching_up = True
      if self._shown is None:
        self._events.append(Event("reset"))
      else:
        self._doubted = set(self._shown)
    for event in response.events:
      self._show(_event_of(event))
    if response.current:
      for key in sorted(self._doubted):
        self._show(Event("delete", key))
      if self._progress and self._is_catching_up:
        self._events.append(Event("current"))
      self._is_catching_up = self._request.may_start_over = False
      self._pauses = pauses(1.0)
    if response.token:
      self._request.token = response.token
      self._request.present = False
      if not self._events or (response.starts_over and not response.current):
        self.token = response.token
    if response.cut_off and time.monotonic() >= self._looked_at + _LOOK_AROUND_SECONDS:
      self._look_around(response.reachable_count)

  def _show(self, event: Event) -> None:
    self._events.append(event)
    self._doubted.discard(event.key)
    if self._shown is not None and event.deleted:
      self._shown.discard(event.key)
    elif self._shown is not None:
      self._shown.add(event.key)

  def _look_around(self, reachable_count: int) -> None:
    """Moves to a node that reaches more voters than this one, if there is any."""
    for index in range(self._failover.connections.count):
      if index != self._failover.index and self._reachable_count_at(index) > reachable_count:
        if self._stream is not None:
          self._stream.cancel()
        self._stream = None
        self._failover.index = index
        self._request.may_start_over = True
        break
    self._looked_at = time.monotonic()

  def _reachable_count_at(self, index: int) -> int:
    """Returns 0 for a node that does not answer."""
    request = kv_pb2.WatchRequest()
    request.CopyFrom(self._request)
    request.token, request.present = "", False
    connections = self._failover.connections
    with contextlib.suppress(grpc.RpcError, Error, ValueError):  # The last: the client is closed.
      connection = connections.get(index)
      stream = _Stream(connection, request)
      try:
        return stream.read(_LOOK_SECONDS_MAX).reachable_count
      except grpc.RpcError:
        connections.drop(connection)  # It would back off for ever longer.
      finally:
        stream.cancel()
    return 0


def _event_of(event: Any) -> Event:
  item = item_of(event.key, event)
  return Event("expire" if event.expired else "delete" if event.deleted else "put", *item)
