"""Runs the real programs for the tests of this folder: daemons, clusters of them, slipctl.

Everything that a test starts is killed by its process id when the test ends. Nothing sleeps: each
wait is for a condition and has a deadline. To run a test without Bazel, name the folder with the
binaries: SLIPSTREAM_BINARIES=bazel-bin tests/integration/slipctl_test.py
"""

import http.client
import importlib
import json
import os
import pathlib
import random
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from typing import Callable, List, NamedTuple, Optional

# Generous: the machine may be busy with other tests.
START_SECONDS_MAX = 60
STOP_SECONDS_MAX = 60
CONVERGE_SECONDS_MAX = 30
VOTE_SECONDS_MAX = 60
PORT_ATTEMPTS_MAX = 10

# Whether this is a target NAME_sample_test, which runs some of the cases, and fewer rounds.
IS_SAMPLE = "SLIPSTREAM_TEST_SAMPLE" in os.environ

NOT_FOUND = 3  # An exit code of slipctl.

READY = re.compile(r"^slipstreamd listening on (unix:\S+|\S+:\d+)")
ADMIN = re.compile(r"event=admin_listening .*endpoint=(\S+)")

_REPOSITORY = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
_BINARIES = os.path.abspath(os.environ.get("SLIPSTREAM_BINARIES", "."))
SLIPSTREAMD = os.path.join(_BINARIES, "node", "slipstreamd")
SLIPCTL = os.path.join(_BINARIES, "cli", "slipctl")
# Tells the program that it is loaded into a wall clock that is an hour ahead of the kernel's.
CLOCK_AHEAD = os.path.join(_BINARIES, "tests", "integration", "clock_ahead.so")
# Makes the first connections of the program that it is loaded into look like failures.
SPOILED_ERRNO = os.path.join(_BINARIES, "tests", "integration", "spoiled_errno.so")


def repository_path(*parts: str) -> str:
  """Returns the path of a file of the source tree, for what Bazel does not know: node_modules."""
  return os.path.join(_REPOSITORY, *parts)


def environment(**changes: str) -> dict:
  """Returns a clean environment: nothing of the caller's may steer the programs."""
  return {"PATH": "/usr/bin:/bin", "HOME": "/nonexistent", "LC_ALL": "C.UTF-8",
          "SLIP_ENFORCE_SHARED_THREADS": "1", **changes}


def wait_until(condition: Callable[[], object], seconds: float, what: str):
  """Polls `condition` until it returns something true, and returns that."""
  deadline = time.monotonic() + seconds
  while True:
    begin = time.monotonic()
    result = condition()
    if result:
      return result
    end = time.monotonic()
    if end >= deadline:
      raise AssertionError(f"not within {seconds} s: {what}")
    # Gives the processor away between two looks, and for longer if a look starts a program.
    select.select([], [], [], min(max(end - begin, 0.01), 0.1))


class Result(NamedTuple):
  """How a program ended."""
  code: int
  out: bytes
  error: str
  seconds: float

  @property
  def text(self) -> str:
    return self.out.decode()

  @property
  def json(self):
    return json.loads(self.out)


def run(command: List[str], stdin: bytes = b"", seconds: float = 60, **changes: str) -> Result:
  begin = time.monotonic()
  done = subprocess.run(command, input=stdin, capture_output=True, timeout=seconds, check=False,
                        env=environment(**changes))
  return Result(done.returncode, done.stdout, done.stderr.decode(), time.monotonic() - begin)


def read_until(terminal: int, end: bytes) -> str:
  """Returns what comes from `terminal` up to `end`."""
  shown, searched_bytes = bytearray(), 0
  while shown.find(end, max(searched_bytes - len(end), 0)) < 0:
    searched_bytes = len(shown)
    if select.select([terminal], [], [], 20)[0]:
      shown += os.read(terminal, 1 << 16)
    if len(shown) == searched_bytes:
      raise AssertionError(f"{end} does not come after {bytes(shown[-2000:])}")
  return shown.decode()


def slipctl(*arguments, endpoint: Optional[str] = None, stdin: bytes = b"", **changes) -> Result:
  """Runs slipctl; `endpoint` is passed on by the environment."""
  if endpoint is not None:
    changes["SLIPCTL_ENDPOINT"] = endpoint
  return run([SLIPCTL, *arguments], stdin=stdin, **changes)


class Answer(NamedTuple):
  """What a node says over HTTP."""
  status: int
  headers: http.client.HTTPMessage
  body: bytes


