#!/usr/bin/env python3
"""run_tests.py FOLDER LOGS [BAZEL_FLAG...]: has Bazel run the tests that standard input names.

A test that has only timed out runs once more, alone. The logs of each failure are kept under LOGS.
FOLDER has what is known so far, so a run that was cut goes on with the tests that are left. At its
end it writes FOLDER/record, as stages.sh reads it.
"""

import dataclasses
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Callable, Iterator

import results

# Bazel's exit codes. With NO_TESTS a filter, as of --config=tsan, has left no test.
SUCCESS, TESTS_FAILED, NO_TESTS, INTERRUPTED = 0, 3, 4, 8
# The shards that have just passed need not run again, but no pass of another day may stand in.
ALONE = ["--local_test_jobs=1", "--cache_test_results=auto", "--noremote_accept_cached"]

# Takes the arguments of `bazel test`, and returns its exit code.
Bazel = Callable[[list[str]], int]


class Run:
  """The tries of each test, which outlast the process."""

  def __init__(self, folder: Path, logs: Path, bazel: Bazel):
    self._file, self._events = folder / "tries.json", folder / "events.json"
    self._logs, self._bazel = logs, bazel
    self._errors: list[str] = []
    saved = json.loads(self._file.read_text(encoding="utf-8")) if self._file.exists() else {}
    self._tries = {label: [results.Outcome(**each) for each in tries]
                   for label, tries in saved.items()}
    self._take_events()

  def run(self, labels: list[str], flags: list[str]) -> None:
    self._test([label for label in labels if label not in self._tries], flags)
    late = [label for label, tries in self._tries.items()
            if len(tries) == 1 and tries[0].has_only_timed_out]
    if late:
      print("\nThese have only timed out, and run once more, alone:", *late, flush=True)
    self._test(late, flags + ALONE)

  def record(self) -> Iterator[str]:
    for label, tries in self._tries.items():
      last = tries[-1]
      logs = "; logs: " + " and ".join(path for each in tries for path in each.files)
      yield f"passed\t{last.passed}"
      if last.failed:
        yield f"failed\t{last.failed}\t{label}{logs}"
      elif len(tries) > 1:
        yield f"flaky\t1\t{label} timed out, and then passed alone{logs}"
      if last.milliseconds:
        yield f"slow\t{last.milliseconds}\t{label}"
      yield from (f"close\t1\t{wait}, in {label}" for wait in last.close_waits)
    yield from (f"failed\t1\t{error}" for error in self._errors)

  def _test(self, labels: list[str], flags: list[str]) -> None:
    if not labels:
      return
    # One target that does not build must not hide the others.
    code = self._bazel(["--keep_going", "--show_progress_rate_limit=20", "--test_summary=terse",
                        f"--build_event_json_file={self._events}", *flags, "--", *labels])
    if code == INTERRUPTED:
      raise KeyboardInterrupt
    outcomes = self._take_events()
    has_failures = any(outcome.failed for outcome in outcomes.values())
    if code not in (SUCCESS, NO_TESTS) and not (code == TESTS_FAILED and has_failures):
      missing = [label for label in labels if label not in outcomes]
      self._errors.append(f"Bazel ended with {code}; tests without a result: {len(missing)} "
                          + " ".join(missing[:5]))

  def _take_events(self) -> dict[str, results.Outcome]:
    if not self._events.exists():
      return {}
    with self._events.open(encoding="utf-8", errors="replace") as events:
      outcomes = results.read_outcomes(events)
    for label, outcome in outcomes.items():
      if outcome.files:
        outcome.files = [self._keep(label, outcome.files)]
      self._tries.setdefault(label, []).append(outcome)
    part = self._file.with_suffix(".part")
    part.write_text(json.dumps(self._tries, default=dataclasses.asdict), encoding="utf-8")
    part.replace(self._file)
    self._events.unlink()
    return outcomes

  def _keep(self, label: str, files: list[str]) -> str:
    """Copies them before the next run of the test overwrites them. Returns the folder."""
    self._logs.mkdir(parents=True, exist_ok=True)
    name = label.partition(":")[2]
    folder = tempfile.mkdtemp(prefix=f"{name}.", dir=self._logs)
    for path in filter(Path.is_file, map(Path, files)):
      shard = [part for part in path.parts if part.startswith("shard_")]
      shutil.copyfile(path, Path(folder, "_".join([*shard, path.name])))
    return folder


def main(folder: str, logs: str, *flags: str) -> None:
  run = Run(Path(folder), Path(logs),
            lambda arguments: subprocess.call(["bazel", "test", *arguments]))
  run.run(sys.stdin.read().split(), list(flags))
  Path(folder, "record").write_text("".join(f"{line}\n" for line in run.record()), encoding="utf-8")


if __name__ == "__main__":
  try:
    main(*sys.argv[1:])
  except KeyboardInterrupt:
    sys.exit(130)
