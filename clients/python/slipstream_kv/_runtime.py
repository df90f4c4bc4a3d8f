"""What the rules of the library need from the program that runs them.

Calls, failover, watches and locks are written once, as coroutines that wait only through a Runtime.
The runtime of _asyncio.py suspends them. That of _blocking.py blocks the thread instead, so there a
coroutine runs to its end in one step, without an event loop.
"""

import contextlib
import contextvars
import re
import types
from collections.abc import Callable, Coroutine, Iterator
from typing import Any, NamedTuple, Protocol, TypeVar

import grpc

from ._generated import admin_pb2_grpc, kv_pb2_grpc

T = TypeVar("T")

# The longest pause before gRPC itself tries a connection again. It adds up to a fifth by chance.
BACKOFF_SECONDS_MAX = 1

# What each call of a channel sends along.
metadata: contextvars.ContextVar[tuple[tuple[str, str], ...] | None] = contextvars.ContextVar(
    "metadata", default=None)

_OPTIONS = (
    # Nodes permit a ping every two seconds, also on an idle connection.
    ("grpc.keepalive_time_ms", 5_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),  # What later versions of gRPC go by.
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_receive_message_length", 16 << 20),
    # gRPC sends a call again that has crossed the closing of an old connection, if it still has it.
    ("grpc.per_rpc_retry_buffer_size", 16 << 20),
    # A name's DNS record must not bring a policy that repeats calls.
    ("grpc.service_config_disable_resolution", 1),
    ("grpc.enable_http_proxy", 0),
    # Else a new channel would inherit the backoff of the one that it replaces.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.max_reconnect_backoff_ms", 1000 * BACKOFF_SECONDS_MAX),  # A fork waits for it.
)


class Target(NamedTuple):
  """Where a channel leads.

  Attributes:
    addresses: What gRPC is to connect to, in its notation. If empty, it resolves the endpoint.
  """
  endpoint: str
  addresses: str
  tls_files: list[bytes] | None


class ChannelClosed(Exception):
  """A call was not sent, as the client is closed or a fork is near. Or its job is cancelled."""


class Flag:
  """An event that is set once. It has no mutex and no event loop, so it outlasts a fork."""

  def __init__(self) -> None:
    self.is_set = False
    self._wakers: list[Callable[[], None]] = []

  def set(self) -> None:
    self.is_set = True
    for wake in list(self._wakers):
      wake()

  @contextlib.contextmanager
  def waking(self, wake: Callable[[], None]) -> Iterator[None]:
    """Calls `wake` if the flag is set before the end of the block."""
    self._wakers.append(wake)
    try:
      if self.is_set:
        wake()
      yield
    finally:
      self._wakers.remove(wake)


class Stream(Protocol):
  """A call whose responses have no end."""

  async def read(self, seconds: float) -> Any:
    """Returns the next response, or None if the node has ended the call.

    After `seconds` of silence it cancels the call. It raises like a call of its channel.
    """

  def cancel(self) -> None:
    ...


class Channel(Protocol):
  """Calls methods of one node. Its calls raise grpc.RpcError, Error or ChannelClosed.

  A channel closes by itself when nothing refers to it, and none of its calls is under way.
  """

  def is_usable(self) -> bool:
    """Returns false once the channel is closed, and in another process or event loop."""

  async def call(self, method: str, request: Any, seconds: float) -> Any:
    """Returns the response of a method that has only one."""

  async def collect(self, method: str, request: Any, seconds: float,
                    count_max: int | None = None) -> list[Any]:
    """Returns the responses of a method that has several, or the first `count_max` of them."""

  def stream(self, method: str, request: Any) -> Stream:
    ...

  def close(self) -> None:
    """Cancels all calls."""


class Jobs(Protocol[T]):
  """Work that runs beside one caller. It goes on if that is cancelled or interrupted."""

  def start(self, work: Callable[[], Coroutine[Any, Any, T]]) -> None:
    ...

  async def next(self, seconds: float) -> T | None:
    """Returns or raises like the next job that ends. None if `seconds` pass, which may be inf."""

  def cancel(self) -> None:
    """Cancels all jobs, and does not wait for them."""


class Runtime(Protocol):
  """A way to wait, and to do several things at once."""

  def connect(self, target: Target) -> Channel:
    """Returns a channel that connects at its first call. It raises like _fork.admit."""

  async def resolve(self, host: str, seconds: float) -> list[str]:
    """Returns the IP addresses of a host. Raises OSError, also when `seconds` have passed."""

  async def sleep(self, seconds: float, until: Flag) -> None:
    """Returns after `seconds`, or as soon as the flag is set."""

  def spawn(self, name: str, work: Callable[[], Coroutine[Any, Any, None]]) -> Callable[[], bool]:
    """Starts `work` in the background, and returns what tells whether it still runs."""

  def jobs(self) -> Jobs[Any]:
    """Returns an empty set of jobs."""


def open_channel(api: types.ModuleType, target: Target) -> tuple[Any, dict[str, Any]]:
  """Returns a channel of `api`, which is grpc or grpc.aio, and its methods by their names."""
  address = target.addresses or target.endpoint
  # The node's certificate is checked against the authority.
  options = _OPTIONS + ((("grpc.default_authority", target.endpoint),) if target.addresses else ())
  if target.tls_files is None or re.match(r"unix:.*\D", target.endpoint):
    channel = api.insecure_channel(address, options)
  else:
    channel = api.secure_channel(address, grpc.ssl_channel_credentials(*target.tls_files), options)
  kv = kv_pb2_grpc.KvServiceStub(channel)  # type: ignore[no-untyped-call]
  admin = admin_pb2_grpc.AdminServiceStub(channel)  # type: ignore[no-untyped-call]
  return channel, {**vars(kv), "Status": admin.Status}
