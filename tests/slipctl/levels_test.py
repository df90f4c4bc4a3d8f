#!/usr/bin/python3
"""--level, --token-file and wait --version."""

import os
import pathlib
import shlex
import signal

import grpc

from tests import harness
from tests.harness import fake_node, wait_until
from tests.slipctl.fixture import (ERROR, NOT_FOUND, OK, TIMEOUT, UNKNOWN, UNREACHABLE, USAGE,
                                   SlipctlTestCase, Watch, admin, answer, kv, slipctl)

PAIR = b"a\t1\n"
# In this order each finds something to do.
WRITES = (["put", "a", "1", "--if-absent"], ["delete", "a"], ["put", "a", "1"],
          ["delete", "--prefix=a", "--yes"], ["import"])
READS = (["get", "a"], ["scan"], ["scan", "--order=hash"], ["count"], ["export"])
SOME_VERSION = f"{1:016x}-{2:016x}"


class ClusterTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.nodes = self.await_votes(self.cluster())

  def test_a_quorum_write_outlives_its_node(self):
    result = self.expect(OK, self.nodes[0], "put", "a", "1", "--level=QUORUM", "-o", "json")
    self.assertEqual(result.json["level"], "quorum")
    self.nodes[0].kill()
    self.assertEqual(self.expect(OK, self.nodes, "get", "a", "--level=quorum").text, "1\n")

  def test_a_node_that_has_just_woken_counts_what_it_has_missed(self):
    self.nodes[0].signal(signal.SIGSTOP)
    self.await_unreachable_first()
    keys = "".join(f"k{number}\tv\n" for number in range(20000)).encode()
    self.expect(OK, self.nodes[1], "import", "-", "--format=tsv", "--level=quorum", stdin=keys)
    self.nodes[0].signal(signal.SIGCONT)
    self.assertEqual(self.expect(OK, self.nodes, "count").text, "20000\n")

  def await_unreachable_first(self):
    """From then on no push waits for the first node."""
    wait_until(lambda: slipctl(self.nodes[1], "put", "a", "1", "--level=all").code == UNREACHABLE,
               what="a refusal")
    self.expect(OK, self.nodes[1], "delete", "a")

  def test_each_write_is_on_all_members_when_it_ends(self):
    for command in WRITES:
      self.expect(OK, self.nodes[0], *command, "--level=all", stdin=PAIR)
      self.expect(NOT_FOUND if command[0] == "delete" else OK, self.nodes[2], "get", "a")

  def test_a_token_leads_from_node_to_node(self):
    flag = "--token-file=" + self.path("token")
    for command in WRITES:
      self.expect(OK, self.nodes[0], *command, flag, stdin=PAIR)
      self.expect(NOT_FOUND if command[0] == "delete" else OK, self.nodes[1], "get", "a", flag)
    self.expect(OK, self.nodes[2], "wait", flag, "--level=all")

  def unknown_outcome(self, *command) -> harness.Result:
    """Writes while the last member is paused, and the first has not noticed that yet."""
    def attempt():
      self.nodes[2].signal(signal.SIGCONT)
      self.await_votes(self.nodes[:1])
      self.put(self.nodes[0], "a", "0")
      self.nodes[2].signal(signal.SIGSTOP)
      result = slipctl(self.nodes[0], *command, "--level=all", stdin=PAIR)
      return result.code != UNREACHABLE and result
    result = wait_until(attempt, what="a write that is not refused")
    self.assertEqual(result.code, UNKNOWN, result)
    return result

  def test_an_unknown_outcome_is_settled_by_the_command_that_it_names(self):
    # The delete of a range first catches up, so a paused member gets it refused.
    for command in (WRITES[2], *WRITES[4:]):
      settle = shlex.split(self.unknown_outcome(*command).error.split("`")[1])[1:]
      self.expect(TIMEOUT, self.nodes[0], *settle, "--timeout=1s")
      self.nodes[2].signal(signal.SIGCONT)
      self.assertIn("has reached level all", self.expect(OK, self.nodes[0], *settle).text)

  def test_a_range_that_is_deleted_again_waits_for_the_first_deletes(self):
    command = WRITES[3]
    self.await_votes(self.nodes[:1])
    self.put(self.nodes[0], "a", "0", "--level=all")
    self.nodes[2].signal(signal.SIGSTOP)
    self.expect(UNREACHABLE, self.nodes[0], *command, "--level=all")
    self.expect(OK, self.nodes[0], "get", "a")
    self.expect(OK, self.nodes[0], *command, "--level=one")
    advice = self.expect(UNKNOWN, self.nodes[0], *command, "--level=all").error
    self.assertRegex(advice, r"the\s+same\s+command")
    self.assertNotIn("--version", advice)
    self.nodes[2].signal(signal.SIGCONT)
    self.await_votes(self.nodes[:1])
    self.expect(OK, self.nodes[0], *command, "--level=all", "--timeout=30s")
    self.expect(NOT_FOUND, self.nodes[2], "get", "a")


class NodeTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon().start()
    self.token = pathlib.Path(self.path("token"))
    self.flag = f"--token-file={self.token}"

  def test_a_minority_refuses_and_the_next_endpoint_is_asked(self):
    alone = self.daemon("alone", peers=self.fake().endpoint).start()
    version = self.put(alone, "a", "0")
    for command in (*WRITES, READS[0]):
      result = self.expect(UNREACHABLE, alone, *command, "--level=quorum", stdin=PAIR)
      self.assertIn("LEVEL_UNREACHABLE", result.error)
    self.put([alone, self.node], "a", "1", "--level=quorum")
    self.assertEqual(self.expect(OK, alone, "get", "a", "-o", "json").json["version"], version)
    self.expect(OK, self.node, "get", "a")

  def test_a_write_in_doubt_is_not_made_again(self):
    unknown = fake_node.refuse(grpc.StatusCode.DEADLINE_EXCEEDED, "late", "OUTCOME_UNKNOWN",
                               SOME_VERSION)
    lost = fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "gone")
    without_level = answer(kv.PutResponse())
    for put, printed in ((unknown, SOME_VERSION + "\n"), (lost, ""), (without_level, "")):
      nodes = [self.fake(Wait=answer(kv.WaitResponse()), Put=put), self.node]
      result = self.expect(UNKNOWN, nodes, "put", "a", "1", "--level=quorum", "-o", "raw")
      self.assertEqual(result.text, printed)
    self.expect(NOT_FOUND, self.node, "get", "a")

  def test_the_next_endpoint_serves_what_an_ailing_node_has_refused(self):
    codes = grpc.StatusCode
    troubles = {"DISK_FULL": codes.RESOURCE_EXHAUSTED, "TOO_BUSY": codes.RESOURCE_EXHAUSTED,
                "CLOCK_WRONG": codes.UNAVAILABLE, "MIRROR_INCOMPLETE": codes.UNAVAILABLE,
                "RECORD_DAMAGED": codes.DATA_LOSS, "MEMBER_OLD": codes.FAILED_PRECONDITION}
    for count, (reason, code) in enumerate(troubles.items(), 1):
      refusal = fake_node.refuse(code, "ailing", reason)
      nodes = [self.fake(Put=refusal, Get=refusal, Increment=refusal), self.node]
      self.put(nodes, "a", reason)
      self.assertEqual(self.expect(OK, nodes, "get", "a", "-o", "raw").text, reason)
      self.expect(OK, nodes, "incr", "n")
      self.assertEqual(self.expect(OK, self.node, "get", "n", "-o", "raw").text, str(count))

  def test_only_a_read_goes_on_after_the_error_of_a_proxy(self):
    broken = fake_node.refuse(grpc.StatusCode.UNKNOWN, "Received http2 header with status: 500")
    nodes = [self.fake(Put=broken, Get=broken, List=broken, Watch=broken), self.node]
    self.put(self.node, "a", "1")
    self.expect(ERROR, nodes, "put", "a", "2")
    self.assertEqual(self.expect(OK, nodes, "get", "a", "-o", "raw").text, "1")
    self.assertEqual(self.expect(OK, nodes, "scan", "-o", "raw").text, PAIR.decode())
    self.assertIn(self.node.endpoint, Watch(self, nodes, "a").read("error"))

  def test_a_write_that_a_full_disk_has_yet_to_take_is_not_made_again(self):
    full = fake_node.refuse(grpc.StatusCode.RESOURCE_EXHAUSTED, "full", "DISK_FULL", SOME_VERSION)
    nodes = [self.fake(Put=full, Increment=full), self.node]
    self.assertIn("it is not known whether the write was done (DISK_FULL)",
                  self.expect(ERROR, nodes, "put", "a", "1").error)
    self.expect(UNKNOWN, nodes, "incr", "a")
    self.expect(NOT_FOUND, self.node, "get", "a")

  def test_does_not_wait_for_a_write_that_nobody_can_trace(self):
    node = self.fake(
        Wait=fake_node.refuse(grpc.StatusCode.FAILED_PRECONDITION, "lost", "WRITE_UNTRACEABLE"))
    self.expect(UNKNOWN, node, "wait", "--version", SOME_VERSION)

  def test_waits_on_after_a_stopping_node_has_reset_the_call(self):
    answers = [fake_node.refuse(grpc.StatusCode.CANCELLED, "CANCELLED"), answer(kv.WaitResponse())]
    node = self.fake(Wait=lambda request, context: answers.pop(0)(request, context))
    self.expect(OK, node, "wait", "--version", SOME_VERSION)
    self.assertEqual(answers, [])

  def test_an_empty_range_is_held_to_the_level_of_the_node(self):
    alone, other = self.await_votes(self.cluster(2, flags=("--write-level=all",)))
    other.stop()
    wait_until(lambda: slipctl(alone, "get", "a", "--level=all").code == UNREACHABLE)
    result = self.expect(UNKNOWN, alone, *WRITES[3])
    self.assertRegex(result.error, "the range is empty on .* too few voters")
    self.expect(OK, alone, *WRITES[3], "--level=one")

  def test_tells_what_has_superseded_a_write(self):
    node = self.fake(Put=answer(kv.PutResponse(superseded=[{"by": {"hlc": 1, "actor": 2}}])))
    self.assertRegex(self.expect(OK, node, "put", "a", "1").error, f"superseded.*{SOME_VERSION}")
    result = self.expect(OK, node, "put", "a", "1", "-o", "json")
    self.assertEqual(result.json["superseded_by"], SOME_VERSION)

  def test_a_node_that_is_too_old_is_refused_before_anything_is_written(self):
    way = "too old: upgrade it to 0.6.0 first, or stop all nodes"
    old = self.fake(Status=answer(admin.StatusResponse(program_version="0.5.0")),
                    Put=fake_node.forward(self.node.endpoint, fake_node.KV + "Put"))
    for command in (*([*each, "--level=quorum"] for each in WRITES), ["put", "a", "1", self.flag],
                    ["wait", "--version", SOME_VERSION], ["watch"], ["explain", "a"], ["status"],
                    ["count"], ["scan"], ["export"]):
      self.assertIn(way, self.expect(ERROR, old, *command).error)
    old.add(fake_node.KV + "Pipeline", old.silence)
    self.assertIn(way, self.expect(ERROR, old, "import", stdin=PAIR).error)
    self.expect(NOT_FOUND, self.node, "get", "a")
    self.put([old, self.node], "a", "1", "--level=quorum")
    self.expect(OK, [old, self.node], "status", "-o", "json")
    for version in ("0.6.0", "0.10.0", "1.0.0"):
      later = self.fake(Status=answer(admin.StatusResponse(program_version=version)))
      self.expect(OK, later, "status", "-o", "json")

  def test_a_write_whose_level_was_ignored_is_in_doubt(self):
    node = self.fake(Wait=answer(kv.WaitResponse()), Put=answer(kv.PutResponse()))
    self.assertIn("too old", self.expect(UNKNOWN, node, "put", "a", "1", "--level=quorum").error)

  def test_each_command_leaves_a_token(self):
    for command in (*WRITES, *READS):
      self.expect(OK, self.node, *command, self.flag, stdin=PAIR)
      self.assertRegex(self.token.read_text(), r"^s1\S+\n$")
      self.token.unlink()
    self.assertEqual([name for name in os.listdir(self.directory) if "token" in name], [])

  def test_a_delete_that_was_seen_is_not_taken_back(self):
    other = self.daemon("other").start()
    self.put(other, "a", "old")
    self.expect(OK, self.node, "delete", "a")
    self.expect(NOT_FOUND, self.node, "get", "a", self.flag)
    self.assertIn("TOKEN_AHEAD", self.expect(UNREACHABLE, other, "scan", self.flag).error)
    self.assertEqual(self.expect(OK, [other, self.node], "scan", self.flag).text, "")

  def test_a_bad_token_file_stops_the_write(self):
    self.token.write_text("my notes")
    for path in (self.token, self.directory, self.path("no/such/folder"), "-"):
      self.expect(ERROR, self.node, "put", "a", "1", f"--token-file={path}")
    self.assertEqual(self.token.read_text(), "my notes")
    self.expect(NOT_FOUND, self.node, "get", "a")

  def test_does_not_take_a_missing_token_for_reached(self):
    self.expect(ERROR, self.node, "wait", self.flag)

  def test_refuses_wrong_flags(self):
    for command in (["get", "a", "--level=most"], ["get", "a", "--level="],
                    ["get", "a", "--token-file="], ["wait", "--version=7"], ["wait", "--level=all"],
                    ["wait", "--converged", "--version", SOME_VERSION]):
      self.expect(USAGE, self.node, *command)


if __name__ == "__main__":
  harness.main()
