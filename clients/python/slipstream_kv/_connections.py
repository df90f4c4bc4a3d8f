"""The connections of a client, one for each endpoint. Which one a call takes: _failover.py."""

import mmap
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
# After this time, a call looks whether a name still has the addresses of its connection.
_ADDRESS_SECONDS_MAX = 10.0
# For that it waits only so long, as the name server may be down while the node is well.
_SECOND_LOOK_UP_SECONDS_MAX = 0.25
_NAME_AND_PORT = re.compile(r"([\w.-]*[A-Za-z][\w.-]*):(\d+)")


class Connection:
  """A channel to one node, and what is known of it."""

  def __init__(self, target: Target, hosts: list[str], channel: Channel) -> None:
    self.endpoint = target.endpoint
    self.tls_files = target.tls_files
    self.channel = channel
    self.made_at = time.monotonic()
    self.hosts = hosts  # The IP addresses of its name; empty if gRPC has the endpoint itself.
    self.resolve_at = self.made_at + _ADDRESS_SECONDS_MAX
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
    # For each name, the process of its last look-up, and what is set at the end of that look-up.
    self._look_ups: dict[str, tuple[mmap.mmap, Flag]] = {}
    self._read_tls_files()  # A wrong directory is told at once.

  def present(self, index: int) -> Connection | None:
    """Returns the connection of an endpoint, if it has one that calls can take."""
    connection = self._present.get(self.endpoints[index])
    if connection is None or not connection.channel.is_usable():
      return None
    return None if connection.hosts and time.monotonic() >= connection.resolve_at else connection

  async def get(self, index: int, seconds: float) -> Connection:
    """Returns the present connection, or a new one. Its name is resolved within `seconds`."""
    endpoint = self.endpoints[index]
    name = _NAME_AND_PORT.fullmatch(endpoint)
    if name is None or self.closed.is_set or self.present(index):
      return self._connect(index, [])
    # Else a burst of calls would ask the name server once for each.
    mark, is_resolved = self._look_ups.get(endpoint, (None, None))
    if mark and mark[0] and is_resolved and not is_resolved.is_set:
      await self.runtime.sleep(seconds / 4, is_resolved)
      if self.closed.is_set or self.present(index):
        return self._connect(index, [])
    self._look_ups[endpoint] = _fork.mark(), (is_resolved := Flag())
    try:
      return self._connect(index, await self._resolve(endpoint, name[1], seconds / 2))
    finally:
      is_resolved.set()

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

  def _connect(self, index: int, hosts: list[str]) -> Connection:
    """Returns the present connection, or else a new one to `hosts`."""
    if self.closed.is_set:
      raise _errors.closed()
    if connection := self.present(index):
      return connection
    endpoint = self.endpoints[index]
    target = Target(endpoint, _addresses_of(hosts, endpoint), self._read_tls_files())
    made = Connection(target, hosts, self.runtime.connect(target))
    with _fork.mutex():
      if self.closed.is_set:
        raise _errors.closed()
      connection = self._present[endpoint] = self.present(index) or made
      self._channels.add(connection.channel)
    return connection

  async def _resolve(self, endpoint: str, name: str, seconds: float) -> list[str]:
    """Returns the IP addresses of a name, and drops a connection that leads to others.

    It asks the system, as gRPC's resolver waits for the name server even if /etc/hosts has the
    name. If the system fails, the list is empty: gRPC then tries, and says why if it cannot.
    """
    _fork.refuse_during_fork()  # A look-up takes locks of the C library.
    known = self._present.get(endpoint)
    if known is not None and known.channel.is_usable():
      known.resolve_at = time.monotonic() + _ADDRESS_SECONDS_MAX
      seconds = min(seconds, _SECOND_LOOK_UP_SECONDS_MAX)
    try:
      hosts = list(dict.fromkeys(await self.runtime.resolve(name, seconds)))
    except (OSError, UnicodeError, RuntimeError):  # The last: no thread is to be had.
      return []
    if known is not None and not set(known.hosts) <= set(hosts):
      self.drop(known)
    if endpoint in self._dropped:
      # gRPC takes the first address that accepts, though its node may be the one that refuses.
      random.shuffle(hosts)
    return hosts

  def _read_tls_files(self) -> list[bytes] | None:
    if self._tls_dir is None:
      return None
    try:
      return [(self._tls_dir / name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt")]
    except OSError as error:
      raise Error("TLS_FILES", "FAILED_PRECONDITION", f"cannot read tls_dir: {error}") from error


def _addresses_of(hosts: list[str], endpoint: str) -> str:
  """Returns IP addresses with the port of an endpoint, in gRPC's notation. Empty for none."""
  port = endpoint.rpartition(":")[2]
  if not any(":" in host for host in hosts):
    return "ipv4:" + ",".join(f"{host}:{port}" for host in hosts) if hosts else ""
  # gRPC's lists have one family, and it takes an IPv4 address that is mapped into IPv6.
  mapped = (host.replace("%", "%25") if ":" in host else f"::ffff:{host}" for host in hosts)
  return "ipv6:" + ",".join(f"[{host}]:{port}" for host in mapped)
