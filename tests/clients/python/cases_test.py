#!/usr/bin/python3
"""cases_test.py --cases=NAME: runs each function test_* of NAME_cases.py as a program of its own.

A fork, gevent and the end of a program concern the whole interpreter, so cases cannot share one.
Each is given a new node. It passes if it ends by itself with 0, and has printed no warning.
With --python=PATH, another interpreter runs the cases, and so another version of grpcio.
"""

import argparse
import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from tests import harness
from tests.harness import cluster, network, nodes
from tests.harness.nodes import SECONDS_MAX

HERE = Path(__file__).absolute().parent
# What gRPC logs itself, and what Python says of a fork beside threads, is not the library's.
NOT_OURS = re.compile(r"^[IWE]\d{4} .*\n|^WARNING: All log messages .*\n|"
                      r"^.*is multi-threaded, use of fork.*\n.*\n", re.MULTILINE)


class CasesTest(nodes.NetworkTestCase):

  def run_case(self, name: str):
    node = self.start_node()
    variables = harness.environment(
        PYTHONPATH=f"{HERE}:{HERE.parents[2] / 'clients' / 'python'}", NODE=node.endpoint,
        NODE_PID=str(node.pid), SECONDS_MAX=str(SECONDS_MAX))
    module = f"{flags.cases}_cases"
    with open(self.path("stderr"), "w+") as stderr:
      program = subprocess.Popen([flags.python, "-B", "-c", f"import {module}; {module}.{name}()"],
                                 env=variables, stderr=stderr, start_new_session=True)
      with contextlib.suppress(subprocess.TimeoutExpired):
        program.wait(2 * SECONDS_MAX)
      with contextlib.suppress(ProcessLookupError):
        os.killpg(program.pid, signal.SIGUSR2)  # Also its children, if they hang.
      code = program.wait(SECONDS_MAX)
      stderr.seek(0)
      said = NOT_OURS.sub("", stderr.read())
    self.assertEqual(code, 0, said)
    self.assertFalse(said, said)


if __name__ == "__main__":
  parser = argparse.ArgumentParser(add_help=False)
  parser.add_argument("--cases", required=True)
  parser.add_argument("--python", default=sys.executable)
  network.become_router()
  flags = cluster.take_flags(parser)
  source = (HERE / f"{flags.cases}_cases.py").read_text()
  for case in re.findall(r"^(?:async )?def (test_\w+)", source, re.MULTILINE):
    setattr(CasesTest, case, lambda self, case=case: self.run_case(case))
  nodes.main()
