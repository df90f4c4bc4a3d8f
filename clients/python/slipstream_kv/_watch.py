"""A watch that outlives the nodes that serve it. The rules that it follows: docs/watch.md."""

import collections
import contextlib
import math
import time
from collections.abc import Awaitable
from typing import Any

import grpc

from . import _errors
from ._connections import Connection
from ._errors import Error, Unavailable
from ._failover import Effect, Failover
from ._generated import kv_pb2
from ._incomplete import Teller, incomplete_of, refusal_of
from ._route import Route
from ._runtime import ChannelClosed, Flag
from ._turns import pauses
from ._values import Event, item_of

_SILENCE_SECONDS_MAX = 12  # A node sends a response at least every 5 s.
# How often a watch at a node that is cut off or incomplete looks for a better one.
_LOOK_AROUND_SECONDS = 5
_PATIENCE_SECONDS = 1  # A watch that has caught up bears with an incomplete node for so long.
_LOOK_SECONDS_MAX = 2


class _Stream:
  """One call of KvService.Watch."""

  def __init__(self, connection: Connection, request: kv_pb2.WatchRequest) -> None:
    self.connection = connection
    self._call = connection.channel.stream("Watch", request)

  async def read(self, seconds: float) -> kv_pb2.WatchResponse:
    """Returns the next response. It raises like a call of a channel."""
    try:
      response: kv_pb2.WatchResponse | None = await self._call.read(seconds)
      if response is not None:
        return response
      code, message = "UNAVAILABLE", "the node has ended the watch"
    except (grpc.RpcError, Error) as cause:
      if _errors.of(cause, "").code != "CANCELLED":
        raise
      code, message = "CANCELLED", f"the watch was cancelled, or silent for {seconds:.1f} s"
    raise Error(code, code, message, self.connection.endpoint)

  def cancel(self) -> None:
    self._call.cancel()


