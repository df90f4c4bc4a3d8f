"""The base of all test cases, and the main() that runs them."""

import os
import shutil
import tempfile
import unittest
from typing import List

from tests.harness.daemon import Daemon, StartError, free_ports
from tests.harness.programs import NOT_FOUND, TimeIsUp, slipctl
from tests.harness.verdicts import Runner, TimedOut
from tests.harness.waits import CONVERGE_SECONDS_MAX, VOTE_SECONDS_MAX, wait_until

PORT_ATTEMPTS_MAX = 10

# Whether this is a target NAME_sample_test, which runs some of the cases, and fewer rounds.
IS_SAMPLE = "SLIPSTREAM_TEST_SAMPLE" in os.environ
# "only" in a target NAME_alone_test, and "none" in the other targets of its file.
_ALONE_CASES = os.environ.get("SLIPSTREAM_TEST_ALONE")


def alone(case):
  """Marks a case that asserts a limit on time. Its target needs `alone = True`."""
  case.runs_alone = True
  return case


class TestCase(unittest.TestCase):
  """A test that owns a temporary directory and the daemons that it starts."""

  def setUp(self):
    self.directory = tempfile.mkdtemp(prefix="slipstream-", dir=os.environ.get("TEST_TMPDIR"))
    self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
    self._attempt_count = 0

  def assertEqual(self, first, second, msg=None):
    """Knows a time-out by the exit code, which may also be the first part of a tuple."""
    code, expected = (each[0] if isinstance(each, tuple) and each else each
                      for each in (first, second))
    if isinstance(code, TimeIsUp) and code != expected:
      raise TimedOut(f"the time of slipctl was up: {msg or first}")
    super().assertEqual(first, second, msg)

  def assert_in_time(self, seconds: float, seconds_max: float, what: str = "it"):
    """Asserts a limit on time, which a busy machine can break."""
    if seconds >= seconds_max:
      raise TimedOut(f"{what} took {seconds:.2f} s, and not under {seconds_max:.2f} s")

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


class _Loader(unittest.TestLoader):
  """Takes the cases of this target. A sample has the first of each class, and every fourth."""

  def getTestCaseNames(self, testCaseClass):
    names = super().getTestCaseNames(testCaseClass)
    if _ALONE_CASES:
      names = [name for name in names
               if hasattr(getattr(testCaseClass, name), "runs_alone") == (_ALONE_CASES == "only")]
    return names[::4] if IS_SAMPLE else names


def main():
  unittest.main(verbosity=2, testLoader=_Loader(), testRunner=Runner)
