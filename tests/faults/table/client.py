"""A client of one machine, by gRPC, HTTP and Redis. It notes what it is promised."""

import contextlib
import enum
import http.client
import itertools
import math
import ssl
from typing import Callable, Dict, Iterable, Iterator, List, Optional

import grpc

from tests import harness
from tests.faults.load import REFUSED
from tests.faults.table.machine import GROUP, GROUP_FLAG, Machine
from tests.faults.table.promises import Promises
from tests.faults.table.sites import SECONDS_MAX
from tests.harness import edges, ports
from tests.harness.cluster import kv, kv_grpc, reason_of

DATABASE = b"redis/0/"
SESSIONS = DATABASE + b"session:"
# How long a client waits at a machine that is frozen, or has let it wait.
SILENT_SECONDS = 0.2
# After so long a client of a Sentinel gives the active node up, and asks again.
_GROUP_SECONDS = 5
_HANDSHAKE_SECONDS = 2
_serial_numbers = itertools.count()


class Protocol(enum.Enum):
  GRPC = "gRPC"
  HTTP = "HTTP"
  REDIS = "Redis"


class Refusal(Exception):
  """A call was refused, or got no answer."""

  def __init__(self, words: str, reason: str = "", is_unavailable: bool = False):
    super().__init__(words)
    self.reason = reason
    self.is_unavailable = is_unavailable  # The answer tells the client to try another node.


def refusal_of(call: Callable, *arguments, **options) -> str:
  """Returns why the call was refused, or else nothing."""
  try:
    call(*arguments, **options)
  except Refusal as refusal:
    return str(refusal)
  return ""


