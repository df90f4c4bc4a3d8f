"""What calls take and return, and how that is said in messages."""

from typing import Any, Literal, NamedTuple

from google.protobuf.duration_pb2 import Duration

from ._generated import kv_pb2

Level = Literal["one", "quorum", "all", "serial"]
Bytes = str | bytes  # Text stands for its UTF-8.

_LEVELS = {None: kv_pb2.LEVEL_UNSPECIFIED, "one": kv_pb2.LEVEL_ONE, "quorum": kv_pb2.LEVEL_QUORUM,
           "all": kv_pb2.LEVEL_ALL, "serial": kv_pb2.LEVEL_SERIAL}


class Version(NamedTuple):
  """When a write was made, and by whom. Of two writes of a key, the greater version wins."""
  hlc: int
  actor: int


class Item(NamedTuple):
  """A live key. `expires_at` is in Unix seconds; None means never."""
  key: bytes
  value: bytes
  version: Version
  expires_at: float | None


class Event(NamedTuple):
  """The new state of a key. The kinds "reset" and "current" are of the whole watch: see Watch."""
  kind: Literal["put", "delete", "expire", "reset", "current"]
  key: bytes = b""
  value: bytes = b""
  version: Version = Version(0, 0)
  expires_at: float | None = None

  @property
  def deleted(self) -> bool:
    """Whether the key is gone, by a delete or by expiry."""
    return self.kind in ("delete", "expire")


def to_bytes(given: Bytes) -> bytes:
  if isinstance(given, str):
    return given.encode()
  if isinstance(given, bytes):
    return given
  raise TypeError(f"keys and values are str or bytes, not {type(given).__name__}")


def to_level(level: Level | None) -> kv_pb2.Level:
  try:
    return _LEVELS[level]
  except KeyError:
    raise ValueError(f"level is one, quorum, all or serial, not {level!r}") from None


def to_duration(ttl: float | None) -> Duration | None:
  if ttl is None:
    return None
  seconds, nanos = divmod(round(positive("ttl", ttl) * 1e9), 10**9)
  return Duration(seconds=seconds, nanos=nanos)


def positive(name: str, seconds: float) -> float:
  # gRPC takes a timeout that overflows its clock for one that has passed.
  if not 0 < seconds <= 1e9:
    raise ValueError(f"{name} is a number of seconds above 0 and up to 1e9, not {seconds!r}")
  return seconds


def to_operation(key: Bytes, value: Bytes | None, ttl: Duration | None) -> kv_pb2.Operation:
  """Returns a put, or a delete if there is no value."""
  if value is None:
    return kv_pb2.Operation(kind=kv_pb2.OPERATION_KIND_DELETE, key=to_bytes(key))
  return kv_pb2.Operation(kind=kv_pb2.OPERATION_KIND_PUT, key=to_bytes(key), value=to_bytes(value),
                          ttl=ttl)


def to_precondition(key: Bytes, expected: Bytes | Version | None) -> kv_pb2.Precondition:
  if expected is None:
    return kv_pb2.Precondition(key=to_bytes(key), present=False)
  if isinstance(expected, Version):
    return kv_pb2.Precondition(key=to_bytes(key),
                               version=kv_pb2.Version(hlc=expected.hlc, actor=expected.actor))
  return kv_pb2.Precondition(key=to_bytes(key), value=to_bytes(expected))


def version_of(message: kv_pb2.Version) -> Version:
  return Version(message.hlc, message.actor)


def item_of(key: bytes, message: Any) -> Item:
  """Takes any message that has a value, its version and its time of expiry."""
  # The constructors of named tuples are written in Python, and every read would pay for two.
  version = message.version
  return tuple.__new__(Item, (
      key, message.value, tuple.__new__(Version, (version.hlc, version.actor)),
      message.expires_at_ms / 1000 or None))
