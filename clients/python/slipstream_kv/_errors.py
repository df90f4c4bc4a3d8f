"""What a call raises. The reasons: docs/errors.md and docs/clients.md."""

from typing import Any

import grpc

_CODE_NAMES = {code.value[0]: code.name for code in grpc.StatusCode}


class Error(Exception):
  """A call has failed. Unless this is an OutcomeUnknown, it has written nothing.

  Attributes:
    reason: A word that never changes, such as "NOT_A_NUMBER"; the code if the node gave none.
    code: The name of the gRPC code.
    message: What went wrong, for people.
    endpoint: The node that was asked last; empty if none was.
  """

  def __init__(self, reason: str, code: str, message: str, endpoint: str = "") -> None:
    super().__init__(reason, code, message, endpoint)
    self.reason = reason
    self.code = code
    self.message = message
    self.endpoint = endpoint

  def __str__(self) -> str:
    place = f" at {self.endpoint}" if self.endpoint else ""
    return f"{self.reason}{place}: {self.message}"


class Unavailable(Error):
  """No node could serve the call, and nothing was written."""


class OutcomeUnknown(Error):
  """A write may have been done, or may yet be."""


class Conflict(Error):
  """A key is not as the transaction expects, and nothing was written."""


class LockHeld(Error):
  """Somebody else still had the lock when the wait was over."""


class LockLost(Error):
  """The lock was lost before its release, so somebody else may have had it meanwhile."""


def closed() -> Error:
  return Error("CLOSED", "CANCELLED", "the client is closed")


def trailer(error: Any, name: str) -> str:
  """Returns an entry of the trailing metadata of a grpc.RpcError; empty if there is none."""
  for key, value in error.trailing_metadata() or ():
    if key == name:
      return str(value)
  return ""


def of(error: Any, endpoint: str) -> Error:
  """Translates a grpc.RpcError. An Error stays as it is."""
  if isinstance(error, Error):
    return error
  code, message = error.code().name, error.details() or ""
  reason = trailer(error, "slipstream-reason") or code
  if code == "UNIMPLEMENTED":
    return Error("SERVER_OLD", code, "the node's version is too old for this call", endpoint)
  kind = Conflict if reason == "TRANSACTION_CONFLICT" else Error
  return kind(reason, code, message, endpoint)


def from_result(result: Any, endpoint: str) -> Error:
  """Translates the result of a pipelined operation that has failed."""
  code = _CODE_NAMES.get(result.code, "UNKNOWN")
  return Error(result.reason or code, code, result.message, endpoint)
