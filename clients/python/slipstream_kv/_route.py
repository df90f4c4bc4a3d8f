"""Which endpoint calls begin with, and when they return to an earlier one."""

import time
from collections.abc import Callable

import grpc

from . import _fork
from ._connections import Connection, Connections
from ._errors import Error
from ._generated import admin_pb2, kv_pb2
from ._runtime import ChannelClosed
from ._token import SessionToken

_LOOK_PAUSE_SECONDS = 2.0
_ANSWER_SECONDS_MAX = 3.0
# A node that has just met its peers does not know yet that it is behind, so it is asked twice.
_SECOND_OPINION_SECONDS = 1.0
_DISK_FREE_BYTES_MIN = 64 << 20
# A node names no phase before its first epoch.
_READY_PHASES = (admin_pb2.MEMBER_PHASE_READY, admin_pb2.MEMBER_PHASE_UNSPECIFIED)
# A node that fails so soon after a return only looked ready, and is left alone for ever longer.
_RELAPSE_SECONDS = 60.0
_HOLD_OFF_FACTOR = 4
_HOLD_OFF_SECONDS_MAX = 300.0


class Route:
  """Stays where it was moved to.

  Attributes:
    index: That of the endpoint which the next call begins with.
  """

  def __init__(self, index: int) -> None:
    self.index = index

  def begin(self, now: float) -> int:
    """Returns the index for a call that begins now. While that is 0, it need not be asked."""
    return self.index

  def move_to(self, index: int) -> None:
    """Follows a call that has met a failure."""
    self.index = index


class Failback(Route):
  """Returns to the earliest endpoint that is ready. Thread-safe.

  Calls start its looks and do not wait for them, so an idle client sends nothing.
  """

  def __init__(self, connections: Connections, token: SessionToken) -> None:
    super().__init__(0)
    self._connections = connections
    self._token = token
    self._look_at = 0.0
    self._is_looking: Callable[[], bool] = lambda: False
    self._hold_off = _LOOK_PAUSE_SECONDS
    self._returned_at: float | None = None  # None if a failure has moved the route since.

  def begin(self, now: float) -> int:
    if now >= self._look_at and self._claim_look(now):
      self._is_looking = self._connections.runtime.spawn("slipstream-failback", self._look)
    return self.index

  def move_to(self, index: int) -> None:
    now = time.monotonic()
    with _fork.mutex():
      if index == self.index:
        return
      if self._returned_at is not None:
        is_relapse = now - self._returned_at < _RELAPSE_SECONDS
        self._hold_off = (min(self._hold_off * _HOLD_OFF_FACTOR, _HOLD_OFF_SECONDS_MAX)
                          if is_relapse else _LOOK_PAUSE_SECONDS)
      self.index, self._look_at, self._returned_at = index, now + self._hold_off, None

  def _claim_look(self, now: float) -> bool:
    """Returns true to the one call that is to start a look."""
    with _fork.mutex():
      if now < self._look_at:
        return False
      self._look_at = now + _LOOK_PAUSE_SECONDS
    return not self._is_looking()

  async def _look(self) -> None:
    index = 0
    while index < self.index and not await self._is_ready(index):
      index += 1
    now = time.monotonic()
    with _fork.mutex():
      if index < self.index:
        self.index, self._returned_at = index, now
      self._look_at = max(self._look_at, now + _LOOK_PAUSE_SECONDS)

  async def _is_ready(self, index: int) -> bool:
    connection = None
    try:
      connection = await self._connections.get(index, _ANSWER_SECONDS_MAX)
      if await _reports_well(connection):
        await self._connections.sleep(_SECOND_OPINION_SECONDS)
        if await _reports_well(connection):
          request = kv_pb2.WaitRequest(token=self._token.text)
          await connection.channel.call("Wait", request, _ANSWER_SECONDS_MAX)
          return True
    except (grpc.RpcError, Error, ChannelClosed):
      pass  # Whatever keeps the node from answering, it is not ready.
    if connection is not None:
      self._connections.drop(connection)
    return False


async def _reports_well(connection: Connection) -> bool:
  status: admin_pb2.StatusResponse = await connection.channel.call(
      "Status", admin_pb2.StatusRequest(), _ANSWER_SECONDS_MAX)
  replication = status.replication
  return (not (replication.quorum_problem or replication.vote_problem or replication.catching_up)
          and status.epoch.phase in _READY_PHASES
          and (status.disk_bytes == 0 or status.disk_free_bytes >= _DISK_FREE_BYTES_MIN))