def ask(connection: http.client.HTTPConnection, method: str, path: str, body=None,
        headers: Optional[dict] = None) -> Answer:
  connection.request(method, path, body, headers or {})
  response = connection.getresponse()
  return Answer(response.status, response.headers, response.read())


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
    command = [SLIPSTREAMD, f"--listen={self.endpoint}", f"--data-dir={self.directory}",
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
        raise AssertionError(f"slipstreamd did not get ready; log: {self.log()}")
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


class TestCase(unittest.TestCase):
  """A test that owns a temporary directory and the daemons that it starts."""

  def setUp(self):
    self.directory = tempfile.mkdtemp(prefix="slipstream-", dir=os.environ.get("TEST_TMPDIR"))
    self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
    self._attempt_count = 0

  def path(self, name: str) -> str:
    return os.path.join(self.directory, name)

  def daemon(self, name: str = "n1", **options) -> Daemon:
    """Returns a daemon that is not started yet, with a directory of its own."""
    daemon = Daemon(self.path(name), name=name, **options)
    self.addCleanup(daemon.discard)
    return daemon

  def cluster(self, count: int = 3, flags: tuple = ("--gossip-interval=100ms",)) -> List[Daemon]:
    """Starts daemons that are each other's peers; all get the same --peers line."""
    for _ in range(PORT_ATTEMPTS_MAX):
      self._attempt_count += 1
      ports = free_ports(count)
      peers = ",".join(f"127.0.0.1:{port}" for port in ports)
      nodes = [Daemon(self.path(f"cluster{self._attempt_count}-n{i}"), name=f"n{i}",
                      listen=f"127.0.0.1:{port}", peers=peers, flags=flags)
               for i, port in enumerate(ports, 1)]
      for node in nodes:
        self.addCleanup(node.discard)
      try:
        for node in nodes:
          node.start()
        return nodes
      except StartError as error:
        # Somebody took a port between the look and the start.
        if "in use" not in error.error:
          raise
        for node in nodes:
          node.discard()
    raise AssertionError("no free ports")

  def await_votes(self, nodes: List[Daemon]) -> List[Daemon]:
    """Returns `nodes` when each counts all the others, in an epoch.

    Empty nodes have equal roots before they count, and they count a moment before the first epoch.
    """
    for node in nodes:
      wait_until(lambda: slipctl("get", "none", "--level=all", endpoint=node.endpoint).code
                 == NOT_FOUND, VOTE_SECONDS_MAX, "all vote")
      # A node alone founds no epoch until it needs one.
      if len(slipctl("members", "-o", "json", endpoint=node.endpoint).json["members"]) > 1:
        wait_until(node.knows_all_voters_ready, VOTE_SECONDS_MAX, "all are ready in an epoch")
    return nodes

  def assert_converged(self, nodes: List[Daemon]) -> str:
    """Waits until all nodes have one root, and returns it."""
    result = slipctl("wait", "--converged", "--timeout", f"{CONVERGE_SECONDS_MAX}s", "-o", "json",
                     endpoint=nodes[0].endpoint)
    self.assertEqual(result.code, 0, result)
    roots = {node.root() for node in nodes}
    self.assertEqual(len(roots), 1, roots)
    return roots.pop()


def generate_stubs(target: str, names: tuple = ("kv", "admin")):
  """Generates the Python client in the folder `target`, as docs/grpc.md says."""
  subprocess.run(["protoc", "-Iproto", f"--python_out={target}", f"--grpc_out={target}",
                  f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}",
                  *(f"slipstream/v1/{name}.proto" for name in names)],
                 check=True, env=environment())


def stubs(*names: str) -> list:
  """Generates the Python client; returns NAME_pb2 and NAME_pb2_grpc of each name."""
  target = tempfile.mkdtemp(prefix="slipstream-stubs-", dir=os.environ.get("TEST_TMPDIR"))
  generate_stubs(target, names)
  sys.path.insert(0, target)
  try:
    return [importlib.import_module(f"slipstream.v1.{name}_{kind}")
            for name in names for kind in ("pb2", "pb2_grpc")]
  finally:
    sys.path.remove(target)
    shutil.rmtree(target)


class _SampleLoader(unittest.TestLoader):
  """Takes the first case of each class, and every fourth after it."""

  def getTestCaseNames(self, testCaseClass):
    return super().getTestCaseNames(testCaseClass)[::4]


def main():
  unittest.main(verbosity=2, testLoader=_SampleLoader() if IS_SAMPLE else unittest.TestLoader())