class Client:
  """It keeps its connections, and closes one when it gives up on a call.

  Each method raises Refusal if it gets no answer. No two values that it writes are equal.
  """

  def __init__(self, machine: Machine, promises: Optional[Promises]):
    """Without `promises` it can only `connect`, `write`, read, and make bare calls."""
    self.machine = machine
    self.patience_seconds = SECONDS_MAX
    self.later_patience_seconds = SECONDS_MAX  # What that becomes when a call has timed out.
    self._promises = promises
    self._connections = {}
    self._pid = None  # Of the daemon that the connections lead to.
    self._tls = None
    if folder := machine.client_directory:
      self._tls = ssl.create_default_context(cafile=f"{folder}/ca.crt")
      self._tls.load_cert_chain(f"{folder}/tls.crt", f"{folder}/tls.key")

  def close(self):
    while self._connections:
      self._connections.popitem()[1].close()

  @contextlib.contextmanager
  def waiting(self, seconds: float) -> Iterator[None]:
    """Each call waits for `seconds` meanwhile, and only briefly once one has timed out."""
    self.patience_seconds, self.later_patience_seconds = seconds, SILENT_SECONDS
    try:
      yield
    finally:
      self.patience_seconds = self.later_patience_seconds = SECONDS_MAX

  def put(self, *keys: bytes, ttl: int = 0, size: int = 0, level: int = kv.LEVEL_QUORUM):
    pairs = {key: self._value(key, size) for key in keys}
    puts = [_put(key, value, ttl) for key, value in pairs.items()]
    with self._promising(pairs, ttl):
      self.call("BatchWrite", kv.BatchWriteRequest(operations=puts, level=level))

  def delete(self, key: bytes, level: int = kv.LEVEL_QUORUM):
    with self._promising({key: None}):
      self.call("Delete", kv.DeleteRequest(key=key, level=level))

  def lock(self, key: bytes, ttl: int) -> bool:
    """Returns whether it has got the lock."""
    value = self._value(key)
    try:
      with self._promising({key: value}, ttl):
        self.call("Transact", kv.TransactRequest(
            preconditions=[kv.Precondition(key=key, present=False)],
            operations=[_put(key, value, ttl)], level=kv.LEVEL_SERIAL))
    except Refusal as refusal:
      if refusal.reason != "TRANSACTION_CONFLICT":
        raise
      return False
    return True

  def put_by_http(self, key: bytes):
    value = self._value(key)
    with self._promising({key: value}):
      self._http("PUT", key, "quorum", value)

  def save_session(self, key: bytes, ttl: int):
    value = self._value(key)
    with self._promising({key: value}, ttl):
      self.pipeline([("setex", key.removeprefix(DATABASE), ttl, value)])

  def end_session(self, key: bytes):
    with self._promising({key: None}):
      self.pipeline([("del", key.removeprefix(DATABASE))])

  def connect(self, protocol: Protocol):
    """Has the node answer once, so that a later write needs no handshake."""
    if protocol == Protocol.GRPC:
      self._on_own_channel("MultiGet", kv.MultiGetRequest(keys=[b"none"]))
    elif protocol == Protocol.HTTP:
      self._http("GET", b"none", "one")
    else:
      self.pipeline([("ping",)])

  def write(self, protocol: Protocol, key: bytes, value: bytes, level: str, ttl: int) -> bool:
    """Notes no promise, and returns whether the answer calls the write superseded.

    Only Redis heeds `ttl`, and it has no `level`.
    """
    if protocol == Protocol.GRPC:
      request = kv.PutRequest(key=key, value=value, level=f"LEVEL_{level.upper()}")
      return bool(self._on_own_channel("Put", request).superseded)
    if protocol == Protocol.HTTP:
      return self._http("PUT", key, level, value).headers["Slipstream-Superseded"] == "true"
    self.pipeline([("setex", key.removeprefix(DATABASE), ttl, value)])
    return False

  def get(self, key: bytes, level: str) -> Dict[bytes, bytes]:
    """Like the other reads, it returns the values that it has found."""
    try:
      return {key: self.call("Get", kv.GetRequest(key=key, level=f"LEVEL_{level.upper()}")).value}
    except Refusal as refusal:
      if refusal.reason != "KEY_NOT_FOUND":
        raise
      return {}

  def get_by_http(self, key: bytes, level: str) -> Dict[bytes, bytes]:
    answer = self._http("GET", key, level)
    return {} if answer.status == 404 else {key: answer.body}

  def get_sessions(self, keys: List[bytes]) -> Dict[bytes, bytes]:
    replies = self.pipeline([("get", key.removeprefix(DATABASE)) for key in keys])
    return {key: reply for key, reply in zip(keys, replies) if reply is not None}

  def list(self, prefix: bytes) -> Dict[bytes, bytes]:
    """Reads this machine's own copy."""
    with self.refusing_as_grpc():
      return edges.values(self.machine, prefix)

  def call(self, method: str, request):
    with self.refusing_as_grpc():
      return getattr(self.machine.kv, method)(request, timeout=self.patience_seconds)

  def request(self, method: str, path: str, body: bytes = None,
              headers: Optional[dict] = None) -> harness.Answer:
    with self._connection("HTTP", self._connect_by_http) as connection:
      if connection.sock is None:
        connection.connect()
      connection.sock.settimeout(self.patience_seconds)
      answer = harness.ask(connection, method, path, body, headers)
    if answer.status >= 300 and (method, answer.status) != ("GET", 404):
      raise Refusal(f"{self.machine} says {answer.status} by HTTP: {answer.body}",
                    is_unavailable=answer.status == 503)
    return answer

  def pipeline(self, commands: Iterable[tuple]) -> list:
    with self._connection("Redis", self._connect_by_redis) as connection:
      seconds_max = _GROUP_SECONDS if GROUP_FLAG in self.machine.flags else math.inf
      connection.socket.settimeout(min(self.patience_seconds, seconds_max))
      replies = connection.pipeline(*commands)
    for reply in replies:
      if isinstance(reply, str) and reply.startswith("-"):
        raise Refusal(f"{self.machine} says by Redis: {reply}")
    return replies

  @contextlib.contextmanager
  def refusing_as_grpc(self) -> Iterator[None]:
    try:
      yield
    except grpc.RpcError as error:
      if error.code() == grpc.StatusCode.DEADLINE_EXCEEDED:
        self.patience_seconds = self.later_patience_seconds
      reason = reason_of(error)
      raise Refusal(f"{self.machine} says {reason}: {error.details()}", reason,
                    error.code() == grpc.StatusCode.UNAVAILABLE) from None

  def _value(self, key: bytes, size: int = 0) -> bytes:
    word = b"write %d at %s;" % (next(_serial_numbers), self.machine.name.encode())
    return word.ljust(size, key[-1:])

  @contextlib.contextmanager
  def _promising(self, pairs: Dict[bytes, Optional[bytes]], ttl: int = 0) -> Iterator[None]:
    """A key may outlive its time by as much as the clock that dates it is ahead."""
    error_seconds, now = self.machine.clock_error_seconds, self.machine.clock.now
    begin = now() - error_seconds

    def note(is_acknowledged: bool):
      # A write without an answer may be dated much later.
      end = now() - min(error_seconds, 0) if is_acknowledged else math.inf
      for key, value in pairs.items():
        self._promises.note(key, value, is_acknowledged, *((begin + ttl, end + ttl) if ttl else ()))

    try:
      yield
    except Refusal as refusal:
      if refusal.reason not in REFUSED | {"TRANSACTION_CONFLICT"}:
        note(is_acknowledged=False)
      raise
    note(is_acknowledged=True)

  def _on_own_channel(self, method: str, request):
    with self._connection("gRPC", self.machine.new_channel) as channel, self.refusing_as_grpc():
      return getattr(kv_grpc.KvServiceStub(channel), method)(request, timeout=self.patience_seconds)

  @contextlib.contextmanager
  def _connection(self, protocol: str, connect: Callable) -> Iterator:
    if self._pid != self.machine.pid:
      self.close()
      self._pid = self.machine.pid
    try:
      if protocol not in self._connections:
        if self.machine.is_frozen:
          raise TimeoutError("a handshake would get no answer")
        self._connections[protocol] = connect()
      yield self._connections[protocol]
    except (OSError, EOFError, http.client.HTTPException) as error:
      if protocol in self._connections:
        self._connections.pop(protocol).close()
      if isinstance(error, TimeoutError):
        self.patience_seconds = self.later_patience_seconds
      raise Refusal(f"{self.machine} gives no answer by {protocol}: {error!r}") from None

  def _connect_by_http(self) -> http.client.HTTPConnection:
    seconds = max(self.patience_seconds, _HANDSHAKE_SECONDS)
    if self._tls:
      return http.client.HTTPSConnection(self.machine.admin(), timeout=seconds, context=self._tls)
    return http.client.HTTPConnection(self.machine.admin(), timeout=seconds)

  def _http(self, method: str, key: bytes, level: str, body: bytes = None) -> harness.Answer:
    return self.request(method, f"/v1/kv/{key.decode()}?level={level}", body)

  def _connect_by_redis(self) -> ports.Client:
    """In a group the machine is only the client's Sentinel."""
    endpoint = ports.port_of(self.machine)
    if GROUP_FLAG in self.machine.flags:
      seconds = max(self.patience_seconds, _HANDSHAKE_SECONDS)
      with contextlib.closing(ports.Client(endpoint, self._tls, seconds)) as sentinel:
        address = sentinel("sentinel", "get-master-addr-by-name", GROUP)
      if isinstance(address, str):
        raise Refusal(f"{self.machine} says as a Sentinel: {address}")
      return ports.Client(b":".join(address).decode(), self._tls, _GROUP_SECONDS)
    return ports.Client(endpoint, self._tls)


def _put(key: bytes, value: bytes, ttl: int) -> kv.Operation:
  return kv.Operation(kind=kv.OPERATION_KIND_PUT, key=key, value=value,
                      ttl={"seconds": ttl} if ttl else None)
