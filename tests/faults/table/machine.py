"""A machine: one daemon, with a clock and a disk that an accident can spoil."""

import collections
import contextlib
import fcntl
import functools
import math
import os
import shutil
import signal
import struct
import subprocess
import time
from pathlib import Path
from typing import Counter, Iterator, List, Optional, Sequence, Tuple

import grpc

from tests import harness
from tests.harness import cluster

GRACE_SECONDS = 1
SEGMENT_BYTES = 4280320  # The least that a node takes.
SECTOR_BYTES = 4096
GROUP = "hub"
GROUP_FLAG = f"--redis-group={GROUP}"
_LARGE_DISK_BYTES = 1 << 30
_LIBRARIES = Path(harness.SLIPSTREAMD).parents[1] / "tests" / "faults"
DEFAULT_GOSSIP_SECONDS, HASTY_GOSSIP_SECONDS = 1, 0.5
HASTY_FLAGS = (
    f"--gossip-interval={HASTY_GOSSIP_SECONDS}s", f"--expired-grace={GRACE_SECONDS}s",
    "--scrub-interval=10s",
    f"--segment-bytes={SEGMENT_BYTES}",
    # So a value can be found in the files, and each read of it meets the disk.
    "--compression=none", "--value-cache=0")

# The polls of the table cost much, and many cells run at once.
wait_until_none = functools.partial(harness.wait_until_none, backs_off=True)


class Clock:
  """The clocks that clock_offset.cc gives to the programs with `variables`."""

  def __init__(self, path: str):
    self._path = Path(path)
    self._path.touch()
    self.variables = {"LD_PRELOAD": str(_LIBRARIES / "clock_offset.so"), "CLOCK_OFFSET_FILE": path,
                      "ASAN_OPTIONS": "verify_asan_link_order=0"}
    self._steady_seconds = self._boot_seconds = 0
    self.set(0)

  def set(self, offset_seconds: int):
    """Sets the wall clock."""
    self.offset_seconds = offset_seconds
    self.move()

  def move(self, steady: int = 0, boot: int = 0):
    """Adds seconds to the steady clock, and to the uptime."""
    self._steady_seconds += steady
    self._boot_seconds += boot
    with self._path.open("r+b") as file:
      file.write(struct.pack("3q", self.offset_seconds, self._steady_seconds, self._boot_seconds))

  def now(self) -> float:
    return time.time() + self.offset_seconds


