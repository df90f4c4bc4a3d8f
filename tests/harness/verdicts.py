"""Tells a case that has only run out of time from one that has found a fault.

tools/test.sh runs a test of the first kind once more, alone. It goes by the lines that this module
prints. A failure is a verdict, and is never tried again, unless it is known to be a time-out.
"""

import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Optional

# A node's segments end alike.
_LOG = re.compile(r"(?![0-9a-f]{16}\.).*\.log")


class TimedOut(AssertionError):
  """Something took too long, and nothing is known to be lost or wrong."""


def _is_deadline(error: BaseException) -> bool:
  if isinstance(error, (TimedOut, TimeoutError, subprocess.TimeoutExpired)):
    return True
  grpc = sys.modules.get("grpc")  # Not every test needs it.
  return (grpc is not None and isinstance(error, grpc.RpcError)
          and error.code() == grpc.StatusCode.DEADLINE_EXCEEDED)


def is_time_out(error: BaseException) -> bool:
  """A verdict stays one, although the clean-up after it times out."""
  earlier: Optional[BaseException] = error
  while earlier := earlier.__context__:
    if isinstance(earlier, AssertionError) and not _is_deadline(earlier):
      return False
  return _is_deadline(error)


def _tell(words: str):
  print(f"\nharness: {words}", file=sys.stderr, flush=True)


def tell_of_failure(name: str, error: BaseException):
  """Call it at once, as the test may hang afterwards and be killed."""
  _tell(f"{'time-out' if is_time_out(error) else 'verdict'} in {name}")


def _copy_logs(top: Path, kept: Path):
  kept.mkdir(exist_ok=True)
  # Daemons are still running, and a walk passes over what they remove meanwhile.
  for folder, _, names in os.walk(top):
    for log in (Path(folder, name) for name in names if _LOG.fullmatch(name)):
      if log.is_file():
        shutil.copyfile(log, kept / "_".join(log.relative_to(top).parts))


class _TellingResult(unittest.TextTestResult):
  """Tells of each failure, and keeps the logs of its daemons among the outputs of the test."""

  def startTestRun(self):
    _tell("begin")

  def stopTestRun(self):
    _tell("end")

  def addError(self, test, err):
    super().addError(test, err)
    self._note(test, err[1])

  def addFailure(self, test, err):
    super().addFailure(test, err)
    self._note(test, err[1])

  def addSubTest(self, test, subtest, err):
    super().addSubTest(test, subtest, err)
    if err:
      self._note(test, err[1])

  @staticmethod
  def _note(test, error: BaseException):
    tell_of_failure(str(test), error)
    if outputs := os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR"):
      top = os.environ.get("TEST_TMPDIR") or test.directory
      _copy_logs(Path(top), Path(outputs, str(test).split()[0]))


class Runner(unittest.TextTestRunner):
  resultclass = _TellingResult
