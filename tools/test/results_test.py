#!/usr/bin/env python3

import json
import os
import tempfile
import unittest

import results

ONE_OF_THREE_FAILED = """<testsuites><testsuite>
  <testcase name="A"/>
  <testcase name="B"><failure message="1 != 2"/></testcase>
  <testcase name="C"/>
  <testcase name="DISABLED_D" status="notrun"/>
</testsuite></testsuites>"""
TWO_PASSED = "<testsuites><testsuite><testcase/><testcase/></testsuite></testsuites>"


def result(label, status, xml=None, attempt=1, log=None):
  """Returns the event of one attempt, whose test.xml holds `xml`, and whose test.log `log`."""
  outputs = []
  for name, text in (("test.xml", xml), ("test.log", log)):
    if text is not None:
      descriptor, path = tempfile.mkstemp(dir=os.environ.get("TEST_TMPDIR"))
      with os.fdopen(descriptor, "w") as file:
        file.write(text)
      outputs.append({"name": name, "uri": "file://" + path})
  return {"id": {"testResult": {"label": label, "run": 1, "shard": 1, "attempt": attempt}},
          "testResult": {"status": status, "testActionOutput": outputs}}


def completed(label, **event):
  return {"id": {"targetCompleted": {"label": label}}, **event}


# (what it shows, events, passed, failed)
CASES = [
    ("each case counts", [result("//a", "FAILED", ONE_OF_THREE_FAILED)], 2, 1),
    ("tests add up", [result("//a", "PASSED", TWO_PASSED), result("//b", "PASSED", TWO_PASSED)],
     4, 0),
    ("without a file a test is one", [result("//a", "PASSED"), result("//b", "TIMEOUT")], 1, 1),
    ("half a file is no file", [result("//a", "FAILED", "<testsuites><test")], 0, 1),
    ("the exit status beats the cases", [result("//a", "FAILED", TWO_PASSED)], 2, 1),
    ("the last attempt counts",
     [result("//a", "FAILED"), result("//a", "PASSED", TWO_PASSED, attempt=2)], 2, 0),
    ("a target that is not built is a failure", [completed("//a", completed={})], 0, 1),
    ("so is one that was given up", [completed("//a", aborted={"reason": "ANALYSIS_FAILURE"})],
     0, 1),
    ("one for another platform is not", [completed("//a", aborted={"reason": "SKIPPED"})], 0, 0),
    ("one that is built is no test", [completed("//a", completed={"success": True})], 0, 0),
]


class ResultsTest(unittest.TestCase):

  def test_counts(self):
    for name, events, passed, failed in CASES:
      with self.subTest(name):
        self.assertEqual(results.count_events(map(json.dumps, events))[0], (passed, failed))

  def test_names_what_has_failed(self):
    events = [result("//a", "PASSED"), result("//b", "TIMEOUT"), completed("//c", completed={})]
    self.assertEqual(results.count_events(map(json.dumps, events))[1], ["//b", "//c"])

  def test_the_slowest_are_those_that_ran_longest_with_all_their_shards(self):
    def ran(label, milliseconds, **fields):
      event = result(label, "PASSED")
      event["testResult"].update(testAttemptDurationMillis=str(milliseconds), **fields)
      return json.dumps(event)

    events = [ran("//whole", 3000), ran("//shards", 2000), ran("//shards", 2000),
              ran("//cached", 9000, cachedLocally=True),
              ran("//on_disk", 9000, executionInfo={"cachedRemotely": True}),
              json.dumps(completed("//built", completed={"success": True}))]
    self.assertEqual(results.slowest(events), [("//shards", 4000), ("//whole", 3000)])

  def test_close_waits_are_listed_with_their_tests(self):
    events = [result("//a", "PASSED", log="test_b ... \nclose wait: 29 of 30 s at a.py:7\nok\n"),
              result("//calm", "PASSED", log="ok\n"), result("//killed", "TIMEOUT"),
              completed("//built", completed={"success": True})]
    self.assertEqual(results.close_waits(map(json.dumps, events)), ["29 of 30 s at a.py:7, in //a"])


if __name__ == "__main__":
  unittest.main()
