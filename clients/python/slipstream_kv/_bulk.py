"""Cuts many pairs into the groups of KvService.Pipeline, and sends them."""

from collections.abc import Iterable, Iterator, Mapping, Set

from . import _errors
from ._connections import Connection
from ._generated import kv_pb2
from ._values import Bytes, to_bytes

KEY_COUNT_MAX = 1_000  # Of one request.
_GROUP_BYTES_MAX = 1 << 20
_WINDOW_GROUP_COUNT_MAX = 4

Group = dict[bytes, bytes]


def windows(pairs: Iterable[tuple[Bytes, Bytes]]) -> Iterator[tuple[list[Group], int]]:
  """Yields the groups that are under way together, and how many of `pairs` they stand for.

  Groups do not wait for each other, so a key stands only in the last one that has it.
  """
  groups: list[Group] = [{}]
  group_bytes = pair_count = 0
  for pair in pairs:
    # Each of these would pass for a pair of its first two letters or names.
    if type(pair) is not tuple and isinstance(pair, (str, Mapping, Set)):
      raise TypeError(f"a pair is a tuple of a key and a value, not a {type(pair).__name__}")
    given_key, given_value = pair
    key, value = to_bytes(given_key), to_bytes(given_value)
    pair_bytes = len(key) + len(value)
    is_full = len(groups[-1]) == KEY_COUNT_MAX or group_bytes + pair_bytes > _GROUP_BYTES_MAX
    if groups[-1] and is_full:
      if len(groups) == _WINDOW_GROUP_COUNT_MAX:
        yield groups, pair_count
        groups, pair_count = [], 0
      groups.append({})
      group_bytes = 0
    for group in groups:
      group.pop(key, None)
    groups[-1][key] = value
    group_bytes += pair_bytes
    pair_count += 1
  if pair_count:
    yield groups, pair_count


async def send(requests: list[kv_pb2.PipelineRequest], connection: Connection,
               seconds: float) -> list[kv_pb2.PipelineResponse]:
  """Returns the answers if every operation has succeeded."""
  responses = await connection.channel.collect("Pipeline", iter(requests), seconds)
  failed = [result for response in responses for result in response.results if result.code]
  if failed:
    raise _errors.from_result(failed[0], connection.endpoint)
  if len(responses) != len(requests):
    raise _errors.Error("UNKNOWN", "UNKNOWN", "the pipeline has ended early", connection.endpoint)
  return responses
