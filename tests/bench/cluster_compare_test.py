#!/usr/bin/env python3
"""cluster_compare runs every scenario, on few keys, and writes what it says."""

import json
import os
import re
import subprocess
import tempfile
import unittest

PROGRAM = os.path.join("tests", "bench", "cluster_compare")
KEYS = ["workload", "system", "api", "level", "in_flight", "ops_per_s", "p50_us", "p99_us"]
SCENARIOS = {"copies", "many_members", "most_members", "serial_cas", "serial_incr",
             "serial_failover", "sessions", "edge_daemons", "idle_edges", "thousand_edges",
             "mirror_comparison", "quorum", "one", "idle", "watchers", "import", "few_missed",
             "partition", "catch_up", "partition_cold", "catch_up_load", "join", "repair_cost",
             "steady_ttl", "deleted_at_rest", "member_change", "join_under_load", "fetch",
             "session_load", "session_failover", "beyond_memory", "ping_beside_import"}
WITHOUT_BARS = {"redis_port"}


def run(*flags):
  return subprocess.run([PROGRAM, "--scale=0.002", *flags], capture_output=True, text=True,
                        check=False)


class ClusterCompareTest(unittest.TestCase):

  def measure(self, *flags):
    """Returns the rows, and the scenarios that have a bar."""
    with tempfile.TemporaryDirectory() as directory:
      path = os.path.join(directory, "rows.json")
      result = run(f"--json={path}", f"--directory={directory}", *flags)
      self.assertEqual(result.returncode, 0, result.stderr)
      self.assertEqual(os.listdir(directory), ["rows.json"])
      with open(path, encoding="utf-8") as file:
        rows = [json.loads(line) for line in file]
    return rows, set(re.findall(r"(?m)^(\w+): .*: (?:met|MISSED)$", result.stdout))

  def test_every_scenario_gives_its_rows_and_bars(self):
    rows, judged = self.measure("--rounds=1", "--steady-seconds=2",
                                "--baseline=node/slipstreamd")
    self.assertEqual(judged, SCENARIOS)
    self.assertLessEqual(SCENARIOS | WITHOUT_BARS, {row["workload"].split(":")[0] for row in rows})
    self.assertCountEqual(
        [(row["system"], row["api"]) for row in rows
         if (row["level"], row["in_flight"]) == ("quorum", 64)
         and row["workload"].split(":")[0] not in ("member_change", "join_under_load")],
        [("etcd", "unary"), ("slipstream", "unary"), ("slipstream", "pipeline")])
    for row in rows:
      self.assertEqual(list(row)[:len(KEYS)], KEYS)
      if row["api"]:
        self.assertGreater(row["ops_per_s"], 0)
        self.assertLessEqual(row["p50_us"], row["p99_us"])

  def test_both_stores_answer_every_session_rightly_and_wait_for_the_slow_disk(self):
    rows, _ = self.measure("--rounds=1", "--scenario=session_load")
    ours, theirs = (row for row in rows if row["workload"] == "session_load: cloud")
    for row in (ours, theirs):
      self.assertGreaterEqual(row["requests"], 400)
      self.assertEqual((row["errors"], row["stale"]), (0, 0))
      self.assertGreater(row["p99_us"], 2000)

  def test_rounds_of_a_chosen_scenario_make_one_row(self):
    rows, judged = self.measure("--rounds=2", "--scenario=join")
    self.assertEqual(([row["workload"] for row in rows], judged), (["join"], {"join"}))

  def test_refuses_an_unknown_scenario_and_names_the_known(self):
    result = run("--scenario=idle,quorom")
    self.assertNotEqual(result.returncode, 0)
    self.assertIn("quorum", result.stderr)


if __name__ == "__main__":
  unittest.main()
