"""The disk that disk_trouble.cc gives a node."""

import fcntl
import os
import struct
from pathlib import Path

from tests import harness

LIBRARY = Path(harness.SLIPSTREAMD).parents[1] / "tests/faults/disk_trouble.so"
SECTOR_BYTES = 4096


class Disk:

  def __init__(self, directory: str):
    self.directory = Path(directory)
    self.directory.mkdir()
    self._gate = None
    # What starts a daemon on it, for Node.program.
    self.program = ("env", f"LD_PRELOAD={LIBRARY}", "ASAN_OPTIONS=verify_asan_link_order=0",
                    f"DISK_TROUBLE_DIRECTORY={directory}", harness.SLIPSTREAMD)

  def fill(self):
    (self.directory / "full").touch()

  def spoil(self, data_directory: str, value: bytes):
    """A sector of the log within `value`, which spans three, cannot be read until `mend`."""
    (path, offset), = ((path, offset) for path in Path(data_directory).glob("*.log")
                       if (offset := path.read_bytes().find(value[:64])) >= 0)
    sector = (offset // SECTOR_BYTES + 1) * SECTOR_BYTES
    (self.directory / "sector").write_bytes(struct.pack("q", sector))
    (self.directory / "unreadable").symlink_to(path)

  def mend(self):
    (self.directory / "unreadable").unlink()

  def hang(self):
    if self._gate is None:
      self.crawl()

  def crawl(self):
    """Ends the syncs that wait, and holds the next ones."""
    gate = open(self.directory / "next", "wb")
    fcntl.flock(gate, fcntl.LOCK_EX)
    os.rename(gate.name, self.directory / "gate")
    self.resume()
    self._gate = gate

  def resume(self):
    if self._gate is not None:
      self._gate.close()
    self._gate = None
