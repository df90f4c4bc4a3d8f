"""What a case is given by cases_test.py, and what several of them need."""

import asyncio
import contextlib
import faulthandler
import functools
import os
import signal
import sys
import unittest

NODE = os.environ["NODE"]
SECONDS_MAX = float(os.environ["SECONDS_MAX"])
check = unittest.TestCase()
faulthandler.register(signal.SIGUSR2, chain=True)  # A case that hangs says where.


def in_event_loop(case):
  return functools.wraps(case)(lambda: asyncio.run(case()))


@contextlib.contextmanager
def frozen_node():
  pid = int(os.environ["NODE_PID"])
  os.kill(pid, signal.SIGSTOP)
  try:
    while not _is_stopped(pid):
      os.sched_yield()
    yield
  finally:
    os.kill(pid, signal.SIGCONT)


def _is_stopped(pid: int) -> bool:
  for task in os.listdir(f"/proc/{pid}/task"):
    with open(f"/proc/{pid}/task/{task}/stat") as status:
      if status.read().rpartition(") ")[2][0] != "T":
        return False
  return True


def in_child(work, fork=os.fork):
  """Runs `work` in a forked process, which then ends as a program does, and waits for that."""
  pid = fork()
  if pid == 0:
    work()
    sys.exit()
  check.assertEqual(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), 0)