class Disk:
  """It holds the data directory, and whatever another program puts beside that."""

  def __init__(self, path: Path, is_real: bool):
    """Unless it `is_real`, it is a file system of its own in memory, which can be made small."""
    self._path = path
    self._is_mounted = not is_real
    self.has_failed_reads = False
    self.is_hanging = False
    self.data = path / "data"
    self.troubles = path.with_suffix(".troubles")
    for folder in (path, self.troubles):
      folder.mkdir()
    if self._is_mounted:
      subprocess.run(["mount", "-t", "tmpfs", "none", path], check=True)
      self.resize(_LARGE_DISK_BYTES)

  def close(self):
    if self._is_mounted:
      subprocess.run(["umount", self._path], check=True)

  def resize(self, size_bytes: int):
    subprocess.run(["mount", "--options-mode=ignore", "-o", f"remount,size={size_bytes}",
                    self._path], check=True)

  def usage(self) -> Counter[str]:
    """Returns the bytes in the data directory, by the ending of the files' names."""
    usage = collections.Counter()
    for path in self.data.iterdir():
      with contextlib.suppress(FileNotFoundError):
        usage[path.suffix] += path.stat().st_size
    return usage

  def fill(self):
    """Another program takes all that is free."""
    assert self._is_mounted
    with open(self._path / "foreign", "ab", buffering=0) as file, contextlib.suppress(OSError):
      while True:
        file.write(bytes(1 << 20))

  def give_room(self) -> bool:
    """Makes it large if another program has filled it, and returns whether one has."""
    if was_filled := _remove(self._path / "foreign"):
      self.resize(_LARGE_DISK_BYTES)
    return was_filled

  def flip_bit(self, value: bytes) -> Path:
    """Returns the file in which it has spoiled `value`."""
    path, offset = self._middle_of(value)
    with path.open("r+b", buffering=0) as file:
      os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1]), offset)
      os.fsync(file.fileno())
    return path

  def spoil_sector(self, value: bytes) -> Path:
    """Returns the file of which a sector within `value` can no longer be read."""
    assert len(value) > 2 * SECTOR_BYTES
    path, offset = self._middle_of(value)
    (self.troubles / "sector").write_bytes(struct.pack("q", offset - offset % SECTOR_BYTES))
    (self.troubles / "unreadable").symlink_to(path)
    return path

  def set_slow(self, is_slow: bool):
    """A read of a slow disk takes 5 ms."""
    (self.troubles / "slow").touch() if is_slow else _remove(self.troubles / "slow")

  @contextlib.contextmanager
  def hanging(self) -> Iterator[None]:
    """No read, write or sync ends meanwhile."""
    with (self.troubles / "stuck").open("wb") as gate:
      fcntl.flock(gate, fcntl.LOCK_EX)
      self.is_hanging = True
      yield
    self.is_hanging = False

  def set_striped(self, is_striped: bool):
    """Every other stripe of each file cannot be read, though no byte has changed."""
    self.has_failed_reads = True
    (self.troubles / "striped").touch() if is_striped else _remove(self.troubles / "striped")

  def mend(self) -> bool:
    """Makes all sectors readable, and returns whether one was not."""
    return _remove(self.troubles / "unreadable")

  def replace(self, source: Optional[str] = None):
    """Leaves no data directory, or `source` in its place."""
    self.mend()
    shutil.rmtree(self.data)
    if source:
      shutil.move(source, self.data)

  def _middle_of(self, value: bytes) -> Tuple[Path, int]:
    # Compaction may have left a dead copy in an older segment.
    for path in sorted(self.data.glob("*.log"), reverse=True):
      if (offset := path.read_bytes().rfind(value)) >= 0:
        return path, offset + len(value) // 2
    raise LookupError(f"no segment in {self.data} has the value")


def _remove(path: Path) -> bool:
  was_there = os.path.lexists(path)
  path.unlink(missing_ok=True)
  return was_there


