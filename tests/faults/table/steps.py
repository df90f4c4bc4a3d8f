"""Runs the checks of a cell, and tells of each."""

import time
from typing import Callable, Dict

from tests.faults.table.client import Refusal
from tests.faults.table.users import Users
from tests.harness import verdicts

# The wait for all that follows a failure.
_SHORT_SECONDS = 10

# It gets the seconds that it may wait, and fails by an assertion.
Check = Callable[[float], None]


class Steps:
  """It goes on after a failure, so that one run shows all that is wrong."""

  def __init__(self, patience_seconds: float):
    self.failures: Dict[str, Exception] = {}  # By the step and the name of the check.
    self._patience_seconds = patience_seconds
    self._began_at = time.monotonic()

  def step(self, step: str, *checks: Check):
    for check in checks:
      name = check.__name__
      try:
        check(self.seconds())
        self.say(f"{step}, {name}: ok")
      except (AssertionError, Refusal) as error:
        self.failures[f"{step}, {name}"] = error
        self.say(f"{step}, {name}: FAILED: {error}")
        verdicts.tell_of_failure(name, error)

  def judge_users(self, users: Users):
    """The accident is over."""
    self.step("plain users", users.every_call_is_served)
    users.stop()
    self.say(users.summary())
    self.step("plain users", users.no_answer_was_wrong, users.puts_have_succeeded_in_the_cut,
              users.nothing_is_lost)

  def seconds(self) -> float:
    return _SHORT_SECONDS if self.failures else self._patience_seconds

  def say(self, words: str):
    print(f"{time.monotonic() - self._began_at:6.1f} s  {words}", flush=True)
