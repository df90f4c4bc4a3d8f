#!/usr/bin/python3
"""Holds the mode `session` of the Redis port to the table that the libraries run too."""

import functools

from tests import harness
from tests.harness import ports
from tests.sessions import case_runner, cases


def ask(redis: ports.Client, method: str, name: str, *arguments):
  match method, *arguments:
    case ["read"]:
      value, seconds = redis("GET", name), redis("TTL", name)
      return value and (value.decode(), cases.NEVER if seconds == -1 else seconds / 3600)
    case ["save", value]:
      reply = redis("SET", name, value)
    case ["save", value, hours]:
      reply = redis("SET", name, value, "EX", round(hours * 3600))
    case ["expire", hours]:
      reply = redis("EXPIRE", name, round(hours * 3600))
    case ["log_out"]:
      reply = redis("DEL", name)
  assert reply in ("+OK", 0, 1), reply


class PortTest(ports.RedisTestCase):

  def test_the_table_of_cases(self):
    node = self.start(rules="--redis-keys=*=session")
    store = functools.partial(ask, self.connect(node))
    for case in cases.OF_PORT:
      with self.subTest(case.name):
        case_runner.check(self, node, store, case)


if __name__ == "__main__":
  harness.main()
