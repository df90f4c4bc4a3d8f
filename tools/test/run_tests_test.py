#!/usr/bin/env python3
"""A script stands in for Bazel. It leaves events and files, as Bazel does."""

import json
import os
import tempfile
import unittest
from pathlib import Path

import run_tests

ONE_OF_THREE_FAILED = """<testsuites><testsuite>
  <testcase name="A"/>
  <testcase name="B"><failure message="1 != 2"/></testcase>
  <testcase name="C"/>
  <testcase name="DISABLED_D" status="notrun"/>
</testsuite></testsuites>"""
TWO_PASSED = "<testsuites><testsuite><testcase/><testcase/></testsuite></testsuites>"
BEGIN, TIME_OUT, VERDICT, END = (
    f"harness: {words}\n" for words in ("begin", "time-out in a", "verdict in b", "end"))
PASS, LATE, LOST = ({"status": "PASSED"}, {"status": "FAILED", "log": BEGIN + TIME_OUT + END},
                    {"status": "FAILED", "log": BEGIN + VERDICT + END})


class Killed(Exception):
  pass


class RunTest(unittest.TestCase):

  def setUp(self):
    self.top = Path(self.enterContext(
        tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
    self.calls = []

  def events_of(self, label, shards):
    for number, shard in enumerate(shards):
      fields = dict(shard)
      folder = self.top / "testlogs" / label.partition(":")[2] / f"shard_{number}"
      folder.mkdir(parents=True, exist_ok=True)
      outputs = []
      for kind in {"xml", "log"} & fields.keys():
        (folder / f"test.{kind}").write_text(fields.pop(kind))
        outputs.append({"name": f"test.{kind}", "uri": (folder / f"test.{kind}").as_uri()})
      yield {"id": {"testResult": {"label": label, "run": 1, "shard": number}},
             "testResult": {"testActionOutput": outputs, **fields}}
    if all(shard["status"] == "PASSED" for shard in shards):
      yield {"id": {"testSummary": {"label": label}}, "testSummary": {"overallStatus": "PASSED"}}

  def run_tests(self, labels, *rounds, code=None):
    """Each round has the shards of each label, for a call of Bazel. Returns the record by kinds."""
    left = list(rounds)

    def bazel(arguments):
      self.calls.append(arguments)
      shards_of = left.pop(0)
      path, = (each.partition("=")[2] for each in arguments if "build_event" in each)
      Path(path).write_text("".join(
          json.dumps(event) + "\n" for label, shards in shards_of.items()
          for event in self.events_of(label, shards)) + '{"id": {"progr')
      if code is Killed:
        raise Killed()
      statuses = {shard["status"] for shards in shards_of.values() for shard in shards}
      return code or (0 if statuses == {"PASSED"} else 3)

    (self.top / "stage").mkdir(exist_ok=True)
    run = run_tests.Run(self.top / "stage", self.top / "logs", bazel)
    run.run(labels, ["--local_test_jobs=6"])
    self.assertEqual(left, [], "Bazel was called too seldom")
    record = {kind: [] for kind in ("passed", "failed", "flaky", "slow", "close")}
    for kind, number, *text in (line.split("\t") for line in run.record()):
      record[kind].append((int(number), *text))
    return record

  def labels_of(self, call):
    return self.calls[call][self.calls[call].index("--") + 1:]

  def test_counts(self):
    for name, shards, passed, failed in [
        ("each case counts", [{"status": "FAILED", "xml": ONE_OF_THREE_FAILED}], 2, 1),
        ("shards add up", [{**PASS, "xml": TWO_PASSED}] * 2, 4, 0),
        ("without a file a test is one", [PASS, {"status": "TIMEOUT"}], 1, 1),
        ("half a file is no file", [{"status": "FAILED", "xml": "<testsuites><test"}], 0, 1),
        ("the exit status beats the cases", [{"status": "FAILED", "xml": TWO_PASSED}], 2, 1)]:
      with self.subTest(name):
        self.setUp()
        record = self.run_tests(["//:a"], {"//:a": shards})
        self.assertEqual([sum(line[0] for line in record[kind]) for kind in ("passed", "failed")],
                         [passed, failed])

  def test_a_test_that_is_not_built_is_a_failure(self):
    record = self.run_tests(["//:a", "//:b"], {"//:a": [PASS]}, code=1)
    (_, text), = record["failed"]
    self.assertRegex(text, "without a result: 1 //:b$")

  def test_the_time_is_that_of_all_shards_which_ran(self):
    ran = {**PASS, "testAttemptDurationMillis": "2000"}
    record = self.run_tests(["//:a", "//:b", "//:c"], {
        "//:a": [ran, ran], "//:b": [{**ran, "cachedLocally": True}],
        "//:c": [{**ran, "executionInfo": {"cachedRemotely": True}}]})
    self.assertEqual(record["slow"], [(4000, "//:a")])

  def test_close_waits_are_listed_with_their_tests(self):
    log = "test_b ... \nclose wait: 29 of 30 s at a.py:7\nok\n"
    record = self.run_tests(["//:a"], {"//:a": [{**PASS, "log": log}]})
    self.assertEqual(record["close"], [(1, "29 of 30 s at a.py:7, in //:a")])

  def test_a_time_out_runs_again_alone_and_is_named_with_the_log_of_its_first_try(self):
    record = self.run_tests(["//:a", "//:b"], {"//:a": [PASS], "//:b": [LATE]},
                            {"//:b": [{**PASS, "log": "second try"}]})
    self.assertEqual(self.labels_of(1), ["//:b"])
    self.assertEqual([each for each in self.calls[1] if "local_test_jobs" in each][-1],
                     "--local_test_jobs=1")
    self.assertEqual(record["failed"], [])
    (_, text), = record["flaky"]
    self.assertRegex(text, "^//:b ")
    self.assertEqual([path.read_text() for path in Path(text.split("logs: ")[1]).iterdir()],
                     [LATE["log"]])

  def test_a_second_time_out_is_a_failure(self):
    record = self.run_tests(["//:a"], {"//:a": [LATE]}, {"//:a": [LATE]})
    self.assertEqual((len(record["failed"]), record["flaky"]), (1, []))

  def test_a_test_that_bazel_ends_before_any_verdict_runs_again(self):
    record = self.run_tests(["//:a"], {"//:a": [{"status": "TIMEOUT", "log": BEGIN}]},
                            {"//:a": [PASS]})
    self.assertEqual(len(record["flaky"]), 1)

  def test_no_other_failure_runs_again(self):
    for name, shards in {
        "a verdict": [LOST],
        "a verdict beside a time-out": [{**LOST, "log": BEGIN + VERDICT + TIME_OUT + END}],
        "a verdict in another shard": [LATE, LOST],
        "a hang after a verdict": [{"status": "TIMEOUT", "log": BEGIN + VERDICT}],
        "a hang without the harness": [{"status": "TIMEOUT", "log": "1 != 2"}],
        "a crash after a time-out": [{"status": "FAILED", "log": BEGIN + TIME_OUT}],
        "a failure after the last case": [{"status": "FAILED", "log": BEGIN + END}]}.items():
      with self.subTest(name):
        self.setUp()
        self.assertEqual(len(self.run_tests(["//:a"], {"//:a": shards})["failed"]), 1)

  def test_a_run_that_was_killed_goes_on_with_what_is_undecided(self):
    labels = ["//:passed", "//:lost", "//:half", "//:untouched"]
    cut = {"status": "INCOMPLETE"}
    with self.assertRaises(Killed):
      self.run_tests(labels, {"//:passed": [PASS], "//:lost": [LOST, cut], "//:half": [PASS, cut]},
                     code=Killed)
    record = self.run_tests(labels, {"//:half": [PASS, PASS], "//:untouched": [PASS]})
    self.assertEqual(self.labels_of(1), ["//:half", "//:untouched"])
    self.assertEqual([text.split(";")[0] for _, text in record["failed"]], ["//:lost"])
    self.assertEqual(sum(count for count, in record["passed"]), 4)


if __name__ == "__main__":
  unittest.main()
