#!/usr/bin/python3
"""Each rule is needed, each limit is real, and random histories break no promise within them."""

import os
import random
import unittest

from history import NODES, Limit, Run
from rules import ALL, Rule

HISTORY_COUNT = int(os.environ.get("HISTORY_COUNT", 200))  # Of each scenario.
SEEDS = range(40)

# For each rule, a history and what goes wrong in it without that rule.
NEEDS = {
    Rule.ASK: ("c:cut a:set1 tick heal", "outlives"),
    Rule.ASK_ALL: ("c:cut c:set1 tick heal", "outlives"),
    Rule.DOUBT_NEWER: ("a:set1 sync tick a:set3", "expired value"),
    Rule.HOLD: ("a:set1 c:cut tick c:exp6", "outlives"),
    Rule.NEWER_COUNTS: ("short a:set6 sync tick a:set1 b:exp1", "outlives"),
    Rule.SAME_EXPIRY_COUNTS: ("a:set3 a:mirror", "outlives"),
    Rule.LONG_COUNTS: ("a:set5 a:exp1 a:mirror", "outlives"),
    Rule.LONG_IS_EXACT: ("a:set6 sync tick a:old6", "wrong end"),
    Rule.WRITE_LONG: ("a:set5 sync tick a:set5 b:exp1", "outlives"),
    Rule.EXPIRE_SAVES_NOTHING: ("a:set0 sync a:set0 b:exp3", "save undone"),
    Rule.PLAIN_SET_SAVES: ("a:set0=1 sync a:set0 b:set0=1", "save undone"),
    Rule.LOGOUT_WAITS: ("a:set5 sync a:del b:set5", "lost"),
    Rule.NO_IDLE_MARKER: ("a:del", "garbage"),
    Rule.ALL_CONFIRM: ("c:cut c:set5 a:del", "logout undone"),
    Rule.LIFT_MARKER: ("a:set5 a:export a:del a:import", "lost"),
}

LIMITS = {
    Limit.TORN_SAVE: ("c:cut c:set1 heal c:cut", "outlives"),
    Limit.RACED_SHORTENING: ("short a:set5 sync tick a:set5 b:exp1", "outlives"),
    Limit.NO_RESERVE: ("a:old3 tick a:exp3 a:old1", "save undone"),
    Limit.STALE_DEADLINE: ("a:set3 sync tick a:old3 a:mirror", "wrong end"),
}

# The first step of a scenario, and the steps that it has beside saves and page views.
SCENARIOS = {
    "logouts": ("sync", ["{node}:del"]),
    "partitions": ("sync", ["{node}:cut", "heal"]),
    "logouts in partitions": ("sync", ["{node}:cut", "heal", "{node}:del"]),
    "mirrors": ("sync", ["{node}:mirror", "{node}:del"]),
    "stored sessions": ("short", ["{node}:old{ticks}", "{node}:cut", "heal"]),
    "upgrades": ("short", ["{node}:old{ticks}", "{node}:mirror", "{node}:cut", "heal", "upgrade"]),
}


def faults_of(history: str, rules: frozenset) -> set:
  return {Run(rules, seed).first_fault(history) for seed in SEEDS} - {None}


def fault_within_limits(steps: list, seed: int) -> str | None:
  run = Run(ALL, seed)
  fault = run.first_fault(" ".join(steps))
  return None if run.limits else fault


def random_steps(further: list, seed: int) -> list:
  rng = random.Random(f"steps {seed}")
  lifetimes = rng.choice(([1, 3], [3], [4, 6]))
  steps = ["tick"] * 3 + ["sync"] + ["{node}:set{ticks}"] * 2 + ["{node}:exp{ticks}"] * 4 + further
  return [step.format(node=rng.choice(NODES), ticks=rng.choice(lifetimes))
          for step in rng.choices(steps, k=rng.randrange(4, 28))]


def shortened(steps: list, seed: int) -> str:
  for index in reversed(range(1, len(steps))):
    if fault_within_limits(fewer := steps[:index] + steps[index + 1:], seed):
      steps = fewer
  return f"{fault_within_limits(steps, seed)} with the seed {seed}: {' '.join(steps)}"


class SessionsTest(unittest.TestCase):

  def test_each_rule_is_needed(self):
    for rule in Rule:
      history, fault = NEEDS[rule]
      with self.subTest(rule.value):
        self.assertEqual(faults_of(history, ALL), set())
        self.assertIn(fault, faults_of(history, ALL - {rule}))

  def test_each_limit_is_real(self):
    for limit in Limit:
      history, fault = LIMITS[limit]
      with self.subTest(limit.value):
        self.assertIn(fault, faults_of(history, ALL))

  def test_random_histories_keep_the_promises(self):
    for name, (first, further) in SCENARIOS.items():
      with self.subTest(name):
        for seed in range(HISTORY_COUNT):
          steps = [first, *random_steps(further, seed)]
          if fault_within_limits(steps, seed):
            self.fail(shortened(steps, seed))


if __name__ == "__main__":
  unittest.main()
