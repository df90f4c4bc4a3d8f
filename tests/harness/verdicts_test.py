#!/usr/bin/python3
"""Which failures the harness calls time-outs. Each runs as the one case of a test of its own."""

import contextlib
import io
import os
import re
import subprocess
import unittest
from pathlib import Path
from unittest import mock

import grpc

from tests import harness
from tests.harness import programs, verdicts


class Refusal(grpc.RpcError):

  def code(self):
    return self.args[0]


def fail_with(error):
  raise error


def wait_for_look(number: int):
  """The first look is past the deadline, and the second is the last of the overtime."""
  looks = iter(range(1, 100))
  harness.wait_until(lambda: next(looks) == number, 0)


def time_out_after_a_verdict(case):
  try:
    case.fail("a key is lost")
  finally:
    case.assert_in_time(2, 1)


def verdict_after_a_time_out(case):
  case.addCleanup(case.fail, "a daemon has aborted")
  case.assert_in_time(2, 1)


def verdict_in_a_part(case):
  with case.subTest():
    case.fail("a key is lost")


def expect_success(case, *arguments):
  with mock.patch.object(programs, "SLIPCTL", "/bin/sh"):
    done = harness.slipctl("-c", "exit 124", *arguments)
  case.assertEqual(done.code, 124)
  case.assertEqual((done.code, done.text), (0, ""))


CASES = {
    "a wait that ends in time": (lambda _: wait_for_look(1), []),
    "a wait that ends late": (lambda _: wait_for_look(2), ["time-out"]),
    "a wait that never ends": (lambda _: wait_for_look(0), ["verdict"]),
    "a wrong value": (lambda case: case.assertEqual(1, 2), ["verdict"]),
    "a limit that holds": (lambda case: case.assert_in_time(1, 2), []),
    "a limit that is passed": (lambda case: case.assert_in_time(2, 1), ["time-out"]),
    "a program that hangs": (lambda _: fail_with(subprocess.TimeoutExpired("a", 1)), ["time-out"]),
    "a call without an answer": (lambda _: fail_with(Refusal(grpc.StatusCode.DEADLINE_EXCEEDED)),
                                 ["time-out"]),
    "a missing key": (lambda _: fail_with(Refusal(grpc.StatusCode.NOT_FOUND)), ["verdict"]),
    "a command without an answer": (lambda case: expect_success(case, "get"), ["time-out"]),
    "copies that do not agree": (lambda case: expect_success(case, "wait"), ["verdict"]),
    "a time-out after a verdict": (time_out_after_a_verdict, ["verdict"]),
    "a verdict after a time-out": (verdict_after_a_time_out, ["time-out", "verdict"]),
    "a verdict in a part": (verdict_in_a_part, ["verdict"]),
}


class VerdictsTest(harness.TestCase):

  def told_of(self, body) -> list:
    case = type("Case", (harness.TestCase,), {"test_it": body})("test_it")
    folders = {"TEST_UNDECLARED_OUTPUTS_DIR": self.path("outputs"), "TEST_TMPDIR": self.path("tmp")}
    for folder in folders.values():
      os.makedirs(folder, exist_ok=True)
    with (mock.patch.dict(os.environ, folders),
          contextlib.redirect_stderr(io.StringIO()) as log):
      verdicts.Runner(io.StringIO()).run(case)
    return re.findall(r"(?m)^harness: (\S+)", log.getvalue())

  def test_a_failure_is_a_verdict_unless_it_is_known_to_be_a_time_out(self):
    for name, (body, expected) in CASES.items():
      with self.subTest(name):
        self.assertEqual(self.told_of(body), ["begin", *expected, "end"])

  def test_the_logs_of_a_failed_case_are_kept_without_its_segments(self):
    def body(case):
      Path(case.path("n1.log")).write_text("the log")
      Path(case.path("0000000000000001.log")).write_text("a segment")
      case.fail()

    self.told_of(body)
    self.assertEqual([path.read_text() for path in Path(self.path("outputs")).glob("test_it/*")],
                     ["the log"])


if __name__ == "__main__":
  unittest.main()
