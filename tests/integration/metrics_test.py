#!/usr/bin/python3
"""What a node answers over HTTP to those who watch it: probes and metrics."""

import collections
import http.client
import json
import re
import shutil
import subprocess
import time
from typing import Dict, List, NamedTuple

from tests import harness
from tests.harness import slipctl

ADMIN = "--admin-listen=127.0.0.1:0"


class Answer(NamedTuple):
  status: int
  headers: http.client.HTTPMessage
  text: str


def ask(node: harness.Daemon, path: str, method: str = "GET", **headers: str) -> Answer:
  connection = http.client.HTTPConnection(node.admin(), timeout=harness.START_SECONDS_MAX)
  try:
    connection.request(method, path, headers=headers)
    response = connection.getresponse()
    return Answer(response.status, response.headers, response.read().decode())
  finally:
    connection.close()


def metrics(node: harness.Daemon) -> Dict[str, float]:
  """Returns the value of each sample, by its name and labels."""
  samples = [line.rsplit(" ", 1) for line in ask(node, "/metrics").text.splitlines()
             if not line.startswith("#")]
  return {name: float(value) for name, value in samples}


def promtool() -> str:
  """Returns the program's path."""
  path = shutil.which("promtool", path="/usr/local/bin:/usr/bin")
  if path is None:
    raise AssertionError("promtool is missing: run tools/setup.sh")
  return path


class AdminPortTest(harness.TestCase):

  def test_answers_probes(self):
    node = self.daemon(flags=(ADMIN,)).start()
    self.assertEqual(ask(node, "/livez")[::2], (200, "ok\n"))
    self.assertEqual(ask(node, "/readyz")[::2], (200, "ready\n"))
    self.assertIn("engine", ask(node, "/readyz?verbose").text)
    head = ask(node, "/readyz", "HEAD")
    self.assertEqual((head.status, head.text, head.headers["Content-Length"]), (200, "", "6"))

  def test_helps_who_asks_for_something_else(self):
    node = self.daemon(flags=(ADMIN,)).start()
    unknown = ask(node, "/health")
    self.assertEqual(unknown.status, 404)
    for path in ("/livez", "/readyz", "/metrics"):
      self.assertIn(path, unknown.text)
    wrong = ask(node, "/metrics", "DELETE")
    self.assertEqual((wrong.status, wrong.headers["Allow"]), (405, "GET, HEAD"))

  def test_answers_monitoring_by_any_name(self):
    node = self.daemon(flags=(ADMIN,)).start()
    for path in ("/livez", "/readyz", "/metrics"):
      self.assertEqual(ask(node, path, Host="n1:7480").status, 200)

  def test_is_closed_to_web_pages_of_others(self):
    node = self.daemon(flags=(ADMIN,)).start()
    for path in ("/", "/page.json", "/v1/kv/key"):
      self.assertEqual(ask(node, path, Host="evil.example").status, 403)
    self.assertEqual(ask(node, "/metrics", Origin="http://evil.example").status, 403)
    self.assertEqual(ask(node, "/metrics", Origin=f"http://{node.admin()}").status, 200)

  def test_says_where_it_cannot_listen(self):
    taken = self.daemon("taken", flags=(ADMIN,)).start().admin()
    for flag, code, words in ((f"--admin-listen={taken}", 1, f"{taken} is in use"),
                              ("--admin-listen=0.0.0.0:0", 2, "--insecure-allow-remote")):
      with self.assertRaises(harness.StartError) as raised:
        self.daemon(flags=(flag,)).start()
      self.assertEqual(raised.exception.code, code)
      self.assertIn(words, raised.exception.error)
      self.assertEqual(raised.exception.error.count("\n"), 1)


