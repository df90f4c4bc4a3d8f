#!/usr/bin/python3
"""What the panels of the dashboard show while nodes fail: promtool evaluates their queries."""

import json
import subprocess

from tests import harness
from tests.integration.metrics_test import promtool

MINUTES = 20  # The panels are read at the end of this time.
DIES_AT = 10


def node(name, *, life=MINUTES, job="slipstream", ready=1, peers=None):
  """Returns the series of a node that is scraped each minute, and answers up to minute `life`.

  `peers` has, for each peer, the minute of the last agreement, or None if there was none. A peer
  answers if that minute is the last. With `ready` None the node is starting. Like the Prometheus
  Operator, the scrape gives each series a label `service` and renames the node's own.
  """
  def series(metric, first, step=0, labels="", end=" stale"):
    return {"series": f'{metric}{{job="{job}",instance="{name}",service="peers"{labels}}}',
            "values": f"{first}+{step}x{life}" + (end if life < MINUTES else "")}

  def calls(api, method):
    return f',exported_service="{api}",api="{api}",method="{method}"'

  process = [series("up", 1, end=f" 0+0x{MINUTES}"), series("process_start_time_seconds", 60),
             series("process_cpu_seconds_total", 0, 30)]
  if ready is None:
    return process
  failed = ',code="ABORTED"'
  served = [
      series("slipstream_ready", ready), series("slipstream_keys", 7),
      series("slipstream_disk_free_bytes", 25), series("slipstream_disk_size_bytes", 100),
      series("slipstream_operations_total", 0, 60, calls("KvService", "Put")),
      series("slipstream_operations_total", 0, 600, calls("PeerService", "PushRecords")),
      series("slipstream_calls_total", 0, 60, calls("KvService", "Put") + failed),
      series("slipstream_calls_total", 0, 60, calls("PeerService", "Reconcile") + failed),
  ]
  for peer, agreed_at in (peers or {}).items():
    label = f',peer="{peer}"'
    served += [series("slipstream_peer_up", int(agreed_at == MINUTES), 0, label),
               series("slipstream_peer_disagreement_seconds", 0, 0, label),
               series("slipstream_peer_differing_keys", 0, 0, label)]
    if agreed_at is not None:
      served.append(
          series("slipstream_peer_last_agreement_timestamp_seconds", agreed_at * 60, 0, label))
  return process + served


class DashboardTest(harness.TestCase):

  def setUp(self):
    super().setUp()
    with open("deploy/grafana/slipstream.json", encoding="utf-8") as file:
      self.panels = [panel for panel in json.load(file)["panels"] if "targets" in panel]

  def assert_shows(self, series, sums, instance=".*"):
    """`sums` has, by title, the sum of all that each such panel shows; None if it is empty."""
    self.assertLessEqual(set(sums), {panel["title"] for panel in self.panels})
    checks = []
    for panel in self.panels:
      if panel["title"] not in sums:
        continue
      value = sums[panel["title"]]
      for target in panel["targets"]:
        query = target["expr"].replace("$instance", instance).replace("$__rate_interval", "4m")
        checks.append({"expr": f"sum({query})", "eval_time": f"{MINUTES}m",
                       "exp_samples": [] if value is None else [{"labels": "{}", "value": value}]})
    # JSON is YAML, too.
    with open(self.path("test.yml"), "w", encoding="utf-8") as file:
      json.dump({"tests": [{"interval": "1m", "input_series": series,
                            "promql_expr_test": checks}]}, file)
    done = subprocess.run([promtool(), "test", "rules", self.path("test.yml")], check=False,
                          capture_output=True, text=True)
    self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

  def test_a_cluster_that_is_well(self):
    self.assert_shows(node("a", peers={"b": MINUTES}) + node("b", peers={"a": MINUTES}), {
        "Nodes not ready": 0, "Peers that do not answer": 0, "Longest disagreement": 0,
        "Disagreement": 0, "Keys left to repair": 0, "Keys": 7, "Least free disk": 0.25,
        "Operations per second": 2, "Errors per second": 2, "Processor time": 1})

  def test_a_node_alone_agrees(self):
    self.assert_shows(node("a"), {"Peers that do not answer": 0, "Longest disagreement": 0})

  def test_a_dead_node_is_counted_whatever_the_job_is_called(self):
    silence = (MINUTES - DIES_AT) * 60
    for job in ("slipstream", "monitoring/store"):
      with self.subTest(job=job):
        self.assert_shows(
            node("a", job=job, peers={"b": DIES_AT}) + node("b", job=job, life=DIES_AT), {
                "Nodes not ready": 1, "Peers that do not answer": 1, "Keys left to repair": None,
                "Longest disagreement": silence, "Disagreement": silence,
                "Operations per second": 1, "Processor time": 0.5})

  def test_a_node_that_never_ran_is_counted_and_other_programs_are_not(self):
    never = [{"series": f'up{{job="{job}",instance="b"}}', "values": f"0+0x{MINUTES}"}
             for job in ("slipstream", "printers")]
    since_start = (MINUTES - 1) * 60
    self.assert_shows(node("a", peers={"b": None}) + never,
                      {"Nodes not ready": 1, "Longest disagreement": since_start})

  def test_a_member_that_holds_the_floor_is_shown_once_with_its_longest_absence(self):
    away = [{"series": f'slipstream_floor_holder_away_seconds{{instance="{name}",member="c"}}',
             "values": f"{seconds}+0x{MINUTES}"} for name, seconds in (("a", 600), ("b", 60))]
    self.assert_shows(away, {"Members that hold the floor": 600})

  def test_an_edge_is_shown_once_although_each_member_counts_it(self):
    edges = [{"series": f'slipstream_edges{{instance="{name}",state="{state}"}}',
              "values": f"{count}+0x{MINUTES}"}
             for name in ("a", "b") for state, count in (("agrees", 5), ("away", 2))]
    self.assert_shows(edges, {"Edges by state": 7})

  def test_nodes_that_answer_and_do_not_serve_are_counted(self):
    self.assert_shows(node("a") + node("b", ready=0) + node("c", ready=None),
                      {"Nodes not ready": 2})

  def test_of_a_dead_node_nothing_is_shown_but_that(self):
    nothing = {panel["title"]: None for panel in self.panels}
    self.assert_shows(node("a", peers={"b": DIES_AT}) + node("b", life=DIES_AT, peers={"a": 0}),
                      {**nothing, "Nodes not ready": 1}, instance="b")

  def test_without_any_node_nothing_is_shown(self):
    self.assert_shows([], {panel["title"]: None for panel in self.panels})

  def test_a_single_figure_is_of_the_present_or_says_that_it_is_unknown(self):
    # Of a query over a range, Grafana shows the last value that there was, however old it is.
    for panel in self.panels:
      if panel["type"] == "stat":
        with self.subTest(panel["title"]):
          self.assertEqual([target.get("instant") for target in panel["targets"]], [True])
          mapping, = panel["fieldConfig"]["defaults"]["mappings"]
          self.assertEqual(mapping["options"]["match"], "null")


if __name__ == "__main__":
  harness.main()
