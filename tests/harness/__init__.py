"""Runs the real programs for the tests: daemons, clusters, networks and waits. See ../README.md.

Everything that a test starts is killed by its process id when the test ends. The names here need
only Python's standard library; the other modules, such as `cluster`, are imported by name.
"""

from tests.harness.case import IS_SAMPLE, TestCase, alone, main
from tests.harness.daemon import ADMIN, READY, Daemon, StartError, damage, free_ports
from tests.harness.grpc_stubs import generate_stubs, stubs
from tests.harness.programs import (CLOCK_AHEAD, NOT_FOUND, SLIPCTL, SLIPSTREAMD, SPOILED_ERRNO,
                                    Answer, Result, ask, environment, read_until, repository_path,
                                    run, slipctl)
from tests.harness.waits import (CONVERGE_SECONDS_MAX, START_SECONDS_MAX, STOP_SECONDS_MAX,
                                 VOTE_SECONDS_MAX, wait_until, wait_until_none)

__all__ = [
    "ADMIN", "CLOCK_AHEAD", "CONVERGE_SECONDS_MAX", "IS_SAMPLE", "NOT_FOUND", "READY", "SLIPCTL",
    "SLIPSTREAMD", "SPOILED_ERRNO", "START_SECONDS_MAX", "STOP_SECONDS_MAX", "VOTE_SECONDS_MAX",
    "Answer", "Daemon", "Result", "StartError", "TestCase", "alone", "ask", "damage", "environment",
    "free_ports", "generate_stubs", "main", "read_until", "repository_path", "run", "slipctl",
    "stubs", "wait_until", "wait_until_none",
]