class MetricsTest(harness.TestCase):

  def test_each_metric_is_documented_and_each_documented_one_is_there(self):
    node = self.cluster(2, flags=("--gossip-interval=100ms", ADMIN))[0]
    given = set(re.findall(r"^# TYPE (\S+) ", ask(node, "/metrics").text, re.MULTILINE))
    with open("docs/metrics.md", encoding="utf-8") as page:
      documented = re.findall(r"^\| `((?:slipstream|process)_\w+)` \|", page.read(), re.MULTILINE)
    self.assertCountEqual(documented, given)

  def test_prometheus_takes_them(self):
    nodes = self.cluster(2, flags=("--gossip-interval=100ms", ADMIN))
    slipctl("put", "a", "1", endpoint=nodes[0].endpoint)
    self.assert_converged(nodes)
    for node in nodes:
      answer = ask(node, "/metrics")
      self.assertEqual(answer.headers["Content-Type"], "text/plain; version=0.0.4; charset=utf-8")
      check = subprocess.run([promtool(), "check", "metrics"], input=answer.text, check=False,
                             capture_output=True, text=True)
      self.assertEqual((check.returncode, check.stdout, check.stderr), (0, "", ""))

  def test_tell_how_far_the_copies_agree(self):
    nodes = self.cluster(2, flags=("--gossip-interval=100ms", ADMIN))
    peer = f'{{peer="{nodes[1].endpoint}"}}'
    slipctl("put", "a", "1", endpoint=nodes[0].endpoint)
    self.assert_converged(nodes)
    agreed_at = "slipstream_peer_last_agreement_timestamp_seconds" + peer
    harness.wait_until(lambda: agreed_at in metrics(nodes[0]), harness.CONVERGE_SECONDS_MAX,
                       "the copies are known to agree")
    seen = metrics(nodes[0])
    self.assertEqual(seen["slipstream_peer_up" + peer], 1)
    self.assertLess(abs(time.time() - seen[agreed_at]), harness.CONVERGE_SECONDS_MAX)
    nodes[1].kill()
    harness.wait_until(lambda: metrics(nodes[0])["slipstream_peer_up" + peer] == 0,
                       harness.CONVERGE_SECONDS_MAX, "the peer is missed")

  def test_a_hub_and_its_edge_tell_of_a_mirror_that_is_held_up(self):
    hub = self.cluster(2, flags=("--gossip-interval=100ms", ADMIN))[0]
    self.assertNotIn("slipstream_edges_troubled", metrics(hub))
    # The hub has no anchor for this prefix.
    edge = self.daemon("edge", flags=(ADMIN, f"--hub={hub.endpoint}", "--download=e/")).start()
    harness.wait_until(lambda: metrics(hub).get('slipstream_edges{state="held_up"}') == 1,
                       harness.CONVERGE_SECONDS_MAX, "the hub counts the edge")
    self.assertEqual(metrics(hub)['slipstream_edges{state="agrees"}'], 0)
    shown = json.loads(ask(hub, "/page.json").text)
    self.assertEqual([each["state"] for each in shown["edges"]], ["held_up"])
    self.assertEqual(shown["mirrors"], [])
    mirror, = json.loads(ask(edge, "/page.json").text)["mirrors"]
    self.assertEqual((mirror["prefix"], mirror["direction"], mirror["phase"]),
                     ("e/", "download", "connecting"))
    self.assertRegex(mirror["problem"], "^[A-Z_]+$")


