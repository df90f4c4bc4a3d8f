"""The connections of a client, one for each endpoint. Which one a call takes: _failover.py."""

import ipaddress
import random
import re
import time
import weakref
from pathlib import Path

from . import _errors, _fork
from ._errors import Error
from ._runtime import Channel, Flag, Runtime, Target

# A node that refuses every call gets no more handshakes than one in this time.
_RENEWAL_SECONDS_MIN = 0.2
_NAME_AND_PORT = re.compile(r"([\w.-]*[A-Za-z][\w.-]*):(\d+)")


class Connection:
  """A channel to one node, and what is known of it."""

  def __init__(self, target: Target, channel: Channel) -> None:
    self.endpoint = target.endpoint
    self.tls_files = target.tls_files
    self.channel = channel
    self.made_at = time.monotonic()
    # When the node was last known to answer, by the monotonic clock; None while that is in doubt.
    self.answered_at: float | None = None


class Connections:
  """Connects when a connection is first needed. Thread-safe."""

  def __init__(self, runtime: Runtime, endpoints: list[str], tls_dir: Path | None) -> None:
    self.runtime = runtime
    self.endpoints = endpoints
    self.count = len(endpoints)
    self.closed = Flag()
    self._tls_dir = tls_dir
    self._present: dict[str, Connection] = {}
    self._dropped: set[str] = set()  # The endpoints that have ever lost a connection.
    self._channels: weakref.WeakSet[Channel] = weakref.WeakSet()  # Also of dropped connections.
    self._read_tls_files()  # A wrong directory is told at once.

  def present(self, index: int) -> Connection | None:
    """Returns the connection of an endpoint, if it has one that calls can take."""
    connection = self._present.get(self.endpoints[index])
    return connection if connection is not None and connection.channel.is_usable() else None

  async def get(self, index: int, seconds: float) -> Connection:
    """Returns the present connection, or a new one. Its name is resolved within `seconds`."""
    endpoint = self.endpoints[index]
    addresses = ""
    if endpoint in self._dropped and not self.present(index) and not self.closed.is_set:
      addresses = await self._shuffled_addresses(endpoint, seconds / 2)
    if self.closed.is_set:
      raise _errors.closed()
    if connection := self.present(index):
      return connection
    target = Target(endpoint, addresses, self._read_tls_files())
    made = Connection(target, self.runtime.connect(target))
    with _fork.mutex():
      if self.closed.is_set:
        raise _errors.closed()
      connection = self._present[endpoint] = self.present(index) or made
      self._channels.add(connection.channel)
    return connection

  def drop(self, connection: Connection) -> None:
    """Has the next call connect anew, with the name and the certificates as they are then.

    The calls that are under way on the connection go on.
    """
    with _fork.mutex():
      if self._present.get(connection.endpoint) is connection:
        del self._present[connection.endpoint]
        self._dropped.add(connection.endpoint)

  def renew(self, connection: Connection) -> None:
    """Drops a connection unless it is very young."""
    if time.monotonic() - connection.made_at >= _RENEWAL_SECONDS_MIN:
      self.drop(connection)

  def is_outdated(self, connection: Connection) -> bool:
    """Returns whether the certificates have changed since the connection was made."""
    return connection.tls_files != self._read_tls_files()

  async def sleep(self, seconds: float) -> None:
    """Returns early if the client is closed."""
    await self.runtime.sleep(seconds, self.closed)

  def close(self) -> None:
    """Cancels all calls."""
    self.closed.set()
    with _fork.mutex():
      channels = list(self._channels)
      self._present.clear()
    for channel in channels:
      channel.close()

  async def _shuffled_addresses(self, endpoint: str, seconds: float) -> str:
    """Returns the addresses of a name in a random order; empty unless it has several.

    gRPC would always take the first one that accepts, though its node may be the one that refuses.
    """
    match = _NAME_AND_PORT.fullmatch(endpoint)
    if match is None:
      return ""
    try:
      hosts = list(set(await self.runtime.resolve(match[1], seconds)))
    except (OSError, UnicodeError):  # gRPC then resolves the name, and says why if it cannot.
      return ""
    if len(hosts) < 2:
      return ""
    random.shuffle(hosts)
    # gRPC's lists have one family, and it takes an IPv4 address that is mapped into IPv6.
    mapped = (host if ipaddress.ip_address(host).version == 6 else f"::ffff:{host}"
              for host in hosts)
    return "ipv6:" + ",".join(f"[{host}]:{match[2]}" for host in mapped)

  def _read_tls_files(self) -> list[bytes] | None:
    if self._tls_dir is None:
      return None
    try:
      return [(self._tls_dir / name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt")]
    except OSError as error:
      raise Error("TLS_FILES", "FAILED_PRECONDITION", f"cannot read tls_dir: {error}") from error
