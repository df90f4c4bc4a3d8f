"""The one loop that polls. No test sleeps: each wait is for a condition, and has a deadline."""

import select
import sys
import time
import traceback
from typing import Callable, Union

from tests.harness.verdicts import TimedOut

# Generous: the machine may be busy with other tests.
WAIT_SECONDS_MAX = 60
START_SECONDS_MAX = 60
STOP_SECONDS_MAX = 60
CONVERGE_SECONDS_MAX = 30
VOTE_SECONDS_MAX = 60
# A wait that has run out looks on until so many times its time have passed.
_OVERTIME_FACTOR = 3


def _tell_of_close_wait(waited: float, seconds: float):
  """On a busier machine such a wait may fail. tools/test.sh lists these lines at its end."""
  stack = traceback.extract_stack()
  in_tests = (frame for frame in reversed(stack) if "tests/harness/" not in frame.filename)
  caller = next(in_tests, stack[0])
  place = f"{caller.filename.rpartition('tests/')[2]}:{caller.lineno}"
  print(f"\nclose wait: {waited:.0f} of {seconds:.0f} s at {place}", file=sys.stderr)


def wait_until(condition: Callable[[], object], seconds: float = WAIT_SECONDS_MAX,
               what: Union[str, Callable[[], str]] = "the condition", backs_off: bool = False):
  """Polls `condition` until it returns something true, and returns that.

  `what` is the message of a failure, or returns it. With `backs_off`, which is for costly polls,
  the pauses grow to a second.

  A key that is late and a key that is lost look alike at the deadline. So the wait looks on, and
  fails with TimedOut only if the condition comes true after all. Any other failure is a verdict.
  """
  first = time.monotonic()
  failure = None
  while True:
    begin = time.monotonic()
    result = condition()
    end = time.monotonic()
    if result and failure:
      raise TimedOut(f"{failure}; it took {end - first:.1f} s")
    if result:
      if end - first > seconds / 2:
        _tell_of_close_wait(end - first, seconds)
      return result
    if failure and end >= first + _OVERTIME_FACTOR * seconds:
      raise AssertionError(f"{failure}; nor within {end - first:.0f} s")
    if not failure and end >= first + seconds:
      failure = f"not within {seconds} s: {what() if callable(what) else what}"
    # Gives the processor away between two polls, and for longer if a poll starts a program.
    pause = min(0.1 + (end - first) / 5, 1) if backs_off else min(max(end - begin, 0.01), 0.1)
    select.select([], [], [], pause)


def wait_until_none(problem: Callable[[], object], seconds: float = CONVERGE_SECONDS_MAX,
                    backs_off: bool = False):
  """Waits until `problem` returns something false; else fails with what it returned last."""
  last = None

  def is_gone():
    nonlocal last
    last = problem()
    return not last

  wait_until(is_gone, seconds, what=lambda: f"no problem; last seen: {last}", backs_off=backs_off)