class Watcher:
  """Turns the responses of one node after another into the events that Watch describes.

  One thread or task may take its events, and any may close it.
  """

  def __init__(self, of_client: Failover, request: kv_pb2.WatchRequest, *, progress: bool,
               known: set[bytes] | None, teller: Teller, timeout: float) -> None:
    self.token = request.token
    self._next_token = request.token  # It holds once the events that have come are handed out.
    self._connections = of_client.connections
    self._clients_route = of_client.route
    # A watch leaves a node for reasons of its own, which must not move the client's calls.
    self._route = Route(of_client.route.index)
    self._failover = Failover(self._connections, self._route, token=None)
    self._request = request
    self._progress = progress
    self._teller = teller
    self._incomplete_since = math.inf
    self._timeout = timeout
    self._closed = Flag()
    self._stream: _Stream | None = None
    self._side_calls: list[_Stream] = []  # Also those of which one is to become the stream.
    self._pauses = pauses(1.0)
    self._looked_at = -float(_LOOK_AROUND_SECONDS)
    self._events: collections.deque[Event] = collections.deque()  # Of one response.
    self._is_catching_up = True
    # The keys that the program has, if that is known, and those of them that have yet to come anew.
    self._shown = set() if known is None and request.present else known
    self._doubted: set[bytes] = set()
    # The present state lacks the deletes since this token. It is empty once they are known.
    self._deletes_token = request.token if request.present else ""

  async def begin(self) -> None:
    try:
      await self._get_through(self._take(await self._open()))
    except BaseException:
      self.close()
      raise

  def is_closed(self) -> bool:
    return self._closed.is_set or self._connections.closed.is_set

  def pop(self) -> Event | None:
    """Hands out the next event, if one has come."""
    if not self._events:
      return None
    event = self._events.popleft()
    if not self._events:
      self.token = self._next_token
    return event

  async def advance(self) -> None:
    """Takes in one response, which may have no event, or gets over one failure."""
    await self._get_through(self._take_next())

  def close(self) -> None:
    self._closed.set()
    for stream in [*self._side_calls, self._stream]:
      if stream is not None:
        stream.cancel()

  async def _get_through(self, step: Awaitable[None]) -> None:
    """Awaits a step, and gets over its failure."""
    try:
      await step
    except ChannelClosed:
      self._end_call()
    except (grpc.RpcError, Error) as cause:
      if not self.is_closed():
        await self._recover(cause)
    if self.is_closed():
      self.close()  # A call may have been opened just as the watch was closed.

  async def _take_next(self) -> None:
    await self._take(await (self._open() if self._stream is None else
                            self._stream.read(_SILENCE_SECONDS_MAX)))

  async def _open(self) -> kv_pb2.WatchResponse:
    """Begins a call at some node, and returns its first response."""
    if self._request.present and self._shown:
      self._doubted = set(self._shown)
    while True:
      try:
        self._stream, first = await self._failover.call(self._attempt, Effect.READ, self._timeout)
        return first
      except Error as error:
        if self._request.may_start_over or error.reason not in ("TOKEN_AHEAD", "TOKEN_TOO_OLD"):
          raise
        self._request.may_start_over = True
      finally:
        while self._side_calls:
          if (stream := self._side_calls.pop()) is not self._stream:
            stream.cancel()

  async def _attempt(self, connection: Connection,
                     seconds: float) -> tuple[_Stream, kv_pb2.WatchResponse]:
    if self._closed.is_set:
      raise Error("CLOSED", "CANCELLED", "the watch is closed")
    if self._request.token:
      # The node may wait some seconds for the writes of the token. So only a call that it answers
      # at once tells in time that it is frozen.
      await connection.channel.call("Wait", kv_pb2.WaitRequest(), seconds)
      seconds = _SILENCE_SECONDS_MAX
    stream = _Stream(connection, self._request)
    self._side_calls.append(stream)
    return stream, await stream.read(seconds)

  async def _recover(self, cause: Exception) -> None:
    """Prepares for the next call. Raises if that would fail like the last."""
    stream = self._stream
    self._end_call()  # It still runs if a side call has failed.
    index = self._route.index
    error = _errors.of(cause, self._connections.endpoints[index])
    if stream is None:
      goes_on = isinstance(error, Unavailable) and error.reason != "SERVER_OLD"
    elif not stream.connection.channel.is_usable():  # A fork has ended the call, not the node.
      return
    elif error.reason == "TOKEN_TOO_OLD":
      goes_on = True
    else:
      goes_on = self._failover.review(stream.connection, error)
      self._failover.leave(index)
      if self._clients_route.index != index:
        self._route.move_to(self._clients_route.index)
    if not goes_on:
      self.close()
      raise error from None
    await self._connections.runtime.sleep(next(self._pauses), self._closed)

  async def _take(self, response: kv_pb2.WatchResponse) -> None:
    assert self._stream is not None
    incomplete = incomplete_of(response, self._stream.connection.endpoint)
    is_whole = response.current and not incomplete  # Only then is a key that has not come gone.
    deleted = await self._deleted_keys() if is_whole and self._deletes_token else set()
    if response.starts_over:
      self._is_catching_up = True
      if self._shown is None:
        self._events.append(Event("reset"))
      else:
        self._doubted = set(self._shown)
    for event in response.events:
      self._show(_event_of(event))
    if is_whole:
      self._doubted |= deleted.difference(self._shown or ())
      self._deletes_token = ""
      for key in sorted(self._doubted):
        self._show(Event("delete", key))
    if is_whole or (response.current and self._request.allow_behind):
      if self._progress and self._is_catching_up:
        self._events.append(Event("current"))
      self._is_catching_up = self._request.may_start_over = False
      self._pauses = pauses(1.0)
    if response.token:
      self._request.token = response.token
      self._request.present = False
      # A later watch would not know of the deletes that this one still owes, unless it starts over.
      if not self._deletes_token and (response.starts_over or not self._doubted):
        self._next_token = response.token
      if not self._events or (response.starts_over and not is_whole):
        self.token = self._next_token
    self._teller.note(incomplete)
    now = time.monotonic()
    is_lacking = incomplete and not self._request.allow_behind
    self._incomplete_since = min(self._incomplete_since, now) if is_lacking else math.inf
    patience = 0 if self._is_catching_up else _PATIENCE_SECONDS
    is_unfit = response.cut_off or now >= self._incomplete_since + patience
    if is_unfit and now >= self._looked_at + _LOOK_AROUND_SECONDS:
      await self._look_around(response)

  async def _deleted_keys(self) -> set[bytes]:
    """Asks the watch's node, in a side call, which keys were deleted since the program's token."""
    assert self._stream is not None
    request = kv_pb2.WatchRequest()
    request.CopyFrom(self._request)
    request.token, request.present = self._deletes_token, False
    request.may_start_over = request.keys_only = True
    keys: set[bytes] = set()
    self._side_calls.append(stream := _Stream(self._stream.connection, request))
    try:
      while not self.is_closed():
        response = await stream.read(_SILENCE_SECONDS_MAX)
        if incomplete := incomplete_of(response, stream.connection.endpoint):
          raise refusal_of(incomplete)
        keys.update(event.key for event in response.events if event.deleted)
        if response.current:
          break
    except (grpc.RpcError, Error):
      raise  # _recover needs the call to judge its node.
    except BaseException:
      self._end_call()  # If the program goes on, the response that waits has to come again.
      raise
    finally:
      self._side_calls.pop().cancel()
    return keys

  def _end_call(self) -> None:
    stream, self._stream = self._stream, None
    if stream is not None:
      stream.cancel()

  def _show(self, event: Event) -> None:
    self._events.append(event)
    self._doubted.discard(event.key)
    if self._shown is not None and event.deleted:
      self._shown.discard(event.key)
    elif self._shown is not None:
      self._shown.add(event.key)

  async def _look_around(self, own: kv_pb2.WatchResponse) -> None:
    """Moves to a node of a higher rank than the one that has said `own`, if there is any."""
    assert self._stream is not None
    # The endpoint of this node is asked too, as it may stand for several.
    self._connections.renew(self._stream.connection)
    for index in range(self._connections.count):
      if await self._rank_at(index, own) > _rank_of(own):
        self._end_call()
        self._route.move_to(index)
        self._request.may_start_over = True
        break
    self._looked_at = time.monotonic()

  async def _rank_at(self, index: int, own: kv_pb2.WatchResponse) -> int:
    """Returns 0 for a node that does not answer."""
    request = kv_pb2.WatchRequest()
    request.CopyFrom(self._request)
    # A node tells of damaged keys only a watch that reads them.
    request.token, request.present, request.keys_only = "", own.HasField("incomplete"), True
    with contextlib.suppress(Error, ChannelClosed):
      connection = await self._connections.get(index, _LOOK_SECONDS_MAX)
      stream = _Stream(connection, request)
      try:
        return _rank_of(await stream.read(_LOOK_SECONDS_MAX))
      except grpc.RpcError:
        self._connections.drop(connection)  # It would back off for ever longer.
      finally:
        stream.cancel()
    return 0


def _rank_of(response: kv_pb2.WatchResponse) -> int:
  """A node is better if it reaches more voters, up to a majority, and then if it lacks nothing."""
  reach = min(response.reachable_count, response.member_count // 2 + 1)
  return 2 * reach + (not response.HasField("incomplete"))


def _event_of(event: Any) -> Event:
  item = item_of(event.key, event)
  return Event("expire" if event.expired else "delete" if event.deleted else "put", *item)
