"""Drives a library through its driver program, so that one scenario holds all to the same rules.

A driver reads one request a line, {"id": 1, "op": "get", "key": "a"}, and runs them concurrently.
It answers {"id": 1, "result": ...} or {"id": 1, "error": {"class", "reason", "code", "message"}}.
Keys and values are text, times are seconds, 64-bit numbers are decimal text, and a version is
"HLC:ACTOR". python_driver.py has the operations. "incomplete" returns all that scans, watches and
deletes of prefixes have told of.

A scenario needs --library, such as --library=python.
With --daemon=PATH, the nodes run that program in place of this tree's.
"""

import argparse
import contextlib
import functools
import itertools
import json
import os
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import Future

from tests import harness
from tests.harness import cluster, network, node_package, nodes
from tests.harness.nodes import SECONDS_MAX

HERE = os.path.dirname(os.path.abspath(__file__))
flags = argparse.Namespace()


class Failure(Exception):
  """What a library has raised."""

  def __init__(self, error: dict):
    super().__init__(error)
    self.kind, self.reason, self.code, self.message = (
        error.get(name) for name in ("class", "reason", "code", "message"))


@functools.cache
def _installed_for_node():
  folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
  return folder, node_package.NODE, node_package.install(folder.name)


def _go_driver():
  """Bazel builds it with the race detector, whose first report ends it."""
  binaries = os.environ.get("SLIPSTREAM_BINARIES", ".")
  return [os.path.join(binaries, "tests/clients/go/race/driver")], {"GORACE": "halt_on_error=1"}


def _node_driver():
  _, program, variables = _installed_for_node()
  return [program, os.path.join(HERE, "node_driver.js")], variables


def _python_driver(name: str):
  variables = {"PYTHONPATH": os.path.join(HERE, "..", "..", "clients", "python")}
  return [sys.executable, "-B", os.path.join(HERE, name)], variables


# For each library, what returns the command of its driver and the variables that this needs.
_DRIVERS = {
    "go": _go_driver,
    "node": _node_driver,
    "python": lambda: _python_driver("python_driver.py"),
    "python_async": lambda: _python_driver("python_async_driver.py"),
}


def _start_driver(library: str) -> subprocess.Popen:
  command, variables = _DRIVERS[library]()
  return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          env=harness.environment(**variables))


class Driver:
  """One process with one client. `driver.get(key="a")` runs the operation "get". Thread-safe."""

  def __init__(self, library: str = ""):
    self.process = _start_driver(library or flags.library)
    self._ids = itertools.count()
    self._answers = {}
    self._mutex = threading.Lock()
    self._reader = threading.Thread(target=self._read)
    self._reader.start()

  def begin(self, op: str, **fields) -> Future:
    with self._mutex:
      number = next(self._ids)
      answer = self._answers[number] = Future()
      print(json.dumps({"id": number, "op": op, **fields}), file=self.process.stdin, flush=True)
    return answer

  def __getattr__(self, op: str):
    return lambda **fields: self.begin(op, **fields).result(2 * SECONDS_MAX)

  def value_of(self, key: str, **fields):
    item = self.get(key=key, **fields)
    return item and item["value"]

  def discard(self):
    self.process.kill()
    self._reader.join()
    self.process.communicate()
    assert self.process.returncode <= 0, "the driver has failed, and its output says why"

  def _read(self):
    for line in self.process.stdout:
      answer = json.loads(line)
      future = self._answers.pop(answer["id"])
      if "error" in answer:
        future.set_exception(Failure(answer["error"]))
      else:
        future.set_result(answer["result"])


class DriverTestCase(nodes.NetworkTestCase):

  def client(self, *at, op: str = "open", timeout: float = SECONDS_MAX, **options) -> Driver:
    """Returns a client of the nodes `at`. Its timeout is generous, as the machine may be busy."""
    driver = Driver()
    self.addCleanup(driver.discard)
    if self.tls_dir:
      options.setdefault("tls_dir", self.tls_dir)
    driver.begin(op, endpoints=nodes.endpoints_of(at), timeout=timeout, **options).result(
        SECONDS_MAX)
    return driver

  def client_of_each(self, **options) -> list:
    """Returns a client for each node, which begins there and knows the others."""
    return [self.client(*self.nodes[i:], *self.nodes[:i], **options) for i in range(3)]

  @contextlib.contextmanager
  def assert_fails(self, kind: str, reason: str):
    with self.assertRaises(Failure) as raised:
      yield raised
    self.assertEqual((raised.exception.kind, raised.exception.reason), (kind, reason),
                     raised.exception)


def main():
  parser = argparse.ArgumentParser(add_help=False)
  parser.add_argument("--library", choices=_DRIVERS, required=True)
  parser.add_argument("--daemon", default=harness.SLIPSTREAMD)
  network.become_router()
  vars(flags).update(vars(cluster.take_flags(parser)))
  DriverTestCase.program = flags.daemon
  nodes.main()