class Machine(cluster.SecureNode):
  """Without `client_directory`, its own ports are plain, as those of an edge are."""

  def __init__(self, folder: Path, name: str, client_directory: Optional[str], true_clock: Clock,
               has_real_disk: bool, flags: tuple, **options):
    self.clock = Clock(str(folder / f"{name}.clock"))
    self.disk = Disk(folder / name, has_real_disk)
    self.client_directory = client_directory
    self.is_frozen = False
    self.has_short_certificate = False
    self.certificate_ends_at = math.inf
    self.last_words = ""  # Of a start that has failed.
    self._true_clock = true_clock
    preload = f"{self.clock.variables['LD_PRELOAD']} {_LIBRARIES / 'disk_trouble.so'}"
    super().__init__(str(self.disk.data), client_directory, name=name,
                     flags=("--admin-listen=127.0.0.1:0", *flags),
                     variables={**self.clock.variables, "LD_PRELOAD": preload,
                                "DISK_TROUBLE_DIRECTORY": str(self.disk.troubles)}, **options)
    self.log_path = str(folder / f"{name}.log")

  def __repr__(self) -> str:
    return self.name

  def _open_channel(self, options: list) -> grpc.Channel:
    options = [*options, ("grpc.max_reconnect_backoff_ms", 1000)]
    if self.client_directory:
      return super()._open_channel(options)
    return grpc.insecure_channel(self.endpoint, options)

  @property
  def is_running(self) -> bool:
    return self._process is not None and self._process.poll() is None

  def is_reopening(self) -> bool:
    """A node whose reads have failed closes its port while it opens its data again."""
    if not self.disk.has_failed_reads:
      return False
    listening = f":{int(self.endpoint.rpartition(':')[2]):04X} 00000000:0000 0A "
    return listening not in Path("/proc/net/tcp").read_text()

  @property
  def clock_error_seconds(self) -> int:
    return self.clock.offset_seconds - self._true_clock.offset_seconds

  def has_missed_a_jump(self) -> bool:
    """Abseil reads the wall clock only every two seconds, and counts cycles in between."""
    if self.is_frozen:
      return False
    try:
      return abs(self.report().clock_ms / 1000 - self.clock.now()) > cluster.SECONDS_MAX
    except grpc.RpcError:  # Its certificate has ended, or it will read the clock at its start.
      return False

  def boot(self, *flags: str):
    """Starts the daemon, with `flags` for this once. It may refuse to, and leave last words."""
    usual, self.flags = self.flags, (*self.flags, *flags)
    try:
      self.start()
      self.last_words = ""
    except harness.StartError as error:
      self.last_words = error.error.strip().rpartition("\n")[2]
    self.flags = usual

  def new_channel(self) -> grpc.Channel:
    """Returns a channel with a connection of its own.

    It repeats no call: if gRPC 1.51 repeats a stream that a stopping node has refused, and finds no
    connection, its reader waits for ever.
    """
    return self._open_channel([("grpc.use_local_subchannel_pool", 1), ("grpc.enable_retries", 0)])

  def freeze(self):
    self.signal(signal.SIGSTOP)
    self.is_frozen = True

  def thaw(self):
    self.signal(signal.SIGCONT)
    self.is_frozen = False

  @contextlib.contextmanager
  def standing_still(self, is_suspended: bool) -> Iterator[None]:
    """The machine does not run meanwhile, and its clocks do not count that time.

    If it `is_suspended`, the kernel adds the time to the wall clock and to the uptime afterwards.
    """
    self.freeze()
    began_at = time.monotonic()
    wall, true = self.clock.offset_seconds, self._true_clock.offset_seconds
    yield
    seconds = math.ceil(time.monotonic() - began_at)
    time.sleep(max(began_at + seconds - time.monotonic(), 0))  # Clocks move by whole seconds.
    leap_seconds = self._true_clock.offset_seconds - true if is_suspended else -seconds
    self.clock.set(wall + leap_seconds)
    self.clock.move(steady=-seconds, boot=leap_seconds)
    self.thaw()

  def slipctl(self, *arguments: str, then: Sequence["Machine"] = ()) -> harness.Result:
    """Runs slipctl from a machine whose clock is right. Its endpoints are this node and `then`."""
    tls = [f"--tls-dir={self.client_directory}"] if self.client_directory else []
    endpoints = ",".join(machine.endpoint for machine in (self, *then))
    return harness.run([harness.SLIPCTL, *arguments, *tls, f"--endpoint={endpoints}"],
                       seconds=4 * cluster.SECONDS_MAX, **self._true_clock.variables)

  def type(self, *arguments: str) -> harness.Result:
    """As `slipctl`, for a command that must succeed."""
    done = self.slipctl(*arguments, f"--timeout={2 * cluster.SECONDS_MAX}s")
    assert done.code == 0, f"slipctl {' '.join(arguments)} at {self}: {done.error or done.text}"
    return done

  def findings(self, timeout: str = "5s") -> Tuple[List[str], List[str]]:
    """Returns what `slipctl status` has under "to do", and under "to know".

    If the node gives no status, there is one thing to do: the error, or the node's last words.
    """
    if self.last_words:
      return [self.last_words], []
    done = self.slipctl("status", f"--timeout={timeout}")
    head, _, remarks = done.text.partition("\n\n")[0].partition("\nto know:")
    tasks, remarks = ([" ".join(item.split()) for item in part.split("\n- ")[1:]]
                      for part in (head, remarks))
    if not tasks and "nothing to do" not in head:
      tasks = [" ".join((done.error or done.text).split())]
    return tasks, remarks