class EpochTest(harness.TestCase):
  """What the admin port says while members come and go."""

  FLAGS = ("--gossip-interval=100ms", "--expired-grace=1s", ADMIN)

  def setUp(self):
    super().setUp()
    self.nodes = self.cluster(3, flags=self.FLAGS)
    for node in self.nodes:
      self.await_metrics(node, slipstream_ready_voters=3, slipstream_voting=1)

  def await_metrics(self, node: harness.Daemon, **values: float):
    harness.wait_until(lambda: values.items() <= metrics(node).items(), harness.VOTE_SECONDS_MAX,
                       f"{node.name} shows {values}")

  def do(self, *command: str):
    result = slipctl(*command, "--timeout=30s", endpoint=self.nodes[0].endpoint)
    self.assertEqual(result.code, 0, result)

  def test_tells_who_holds_the_floor_until_it_is_removed(self):
    node = self.nodes[0]
    away = 'slipstream_floor_holder_away_seconds{member="n3"}'
    self.nodes[2].kill()
    deleted_after = int(time.time())
    self.do("delete", "key")
    harness.wait_until(lambda: metrics(node).get(away, 0) > 2, harness.CONVERGE_SECONDS_MAX,
                       "n3 has been away for two graces")
    held = metrics(node)
    self.assertEqual([held[f"slipstream_{name}"] for name in (
        "voters", "ready_voters", "collection_waiting_keys", "collection_grace_seconds", "stale")],
                     [3, 2, 1, 1, 0])
    self.assertGreater(held["slipstream_collection_waiting_bytes"], 0)
    self.assertNotIn("slipstream_floor_timestamp_seconds", held)

    self.do("member", "remove", "n3", "--yes")
    self.await_metrics(node, slipstream_voters=2, slipstream_collection_waiting_keys=0)
    released = metrics(node)
    self.assertGreater(released["slipstream_epoch"], held["slipstream_epoch"])
    self.assertTrue(deleted_after <= released["slipstream_floor_timestamp_seconds"] <= time.time())
    self.assertNotIn(away, released)

  def test_tells_which_node_leads(self):
    def leaders(nodes):
      return [node for node in nodes if metrics(node)["slipstream_leader"] == 1]

    def elect(nodes):
      harness.wait_until(lambda: ask(nodes[0], "/v1/kv/key?level=serial").status == 404,
                         harness.VOTE_SECONDS_MAX, "a serial read is answered")
      harness.wait_until(lambda: len(leaders(nodes)) == 1, harness.VOTE_SECONDS_MAX, "one leads")
      return leaders(nodes)[0]

    self.assertEqual(leaders(self.nodes), [])
    first = elect(self.nodes)
    first.kill()
    elect([node for node in self.nodes if node is not first])

  def test_tells_a_non_voter_from_a_voter(self):
    node, voter = self.nodes[:2]
    edge = self.daemon("edge", flags=(*self.FLAGS, "--non-voter", f"--join={node.endpoint}"))
    self.await_metrics(edge.start(), slipstream_non_voter=1, slipstream_voting=0,
                       slipstream_ready=1, slipstream_voters=3)
    self.await_metrics(node, slipstream_non_voter=0, **{
        f'slipstream_peer_voter{{peer="{voter.endpoint}"}}': 1,
        f'slipstream_peer_voter{{peer="{edge.endpoint}"}}': 0})

  def test_an_old_disk_is_stale_until_it_is_repaired(self):
    node, other, returning = self.nodes
    self.do("put", "key", "value", "--level=all")
    returning.stop()
    shutil.copytree(returning.directory, self.path("old"))
    returning.start()
    self.do("delete", "key")
    for each in self.nodes:
      harness.wait_until(lambda each=each: "slipstream_floor_timestamp_seconds" in metrics(each),
                         harness.VOTE_SECONDS_MAX, "the delete is collected")
    returning.stop()
    # With the floor that it has heard, and nobody to repair from, it stays stale.
    shutil.copy(f"{returning.directory}/floor", self.path("old"))
    shutil.rmtree(returning.directory)
    shutil.move(self.path("old"), returning.directory)
    node.stop()
    other.stop()
    self.await_metrics(returning.start(), slipstream_stale=1, slipstream_voting=0)
    refused = ask(returning, "/v1/kv/key?level=quorum")
    self.assertEqual((refused.status, refused.headers["Slipstream-Reason"]), (503, "NODE_STALE"))
    node.start()
    other.start()
    self.await_metrics(returning, slipstream_stale=0, slipstream_voting=1)

  def test_a_removed_node_is_not_ready_and_sends_clients_elsewhere(self):
    removed = self.nodes[2]
    self.await_metrics(removed, slipstream_ready=1)
    self.do("member", "remove", "n3", "--yes")
    self.await_metrics(removed, slipstream_ready=0, slipstream_voting=0)
    readiness = ask(removed, "/readyz")
    self.assertEqual(readiness.status, 503)
    self.assertRegex(readiness.text, "FAIL +member +this node was removed")
    refused = ask(removed, "/v1/kv/key")
    self.assertEqual((refused.status, refused.headers["Slipstream-Reason"]), (503, "NOT_A_MEMBER"))


