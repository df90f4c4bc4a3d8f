"""What becomes of an answer that may lack keys: docs/clients.md, "A node that is behind"."""

import logging
from collections.abc import Callable
from typing import Any, NamedTuple

from ._errors import Error
from ._generated import kv_pb2

_log = logging.getLogger("slipstream_kv")


class Incomplete(NamedTuple):
  """Why a node's answer may lack keys.

  Attributes:
    cause: "held_back", "catching_up", "mirror" or "damage".
    keys_missing: The node knows of keys that it cannot give. Else it may only lack recent writes.
    message: The cause, for people.
    endpoint: The node.
  """
  cause: str
  keys_missing: bool
  message: str
  endpoint: str


OnIncomplete = Callable[[Incomplete], object]

_CAUSES = {number: name.removeprefix("CAUSE_").lower()
           for name, number in kv_pb2.Incomplete.Cause.items()}


def incomplete_of(response: Any, endpoint: str) -> Incomplete | None:
  """Takes any message that has the field `incomplete`."""
  if not response.HasField("incomplete"):
    return None
  told = response.incomplete
  return Incomplete(_CAUSES.get(told.cause, "unspecified"), told.keys_missing, told.message,
                    endpoint)


def refusal_of(incomplete: Incomplete) -> Error:
  """Returns the failure of an attempt that cannot use such an answer."""
  if incomplete.cause == "damage":
    return Error("RECORD_DAMAGED", "DATA_LOSS", incomplete.message, incomplete.endpoint)
  return Error("NODE_STALE", "UNAVAILABLE", incomplete.message, incomplete.endpoint)


class Teller:
  """Tells the program when the answers of one call become incomplete, or the cause changes."""

  def __init__(self, call: str, on_incomplete: OnIncomplete | None) -> None:
    self._call = call
    self._on_incomplete = on_incomplete or self._warn
    self._last: Incomplete | None = None

  def note(self, incomplete: Incomplete | None) -> None:
    last, self._last = self._last, incomplete
    if incomplete is None:
      return
    if last is None or (last.cause, last.endpoint) != (incomplete.cause, incomplete.endpoint):
      self._on_incomplete(incomplete)

  def _warn(self, incomplete: Incomplete) -> None:
    _log.warning("A %s is incomplete at %s: %s", self._call, incomplete.endpoint,
                 incomplete.message)
