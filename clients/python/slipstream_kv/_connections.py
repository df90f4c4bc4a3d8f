"""The connections of a client, one for each endpoint. Which one a call takes: _failover.py."""

import threading
import weakref
from pathlib import Path
from typing import Any

import grpc

from ._errors import Error
from ._generated import kv_pb2_grpc

_OPTIONS = (
    # Nodes permit a ping every two seconds, also on an idle connection.
    ("grpc.keepalive_time_ms", 5_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),  # What later versions of gRPC go by.
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_receive_message_length", 16 << 20),
    # A name's DNS record must not bring a policy that repeats calls.
    ("grpc.service_config_disable_resolution", 1),
    ("grpc.enable_http_proxy", 0),
    # Else a new channel would inherit the backoff of the one that it replaces.
    ("grpc.use_local_subchannel_pool", 1),
)


class Connection:
  """A channel to one node. gRPC closes it when the last call on it has let go of this object."""

  def __init__(self, endpoint: str, tls_files: list[bytes] | None) -> None:
    self.endpoint = endpoint
    self.tls_files = tls_files
    if tls_files is None:
      self.channel = grpc.insecure_channel(endpoint, _OPTIONS)
    else:
      credentials = grpc.ssl_channel_credentials(*tls_files)
      self.channel = grpc.secure_channel(endpoint, credentials, _OPTIONS)
    self.stub: Any = kv_pb2_grpc.KvServiceStub(self.channel)  # type: ignore[no-untyped-call]
    # When the node was last known to answer, by the monotonic clock; None while that is in doubt.
    self.answered_at: float | None = None


class Connections:
  """Connects when a connection is first needed. Thread-safe."""

  def __init__(self, endpoints: list[str], tls_dir: Path | None) -> None:
    self.count = len(endpoints)
    self.closed = threading.Event()
    self._endpoints = endpoints
    self._tls_dir = tls_dir
    self._mutex = threading.Lock()
    self._present: dict[str, Connection] = {}
    self._in_use: weakref.WeakSet[Connection] = weakref.WeakSet()  # Also those that were dropped.
    self._read_tls_files()  # A wrong directory is told at once.

  def get(self, index: int) -> Connection:
    endpoint = self._endpoints[index]
    return self._present.get(endpoint) or self._connect(endpoint)

  def drop(self, connection: Connection) -> None:
    """Has the next call connect anew, with the name and the certificates as they are then."""
    with self._mutex:
      if self._present.get(connection.endpoint) is connection:
        del self._present[connection.endpoint]

  def is_outdated(self, connection: Connection) -> bool:
    """Returns whether the certificates have changed since the connection was made."""
    return connection.tls_files != self._read_tls_files()

  def check_open(self) -> None:
    if self.closed.is_set():
      raise Error("CLOSED", "CANCELLED", "the client is closed")

  def close(self) -> None:
    """Cancels all calls."""
    with self._mutex:
      self.closed.set()
      self._present.clear()
      in_use = list(self._in_use)
    for connection in in_use:
      connection.channel.close()

  def _connect(self, endpoint: str) -> Connection:
    with self._mutex:
      self.check_open()
      if endpoint not in self._present:
        self._present[endpoint] = Connection(endpoint, self._read_tls_files())
        self._in_use.add(self._present[endpoint])
      return self._present[endpoint]

  def _read_tls_files(self) -> list[bytes] | None:
    if self._tls_dir is None:
      return None
    try:
      return [(self._tls_dir / name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt")]
    except OSError as error:
      raise Error("TLS_FILES", "FAILED_PRECONDITION", f"cannot read tls_dir: {error}") from error