class QueriesTest(harness.TestCase):
  """The alerts and the dashboard, against what a node gives."""

  RULES = "deploy/prometheus/slipstream.rules.yml"
  DASHBOARD = "deploy/grafana/slipstream.json"

  def queries(self) -> List[str]:
    with open(self.DASHBOARD, encoding="utf-8") as file:
      panels = json.load(file)["panels"]
    queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
    self.assertGreater(len(queries), 15)
    return queries

  def test_ask_for_metrics_and_labels_that_there_are(self):
    node = self.cluster(2, flags=("--gossip-interval=100ms", ADMIN))[0]
    for command in (("put", "a", "1"), ("get", "a"), ("delete", "a")):
      self.assertEqual(slipctl(*command, endpoint=node.endpoint).code, 0)
    given = set()
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)$", ask(node, "/metrics").text, re.MULTILINE):
      suffixes = ("_bucket", "_sum", "_count") if kind == "histogram" else ("",)
      given.update(name + suffix for suffix in suffixes)
    labels = collections.defaultdict(set)
    edge = self.daemon("edge", flags=(ADMIN, f"--hub={node.endpoint}", "--upload=e/")).start()
    harness.wait_until(lambda: "slipstream_edges_troubled" in metrics(node),
                       harness.CONVERGE_SECONDS_MAX, "the edge has checked in")
    for sample in [*metrics(node), *metrics(edge)]:
      name, _, rest = sample.partition("{")
      labels[name].update(re.findall(r'(\w+)="', rest))
    with open(self.RULES, encoding="utf-8") as file:
      rules = file.read()
    asked_count = 0
    for query in [*self.queries(), rules]:
      for name, selector in re.findall(r"\b((?:slipstream|process)_\w+)(?:\{([^}]*)\})?", query):
        self.assertIn(name, given, query)
        asked_count += 1
        for label in re.findall(r"(\w+)[=!]", selector):
          # Prometheus adds two labels by itself.
          self.assertIn(label, {*labels[name], "instance", "job"}, query)
    self.assertGreater(asked_count, 30)

  def test_prometheus_can_read_them(self):
    rules = {"groups": [{"name": "dashboard", "rules": [
        {"record": f"query_{number}", "expr": query.replace("$__rate_interval", "1m")}
        for number, query in enumerate(self.queries())]}]}
    # JSON is YAML, too.
    with open(self.path("rules.yml"), "w", encoding="utf-8") as file:
      json.dump(rules, file)
    check = subprocess.run([promtool(), "check", "rules", self.path("rules.yml")], check=False,
                           capture_output=True, text=True)
    self.assertEqual(check.returncode, 0, check.stderr)

  def test_each_alert_has_a_runbook(self):
    with open(self.RULES, encoding="utf-8") as file:
      rules = file.read()
    alerts = re.findall(r"- alert: (\w+)", rules)
    self.assertGreaterEqual(len(alerts), 10)
    self.assertEqual(re.findall(r"runbook: docs/operating.md#(\w+)", rules),
                     [alert.lower() for alert in alerts])
    with open("docs/operating.md", encoding="utf-8") as page:
      self.assertCountEqual(re.findall(r"^### (Slipstream\w+)$", page.read(), re.MULTILINE), alerts)


if __name__ == "__main__":
  harness.main()
