"""The session token of a client. Its bytes: docs/internals/replication.md."""

import base64
import struct

from . import _fork

_PREFIX = "s1"
_COUNT = _CRC = struct.Struct("<I")
_MARK = struct.Struct("<QQ")  # An HLC and its actor.


class SessionToken:
  """Names all that a client has written or read. Thread-safe.

  Args:
    is_kept: If false, the token stays empty whatever the nodes answer.
  """

  def __init__(self, is_kept: bool) -> None:
    self.text = ""
    self._is_kept = is_kept

  def set(self, text: str) -> None:
    with _fork.mutex():
      self.text = text if self._is_kept else ""

  def advance(self, sent: str, answered: str) -> None:
    """Takes in the token of an answer to a request that had the token `sent`."""
    if answered == sent or not answered or not self._is_kept:
      return
    with _fork.mutex():
      self.text = answered if self.text == sent else _merge(self.text, sent, answered)


def _merge(current: str, sent: str, answered: str) -> str:
  """Returns `answered` with what other calls have added to the token since `sent`.

  What was sent is left to the answer, which may name it more briefly. So the token stays short.
  """
  try:
    marks = _parse(answered)
    added = _parse(current).items() - _parse(sent).items()
  except (ValueError, struct.error):  # A later format: the newest answer is the best there is.
    return answered
  for actor, hlc in added:
    marks[actor] = max(hlc, marks.get(actor, 0))
  body = _COUNT.pack(len(marks)) + b"".join(_MARK.pack(marks[a], a) for a in sorted(marks))
  return _PREFIX + base64.urlsafe_b64encode(body + _CRC.pack(_crc32c(body))).decode().rstrip("=")


def _parse(text: str) -> dict[int, int]:
  """Returns the HLC of each actor."""
  if text and not text.startswith(_PREFIX):
    raise ValueError(text)
  packed = base64.urlsafe_b64decode(text.removeprefix(_PREFIX) + "==")
  return {actor: hlc for hlc, actor in _MARK.iter_unpack(packed[_COUNT.size:-_CRC.size])}


def _crc_of_byte(crc: int) -> int:
  for _ in range(8):
    crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
  return crc


_CRC_TABLE = [_crc_of_byte(byte) for byte in range(256)]


def _crc32c(body: bytes) -> int:
  crc = 0xFFFFFFFF
  for byte in body:
    crc = _CRC_TABLE[(crc ^ byte) & 0xFF] ^ (crc >> 8)
  return crc ^ 0xFFFFFFFF
