"""One slipstreamd as a process, with its directory, its log and its port."""

import os
import pathlib
import random
import re
import select
import signal
import socket
import subprocess
import time
from typing import List, Optional

from tests.harness import programs
from tests.harness.programs import environment, slipctl
from tests.harness.verdicts import TimedOut
from tests.harness.waits import START_SECONDS_MAX, STOP_SECONDS_MAX

READY = re.compile(r"^slipstreamd listening on (unix:\S+|\S+:\d+)")
ADMIN = re.compile(r"event=admin_listening .*endpoint=(\S+)")


def damage(node, value: bytes):
  """Changes a byte of `value` in the node's log."""
  for path in pathlib.Path(node.directory).rglob("*"):
    if path.is_file() and (place := path.read_bytes().find(value)) >= 0:
      with path.open("r+b") as file:
        file.seek(place + 1)
        file.write(bytes([value[1] ^ 1]))
        os.fsync(file.fileno())
      return
  raise AssertionError("the value is in no file")


def free_ports(count: int) -> List[int]:
  """Returns ports that nobody listens on.

  They lie below the range from which the kernel serves outgoing connections, so that a daemon finds
  its port again after a restart.
  """
  with open("/proc/sys/net/ipv4/ip_local_port_range", encoding="ascii") as file:
    first_ephemeral = int(file.read().split()[0])
  ports = []
  while len(ports) < count:
    port = random.randrange(10_000, max(first_ephemeral, 20_000))
    with socket.socket() as probe:
      try:
        probe.bind(("127.0.0.1", port))
      except OSError:
        continue
    if port not in ports:
      ports.append(port)
  return ports


class StartError(Exception):
  """A daemon ended instead of listening."""

  def __init__(self, code: int, error: str):
    super().__init__(f"slipstreamd exited with {code}: {error}")
    self.code = code
    self.error = error


class Daemon:
  """One slipstreamd with its data directory. It may be stopped, killed and started again."""

  def __init__(self, directory: str, name: str = "n1", listen: str = "127.0.0.1:0",
               peers: str = "", flags: tuple = (), descriptor_count_max: int = 0,
               variables: Optional[dict] = None):
    self.name = name
    self.directory = directory
    self.log_path = directory + ".log"
    self.endpoint = listen
    self.ready_line = ""
    self._peers = peers
    self.flags = flags
    self._descriptor_count_max = descriptor_count_max
    self._variables = variables or {}
    self._process = None

  def _command(self) -> List[str]:
    command = [programs.SLIPSTREAMD, f"--listen={self.endpoint}", f"--data-dir={self.directory}",
               f"--node-name={self.name}", *self.flags]
    if self._peers:
      command.append(f"--peers={self._peers}")
    if self._descriptor_count_max:
      command = ["/usr/bin/prlimit", f"--nofile={self._descriptor_count_max}", *command]
    return command

  @property
  def pid(self) -> int:
    return self._process.pid

  def start(self) -> "Daemon":
    """Starts the daemon and waits for its ready line. Raises StartError if it ends instead."""
    log_begin = self._spawn()
    line = self._read_ready_line()
    match = READY.match(line)
    if not match:
      code = self._process.wait(STOP_SECONDS_MAX)
      self._process.stdout.close()
      with open(self.log_path, encoding="utf-8") as log:
        log.seek(log_begin)
        raise StartError(code, line + log.read())
    self.ready_line = line.rstrip("\n")
    self.endpoint = match.group(1)
    return self

  def kill_while_starting(self, seconds: float):
    """Starts the daemon and sends SIGKILL so much later, or as soon as it is ready."""
    self._spawn()
    select.select([self._process.stdout], [], [], seconds)
    self.kill()

  def _spawn(self) -> int:
    """Starts the process; returns where its part of the log begins."""
    with open(self.log_path, "ab") as log:
      # Asked before: the process will share the position.
      log_begin = log.tell()
      self._process = subprocess.Popen(self._command(), stdin=subprocess.DEVNULL, stderr=log,
                                       stdout=subprocess.PIPE,
                                       env=environment(**self._variables))
    return log_begin

  def _read_ready_line(self) -> str:
    """Returns the first line of standard output; what there is when it ends before that."""
    stream = self._process.stdout
    deadline = time.monotonic() + START_SECONDS_MAX
    line = b""
    while not line.endswith(b"\n"):
      left = deadline - time.monotonic()
      if left <= 0 or not select.select([stream], [], [], left)[0]:
        self.kill()
        raise TimedOut(f"slipstreamd did not get ready; log: {self.log()}")
      part = os.read(stream.fileno(), 1)
      if not part:
        break
      line += part
    return line.decode()

  def stop(self) -> int:
    """Sends SIGTERM and returns the exit code."""
    return self._end(signal.SIGTERM)

  def kill(self) -> int:
    """Sends SIGKILL."""
    return self._end(signal.SIGKILL)

  def signal(self, number: int):
    """Sends a signal. After SIGSTOP, returns when all threads stand still."""
    self._process.send_signal(number)
    if number == signal.SIGSTOP:
      os.waitid(os.P_PID, self.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

  def _end(self, number: int) -> int:
    if self._process.poll() is None:
      self._process.send_signal(number)
    code = self._process.wait(STOP_SECONDS_MAX)
    self._process.stdout.close()
    return code

  def discard(self):
    """Ends the process if it runs. Fails if it has ended by a check of its own."""
    if self._process is None:
      return
    if self._process.poll() is None:
      self.kill()
    elif self._process.returncode == -signal.SIGABRT:
      raise AssertionError(f"slipstreamd has aborted: {self.log()[-2000:]}")

  def log(self) -> str:
    with open(self.log_path, encoding="utf-8") as log:
      return log.read()

  def admin(self) -> str:
    """Returns where the daemon answers HTTP, as the log of its last start names it."""
    return ADMIN.findall(self.log())[-1]

  def status(self) -> dict:
    result = slipctl("status", "-o", "json", endpoint=self.endpoint)
    if result.code != 0:
      raise AssertionError(f"slipctl status: {result}")
    return result.json

  def knows_all_voters_ready(self) -> bool:
    epoch = self.status()["epoch"]
    return epoch["number"] > 0 and epoch["ready_voter_count"] == epoch["voter_count"]

  def root(self) -> str:
    """Returns this node's own root."""
    nodes = slipctl("root", "-o", "json", endpoint=self.endpoint).json["nodes"]
    return nodes[0]["root"]
