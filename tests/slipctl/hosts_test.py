#!/usr/bin/python3
"""What slipctl rollout and apply --rollout know of the hosts."""

import json
import os
import pathlib
import signal
import time

import grpc

from tests import harness
from tests.harness import cluster, wait_until
from tests.slipctl.fixture import CONFLICT, ERROR, NOT_FOUND, OK, SECONDS_MAX, Running
from tests.slipctl.folders import PREFIX, FolderTestCase, read

CHECK = '--check=grep -q good "$SLIPCTL_DIR/a" || { echo "<b>no good</b>"; exit 3; }'


class HostsTestCase(FolderTestCase):

  def roll_out(self, text: str, *flags, code: int = OK) -> harness.Result:
    self.write({"a": text})
    return self.apply("--yes", "--rollout", *flags, code=code)

  def hosts(self) -> list:
    hosts = self.expect(OK, self.node, "rollout", PREFIX, "-o", "json").json["hosts"]
    return [(host["state"], host["number"]) for host in hosts]


class MemberTest(HostsTestCase):

  def start_node(self):
    self.nodes = self.await_votes(self.cluster())
    return self.nodes[0]

  def sync(self, nodes, *flags) -> Running:
    count = len(self.hosts())
    run = Running(self, nodes, "sync", "app", PREFIX, *flags)
    wait_until(lambda: len(self.hosts()) > count, what="the host has reported")
    return run

  def test_a_refusal_ends_the_rollout_with_its_output_and_a_rollback_passes(self):
    self.expect(NOT_FOUND, self.node, "rollout", PREFIX)
    self.publish({"a": "good"})
    syncs = [self.sync(node, CHECK) for node in self.nodes[1:]]
    self.assertRegex(self.roll_out("good too").text, "version 2 +current +2 ")
    self.assertEqual([read(sync.folder / "app") for sync in syncs], [{"a": "good too"}] * 2)
    done = self.roll_out("bad", code=ERROR)
    self.assertRegex(done.text, "(?s)version 2 +refuses.*exited with 3.*\n    <b>no good</b>")
    self.assertIn("is refused at", self.expect(OK, self.node, "status").text)
    self.roll_out("good too")
    self.assertEqual(self.hosts(), [("runs", 4)] * 2)
    self.assertNotIn("refused", self.expect(OK, self.node, "status").text)

  def test_a_host_runs_a_version_only_when_its_command_has_succeeded(self):
    self.publish({"a": "1"})
    gate = pathlib.Path(self.path("gate"))
    self.sync(self.nodes[1], f"--exec=test -e {gate}")
    self.assertIn("--exec has failed",
                  self.expect(ERROR, self.node, "rollout", PREFIX, "--wait").text)
    gate.touch()
    wait_until(lambda: self.hosts() == [("runs", 1)], what="the command has passed")

  def test_the_report_of_a_clone_lasts_as_long_as_any(self):
    self.publish({"a": "1"})
    with grpc.insecure_channel(self.node.endpoint, [("grpc.enable_http_proxy", 0)]) as channel:
      for run, is_first in ((1, True), (2, True), (1, False)):
        cluster.admin_grpc.AdminServiceStub(channel).ReportFolder(cluster.admin.ReportFolderRequest(
            report={"prefix": b"c/", "host": "web", "directory": "/etc/app", "run": run,
                    "is_first": is_first}), timeout=SECONDS_MAX)
    lines = self.expect(OK, self.node, "export", "--prefix=folder-host:").text.splitlines()
    hours = [round((json.loads(line)["expires_at_ms"] / 1000 - time.time()) / 3600)
             for line in lines]
    self.assertEqual(hours, [24, 24])

  def test_a_later_version_ends_the_wait(self):
    self.publish({"a": "1"})
    self.sync(self.nodes[1], "--check=tail -f /dev/null")
    self.write({"a": "2"})
    waiting = Running(self, self.node, "apply", self.source, PREFIX, "--yes", "--rollout")
    waiting.until("applied version 2")
    self.publish({"a": "3"})
    self.assertEqual(waiting.process.wait(SECONDS_MAX), CONFLICT)

  def test_a_host_goes_on_at_another_member_when_its_own_hangs(self):
    self.publish({"a": "1"})
    self.sync(self.nodes[1:])
    os.kill(self.nodes[1].pid, signal.SIGSTOP)
    self.roll_out("2")
    self.assertEqual(self.hosts(), [("runs", 2)])


class EdgeTest(HostsTestCase):

  def setUp(self):
    super().setUp()
    self.expect(OK, self.node, "mirror", "add", "--download=c/")
    self.publish({"a": "good"})

  def start_edge(self, name: str) -> harness.Daemon:
    edge = self.daemon(name, listen=f"127.0.0.1:{harness.free_ports(1)[0]}",
                       flags=(f"--hub={self.node.endpoint}", "--download=c/"))
    self.expect(OK, edge.start(), "wait", "--mirrored")
    return edge

  def test_an_edge_without_a_report_fails_the_rollout_unless_it_is_allowed(self):
    wait = ("rollout", PREFIX, "--wait", "--timeout=6s")
    self.assertIn("no connected host", self.expect(ERROR, self.node, *wait).error)
    Running(self, self.start_edge("web1"), "sync", "app", PREFIX, CHECK)
    self.start_edge("web2")
    wait_until(lambda: self.hosts() == [("runs", 1), ("unreported", 0)],
               what="both have checked in")
    self.assertIn("no sync reports at web2", self.expect(ERROR, self.node, *wait).error)
    self.expect(OK, self.node, *wait, "--allow-missing")
    self.assertIn("<b>no good</b>", self.roll_out("bad", code=ERROR).text)
    self.assertIn("refused at web1", self.apply("--yes", "--wait").error)
    self.assertIn("web1: refuses version 2", self.expect(OK, self.node, "mirror", "list").text)

  def test_an_edge_that_restarts_remembers_a_folder_whose_sync_is_gone(self):
    edge = self.start_edge("web1")
    _, second = (Running(self, edge, "sync", "app", PREFIX) for _ in range(2))
    wait_until(lambda: self.hosts() == [("runs", 1)] * 2, what="both have reported")
    second.process.kill()
    edge.stop()
    edge.start()
    self.publish({"a": "2"})
    wait_until(lambda: sorted(self.hosts()) == [("runs", 2), ("silent", 1)], what="one is silent")
    self.assertIn("sync is silent", self.expect(OK, self.node, "status").text)

    self.assertIn("at an edge", self.expect(ERROR, self.node, "rollout", PREFIX,
                                            "--forget=web1").error)
    self.expect(OK, edge, "rollout", PREFIX, f"--forget={os.uname().nodename}:{second.folder}/app")
    wait_until(lambda: self.hosts() == [("runs", 2)], what="the folder is forgotten")

  def test_once_at_an_edge_that_is_cut_off_warns(self):
    edge = self.start_edge("web1")
    hub, self.node = self.node, edge
    self.assertEqual(self.sync_once().error, "")
    hub.stop()
    self.assertIn("may be a newer version", self.sync_once("--timeout=2s").error)


if __name__ == "__main__":
  harness.main()
