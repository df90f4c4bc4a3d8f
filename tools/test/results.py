#!/usr/bin/env python3
"""Reads the build events (JSON lines) of Bazel.

  results.py count FILE        prints `PASSED FAILED`, and the targets that have failed
  results.py slowest FILE...   prints the ten test targets that have run longest
  results.py close FILE...     prints the waits that have used over half of their time, if any

A GoogleTest counts by its cases, every other test as one; a target that fails to build is one
failure.
"""

import collections
import contextlib
import fileinput
import json
import re
import sys
import urllib.parse
import urllib.request
import xml.etree.ElementTree as ElementTree
from typing import Any, Iterable, NamedTuple


class Count(NamedTuple):
  passed: int
  failed: int


def count_cases(xml: str) -> Count:
  """Counts the cases of a test.xml; those that did not run count as neither."""
  cases = [case for case in ElementTree.fromstring(xml).iter("testcase")
           if case.get("status") != "notrun"]
  failed = sum(case.find("failure") is not None or case.find("error") is not None for case in cases)
  return Count(len(cases) - failed, failed)


def output_of(result: dict[str, Any], name: str) -> str:
  """Returns the text of a file that a test has left. One that was killed may leave none."""
  for output in result.get("testActionOutput", []):
    if output["name"] == name:
      path = urllib.request.url2pathname(urllib.parse.urlparse(output["uri"]).path)
      with contextlib.suppress(OSError), open(path, encoding="utf-8", errors="replace") as file:
        return file.read()
  return ""


def count_result(result: dict[str, Any]) -> Count:
  """Counts one attempt of one test; its status has the last word over its test.xml."""
  try:
    count = count_cases(output_of(result, "test.xml"))
  except ElementTree.ParseError:
    count = Count(0, 0)  # A test that was killed may leave half a file.
  if result["status"] in ("PASSED", "FLAKY"):
    return Count(max(count.passed, 1), count.failed)
  return Count(count.passed, max(count.failed, 1))


def count_events(lines: Iterable[str]) -> tuple[Count, list[str]]:
  """Adds up the last attempt of each test, and the targets that were not built.

  Returns the sum, and the labels of those with a failure.
  """
  counts = {}
  for line in lines:
    event = json.loads(line)
    identity = event["id"]
    if "testResult" in identity:
      test = identity["testResult"]
      # A later attempt replaces an earlier one.
      key = (test["label"], test.get("run"), test.get("shard"))
      counts[key] = count_result(event["testResult"])
    elif "targetCompleted" in identity:
      skipped = event.get("aborted", {}).get("reason") == "SKIPPED"
      if not skipped and not event.get("completed", {}).get("success"):
        counts[identity["targetCompleted"]["label"], None, None] = Count(0, 1)
  total = Count(sum(count.passed for count in counts.values()),
                sum(count.failed for count in counts.values()))
  return total, sorted({label for (label, _, _), count in counts.items() if count.failed})


def slowest(lines: Iterable[str]) -> list[tuple[str, int]]:
  """Returns labels and milliseconds. The shards of a test add up; cached results are left out."""
  milliseconds: collections.Counter[str] = collections.Counter()
  for event in map(json.loads, lines):
    result = event.get("testResult")
    if result and not result.get("cachedLocally") and not result.get(
        "executionInfo", {}).get("cachedRemotely"):
      label = event["id"]["testResult"]["label"]
      milliseconds[label] += int(result.get("testAttemptDurationMillis", 0))
  return milliseconds.most_common(10)


def close_waits(lines: Iterable[str]) -> list[str]:
  """Returns what tests/harness/waits.py has told of such waits, each with its test."""
  return [f"{wait}, in {event['id']['testResult']['label']}"
          for event in map(json.loads, lines)
          for wait in re.findall(r"^close wait: (.*)$",
                                 output_of(event.get("testResult", {}), "test.log"), re.MULTILINE)]


def main(action: str, *paths: str) -> None:
  with fileinput.input(paths, encoding="utf-8") as events:
    if action == "count":
      total, labels = count_events(events)
      print(*total, *labels)
    elif action == "close":
      if waits := close_waits(events):
        print("\nThese waits have used over half of their time:", *waits, sep="\n  ")
    else:
      for label, milliseconds in slowest(events):
        print(f"{milliseconds / 1000:5.0f} s  {label}")


if __name__ == "__main__":
  main(*sys.argv[1:])
