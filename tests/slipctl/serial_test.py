#!/usr/bin/python3
"""--level serial, incr and touch."""

import concurrent.futures
import shlex
import time

import grpc

from tests import harness
from tests.harness import fake_node
from tests.slipctl.fixture import (CONFLICT, ERROR, NOT_FOUND, OK, UNKNOWN, UNREACHABLE, USAGE,
                                   SlipctlTestCase, answer, kv, slipctl)

SERIAL = "--level=serial"
KEY = "it's a key"
# By their methods. In this order each finds something to do.
WRITES = (("Transact", ["put", KEY, "1", "--if-absent"]), ("Put", ["put", KEY, "2"]),
          ("Increment", ["incr", KEY]), ("Touch", ["touch", KEY, "--ttl=1h"]),
          ("Delete", ["delete", KEY]))


class ClusterTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.nodes = self.await_votes(self.cluster())

  def test_any_node_takes_each_call_and_all_name_the_leader(self):
    self.assertNotIn("leader", self.nodes[0].status()["epoch"])
    for index, (_, command) in enumerate(WRITES):
      result = self.expect(OK, self.nodes[index % 3], *command, SERIAL, "-o", "json")
      self.assertEqual(result.json["level"], "serial")
      self.expect(NOT_FOUND if command[0] == "delete" else OK, self.nodes[(index + 1) % 3], "get",
                  KEY, SERIAL)
    name = self.leader(self.nodes).name
    self.assertRegex(self.expect(OK, self.nodes, "status").text, rf"(?m)^leader +{name},")
    self.assertIn(f"the leader is {name}\n", self.expect(OK, self.nodes, "member", "list").text)
    listed = self.expect(OK, self.nodes, "member", "list", "-o", "json")
    self.assertEqual(listed.json["epoch"]["leader"], name)

  def test_racing_clients_have_one_winner_and_lose_no_increment(self):
    self.expect(NOT_FOUND, self.nodes, "get", "winner", SERIAL)
    with concurrent.futures.ThreadPoolExecutor(9) as pool:
      def race(*command):
        return list(pool.map(lambda node: slipctl(node, *command, SERIAL), self.nodes * 3))
      codes = [result.code for result in race("put", "winner", "me", "--if-absent")]
      self.assertCountEqual(codes, [OK] + [CONFLICT] * 8)
      self.assertCountEqual([int(result.text) for result in race("incr", "n")], range(1, 10))


class NodeTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon().start()

  def expiry(self, key: str):
    return self.expect(OK, self.node, "get", key, "-o", "json").json.get("expires_at_ms")

  def test_incr_adds_and_prints_the_sum(self):
    for by, printed in (([], 1), (["41"], 42), (["-50"], -8), (["0", "-o", "raw"], -8)):
      self.assertEqual(self.expect(OK, self.node, "incr", "n", *by).text, f"{printed}\n")
    result = self.expect(OK, self.node, "incr", "low", str(-2**63), "-o", "json").json
    stored = self.expect(OK, self.node, "get", "low", "-o", "json").json
    self.assertEqual(result, {"value": -2**63, "version": stored["version"]})

  def test_incr_gives_a_time_to_live_only_to_a_key_that_it_creates(self):
    created = self.expect(OK, self.node, "incr", "n", "--ttl=1h", "-o", "json").json
    self.expect(OK, self.node, "incr", "n", "--ttl=2h")
    self.assertEqual(self.expiry("n"), created["expires_at_ms"])

  def test_incr_refuses_what_is_no_number_or_does_not_fit(self):
    for by in ("", "1.5", "0x10", "two", str(2**63)):
      self.assertIn("BY: ", self.expect(USAGE, self.node, "incr", "n", by).error)
    self.expect(NOT_FOUND, self.node, "get", "n")
    for value, reason in (("text", "NOT_A_NUMBER"), (str(2**63 - 1), "NUMBER_OVERFLOW")):
      self.put(self.node, "n", value)
      self.assertIn(reason, self.expect(ERROR, self.node, "incr", "n").error)

  def test_touch_sets_and_removes_the_time_to_live(self):
    self.expect(NOT_FOUND, self.node, "touch", "a", "--ttl=1h")
    self.put(self.node, "a", "kept")
    before_ms = int(time.time() * 1000)
    touched = self.expect(OK, self.node, "touch", "a", "--ttl=1h", "-o", "json").json
    self.assertGreaterEqual(touched["expires_at_ms"], before_ms + 3_600_000)
    for flags in ([], ["--ttl="], ["--ttl=0s"]):
      self.expect(USAGE, self.node, "touch", "a", *flags)
    self.assertEqual(self.expiry("a"), touched["expires_at_ms"])
    self.assertIn("touched, version", self.expect(OK, self.node, "touch", "a", "--ttl=never").text)
    self.assertIsNone(self.expiry("a"))
    self.assertEqual(self.expect(OK, self.node, "get", "a").text, "kept\n")

  def test_a_write_in_doubt_is_not_made_again_and_names_the_read(self):
    self.put(self.node, KEY, "before")
    unknown = fake_node.refuse(grpc.StatusCode.DEADLINE_EXCEEDED, "late", "OUTCOME_UNKNOWN")
    lost = fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "gone")
    for method, command in WRITES:
      for outcome in (unknown, lost):
        fake = self.fake(Wait=answer(kv.WaitResponse()), Get=lost, **{method: outcome})
        error = self.expect(UNKNOWN, [fake, self.node], *command, SERIAL).error
        self.assertNotIn("wait", error)
    read = shlex.split(error.split("`")[1])[1:]
    self.assertEqual(read[:3], ["get", "--level", "serial"])
    self.assertEqual(self.expect(OK, self.node, *read).text, "before\n")

  def test_an_increment_in_doubt_is_not_made_again_at_any_level(self):
    lost = fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "gone")
    unknown = fake_node.refuse(grpc.StatusCode.DEADLINE_EXCEEDED, "late", "OUTCOME_UNKNOWN",
                               f"{1:016x}-{2:016x}")
    for outcome, flags in ((lost, []), (lost, ["--level=one"]), (unknown, ["--level=quorum"])):
      fake = self.fake(Wait=answer(kv.WaitResponse()), Increment=outcome)
      result = self.expect(UNKNOWN, [fake, self.node], "incr", "n", "-o", "raw", *flags)
      self.assertEqual(result.text, "")
    self.expect(NOT_FOUND, self.node, "get", "n")

  def test_a_minority_refuses_and_the_next_endpoint_is_asked(self):
    alone = self.daemon("alone", peers=self.fake().endpoint).start()
    refused = self.expect(UNREACHABLE, alone, "incr", "n", SERIAL, "--timeout=2s")
    self.assertIn("nothing was written", refused.error)
    self.expect(OK, [alone, self.node], "incr", "n", SERIAL, "--timeout=4s")
    self.expect(NOT_FOUND, alone, "get", "n", "--allow-behind")

  def test_what_a_node_finds_wrong_is_told_as_it_is(self):
    invalid = fake_node.refuse(grpc.StatusCode.INVALID_ARGUMENT, "wrong", "MESSAGE_INVALID")
    node = self.fake(Wait=answer(kv.WaitResponse()), Get=invalid)
    self.assertIn("MESSAGE_INVALID", self.expect(ERROR, node, "get", KEY, SERIAL).error)

  def test_commands_of_many_keys_say_that_they_cannot_be_serial(self):
    for command in (["import"], ["delete", "--prefix=a", "--yes"],
                    ["wait", "--version", f"{1:016x}-{2:016x}"]):
      self.assertIn("of one key", self.expect(USAGE, self.node, *command, SERIAL).error)

  def test_completion_offers_serial_where_it_can_be_had(self):
    for command, levels in (("incr", "one quorum all serial"), ("import", "one quorum all")):
      offers = harness.slipctl("__complete", command, "--level", "").text
      self.assertEqual(offers.split(), levels.split())


if __name__ == "__main__":
  harness.main()
