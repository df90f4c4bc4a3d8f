"""A name server on loopback that can fall silent. It needs the table's own namespaces."""

import socket
import struct
import threading
from pathlib import Path

_PORT = 53
_HEADER_BYTES = 12
_TYPE_A = 1
_AUTHORITATIVE_ANSWER = 0x8580
# It refers to the name in the question, is of the class IN, and may not be cached.
_LOOPBACK_RECORD = (struct.pack("!HHHIH", 0xC000 | _HEADER_BYTES, _TYPE_A, 1, 0, 4)
                    + socket.inet_aton("127.0.0.1"))


def _answer_to(query: bytes) -> bytes:
  name_end = query.index(0, _HEADER_BYTES) + 1
  has_record = struct.unpack_from("!H", query, name_end)[0] == _TYPE_A
  return (query[:2] + struct.pack("!5H", _AUTHORITATIVE_ANSWER, 1, has_record, 0, 0)
          + query[_HEADER_BYTES:name_end + 4] + _LOOPBACK_RECORD * has_record)


class NameServer:
  """Every name has the address 127.0.0.1. A command that begins with `prefix` asks this server."""

  def __init__(self, folder: Path, number: int):
    self.is_silent = False
    self.ignored_count = 0
    address = f"127.0.53.{number}"
    configuration = folder / f"resolv{number}.conf"
    configuration.write_text(f"nameserver {address}\n")
    self.prefix = ("unshare", "--mount", "sh", "-c",
                   'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(configuration))
    self._socket = socket.socket(type=socket.SOCK_DGRAM)
    self._socket.bind((address, _PORT))
    self._thread = threading.Thread(target=self._serve, daemon=True)
    self._thread.start()

  def close(self):
    self._socket.sendto(b"", self._socket.getsockname())
    self._thread.join()
    self._socket.close()

  def _serve(self):
    while True:
      query, sender = self._socket.recvfrom(512)
      if not query:
        return
      if self.is_silent:
        self.ignored_count += 1
      else:
        self._socket.sendto(_answer_to(query), sender)
