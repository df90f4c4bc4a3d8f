"""Where the programs are, and single calls of them: a command, slipctl, a request over HTTP."""

import http.client
import json
import os
import select
import subprocess
import time
from typing import List, NamedTuple, Optional

NOT_FOUND = 3  # An exit code of slipctl.
# With these arguments slipctl waits for copies to agree. If they never do, that is a verdict.
_AGREEMENTS = {"wait", "--wait", "rollout", "--rollout"}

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


class TimeIsUp(int):
  """The exit code 124 of a slipctl that has waited for an answer in vain."""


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
  is_up = done.returncode == 124 and command[0] == SLIPCTL and _AGREEMENTS.isdisjoint(command)
  code = TimeIsUp(done.returncode) if is_up else done.returncode
  return Result(code, done.stdout, done.stderr.decode(), time.monotonic() - begin)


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
