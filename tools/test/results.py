"""Reads the build events (JSON lines) of Bazel, and the files that its tests have left.

A GoogleTest counts by its cases, every other test as one.
"""

import collections
import contextlib
import dataclasses
import json
import re
import urllib.parse
import urllib.request
import xml.etree.ElementTree as ElementTree
from typing import Any, Iterable

# Bazel's event of one run of one shard.
Result = dict[str, Any]

PASSES = ("PASSED", "FLAKY")
# Any other status is that of a test which was interrupted.
FAILURES = ("FAILED", "TIMEOUT")


@dataclasses.dataclass
class Outcome:
  """Of one test target, with all of its shards."""
  passed: int = 0
  failed: int = 0
  milliseconds: int = 0  # Without results from a cache.
  # What tests/harness/waits.py has told of waits that used over half of their time.
  close_waits: list[str] = dataclasses.field(default_factory=list)
  has_only_timed_out: bool = False
  # The files that the failed shards have left.
  files: list[str] = dataclasses.field(default_factory=list)


def files_of(result: Result) -> dict[str, str]:
  return {output["name"]: urllib.request.url2pathname(urllib.parse.urlparse(output["uri"]).path)
          for output in result.get("testActionOutput", [])}


def output_of(result: Result, name: str) -> str:
  """Returns the text of a file that a test has left. One that was killed may leave none."""
  with contextlib.suppress(KeyError, OSError):
    with open(files_of(result)[name], encoding="utf-8", errors="replace") as file:
      return file.read()
  return ""


def count_cases(result: Result) -> tuple[int, int]:
  """Returns how many have passed and failed. The status has the last word over the test.xml."""
  try:
    cases = [case for case in ElementTree.fromstring(output_of(result, "test.xml")).iter("testcase")
             if case.get("status") != "notrun"]
  except ElementTree.ParseError:
    cases = []  # A test that was killed may leave half a file.
  failed = sum(case.find("failure") is not None or case.find("error") is not None for case in cases)
  if result["status"] in PASSES:
    return max(len(cases) - failed, 1), failed
  return len(cases) - failed, max(failed, 1)


def has_only_timed_out(result: Result) -> bool:
  """Goes by the lines of tests/harness/verdicts.py. A test that prints none may hide a verdict."""
  told = re.findall(r"^harness: (\S+)", output_of(result, "test.log"), re.MULTILINE)
  if "begin" not in told or "verdict" in told:
    return False
  return result["status"] == "TIMEOUT" or ("time-out" in told and told[-1] == "end")


def is_cached(result: Result) -> bool:
  return bool(result.get("cachedLocally") or result.get("executionInfo", {}).get("cachedRemotely"))


def outcome_of(results: list[Result]) -> Outcome:
  failures = [result for result in results if result["status"] in FAILURES]
  passed, failed = map(sum, zip(*map(count_cases, results)))
  return Outcome(
      passed, failed,
      milliseconds=sum(int(result.get("testAttemptDurationMillis", 0))
                       for result in results if not is_cached(result)),
      close_waits=[wait for result in results for wait in re.findall(
          r"^close wait: (.*)$", output_of(result, "test.log"), re.MULTILINE)],
      has_only_timed_out=bool(failures) and all(map(has_only_timed_out, failures)),
      files=[path for result in failures for path in files_of(result).values()])


def read_outcomes(lines: Iterable[str]) -> dict[str, Outcome]:
  """Returns them by label, for the tests that have passed whole or failed in some shard.

  The events may end anywhere, if Bazel was killed.
  """
  results: dict[str, dict[object, Result]] = collections.defaultdict(dict)
  decided = set()
  for event in (json.loads(line) for line in lines if line.endswith("\n")):
    if event.get("testResult", {}).get("status") in PASSES + FAILURES:
      test = event["id"]["testResult"]
      # A later attempt replaces an earlier one.
      results[test["label"]][test.get("run"), test.get("shard")] = event["testResult"]
      if event["testResult"]["status"] in FAILURES:
        decided.add(test["label"])
    elif event.get("testSummary", {}).get("overallStatus") in PASSES:
      decided.add(event["id"]["testSummary"]["label"])
  return {label: outcome_of(list(results[label].values())) for label in sorted(decided)}
