#!/usr/bin/python3
"""slipctl member, and what the other commands do about nodes that are no members."""

import os
import pty
import signal

import grpc

from tests import harness
from tests.harness import fake_node, wait_until
from tests.slipctl.fixture import (CORRUPT, ERROR, NOT_FOUND, OK, SECONDS_MAX, TIMEOUT, UNREACHABLE,
                                   USAGE, Running, SlipctlTestCase, admin, answer, kv, slipctl)

FLAGS = ("--gossip-interval=100ms",)


class ClusterTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.nodes = self.cluster()
    for node in self.nodes:
      self.await_roles(node, n1="voter", n2="voter", n3="voter")
    self.put(self.nodes[0], "a", "1", "--level=all")

  def roles(self, node) -> dict:
    """Returns the role of each member; None for one that is not ready."""
    members = self.expect(OK, node, "member", "list", "-o", "json").json["members"]
    return {member["member_name"]: member["role"] if member["phase"] == "ready" else None
            for member in members if member["role"] != "outside"}

  def await_roles(self, node, **roles):
    wait_until(lambda: self.roles(node) == roles, what=f"{node.name} knows {roles}")

  def start(self, name: str, *flags) -> harness.Daemon:
    return self.daemon(name, flags=(*FLAGS, *flags)).start()

  def test_adds_a_voter_only_when_told_to(self):
    new = self.start("n4")
    plan = self.expect(USAGE, self.nodes[0], "member", "add", new.endpoint)
    self.assertRegex(plan.text, rf"n4 +{new.endpoint} +- +voter\n")
    self.assertIn("n4 copies 1 key", plan.text)
    self.assertIn("--yes", plan.error)
    self.assertNotIn("n4", self.roles(self.nodes[0]))

    added = self.expect(OK, self.nodes[0], "member", "add", new.endpoint, "--yes")
    self.assertIn("n4 is ready as a voter", added.text)
    self.assertEqual(self.roles(self.nodes[0])["n4"], "voter")
    self.assertEqual(self.expect(OK, new, "get", "a").text, "1\n")
    again = self.expect(OK, self.nodes[0], "member", "add", new.endpoint, "-o", "json").json
    self.assertEqual((again["state"], again["changes"]), ("done", False))

  def test_a_non_voter_may_be_away(self):
    edge = self.start("edge")
    added = self.expect(OK, self.nodes[0], "member", "add", edge.endpoint, "--non-voter", "--yes",
                        "-o", "json").json
    self.assertEqual({seat["name"]: seat["role"] for seat in added["after"]},
                     {"n1": "voter", "n2": "voter", "n3": "voter", "edge": "non-voter"})
    self.await_roles(self.nodes[0], n1="voter", n2="voter", n3="voter", edge="non-voter")
    edge.kill()
    self.put(self.nodes[0], "b", "2", "--level=all")
    wait_until(lambda: "nothing to do\nto know:\n- edge" in slipctl(self.nodes[0], "status").text,
               what="status only remarks on it")

  def test_a_node_joins_by_itself(self):
    new = self.start("n4", f"--join={self.nodes[1].endpoint}")
    self.await_roles(self.nodes[0], n1="voter", n2="voter", n3="voter", n4="voter")
    self.assertEqual(self.expect(OK, new, "get", "a").text, "1\n")

  def test_removes_the_node_that_is_asked_and_passes_it_by_from_then_on(self):
    removed = self.expect(OK, self.nodes[0], "member", "remove", "n1", "--yes")
    self.assertIn("n1 may be switched off now", removed.text)
    self.assertIn("(NOT_A_MEMBER)", self.expect(UNREACHABLE, self.nodes[0], "put", "b", "0").error)
    self.assertIn("to do:", self.expect(OK, self.nodes[0], "status").text)
    self.put(self.nodes, "b", "2")
    self.expect(OK, self.nodes, "import", stdin=b"c\t3\n")
    self.assertEqual(self.roles(self.nodes).keys(), {"n2", "n3"})
    self.expect(NOT_FOUND, self.nodes, "member", "remove", "n1", "--yes")
    self.nodes[0].kill()
    self.assertEqual(self.expect(OK, self.nodes[2], "get", "c", "--level=all").text, "3\n")

  def test_says_why_a_node_cannot_be_added(self):
    gone = self.start("gone")
    gone.kill()
    result = self.expect(UNREACHABLE, self.nodes[0], "member", "add", gone.endpoint, "--yes")
    self.assertRegex(result.error, rf"{gone.endpoint}.*connection refused")

  def test_a_node_alone_is_its_own_member_already(self):
    alone = self.start("alone")
    self.assertEqual(self.expect(OK, alone, "member", "add", alone.endpoint).text,
                     "alone is the only member\n")

  def test_replaces_a_dead_member(self):
    self.nodes[2].kill()
    new = self.start("spare")
    self.expect(OK, self.nodes[0], "member", "replace", "n3", new.endpoint, "--yes")
    table = self.expect(OK, self.nodes[0], "member", "list").text
    self.assertRegex(table, rf"(?m)^n3 +{new.endpoint} +voter +ready ")
    self.assertEqual(self.expect(OK, new, "get", "a").text, "1\n")

  def test_goes_on_without_a_majority_only_by_force(self):
    survivor = self.nodes[0]
    for node in self.nodes[1:]:
      node.kill()
    self.await_roles(survivor, n1="voter", n2=None, n3=None)
    self.assertIn("--force", slipctl(survivor, "member", "remove", "n2", "n3", "--yes").error)
    self.assertEqual(len(self.roles(survivor)), 3)
    forced = self.expect(OK, survivor, "member", "remove", "n2", "n3", "--force", "--yes")
    self.assertIn("are lost", " ".join(forced.text.split()))
    self.put(survivor, "b", "2", "--level=quorum")

  def test_inspect_shows_the_epoch_and_finds_damage(self):
    epoch = self.nodes[0].status()["epoch"]
    self.assertEqual(self.nodes[0].stop(), 0)
    path = os.path.join(self.nodes[0].directory, "members")
    report = self.expect(OK, self.nodes, "inspect", path, "-o", "json").json
    self.assertEqual((report["header"]["epoch"], report["header"]["cluster_id"]),
                     (epoch["number"], epoch["cluster_id"]))
    self.assertCountEqual([(seat["name"], seat["role"]) for seat in report["members"]],
                          [(node.name, "voter") for node in self.nodes])
    os.truncate(path, os.path.getsize(path) - 1)
    self.expect(CORRUPT, self.nodes, "inspect", self.nodes[0].directory)


class FakeTest(SlipctlTestCase):
  """Of what real nodes are too quick for, or do only now and then."""

  def remover(self, ready_count: int = 1, forced: bool = False) -> fake_node.FakeNode:
    """Returns a node n1 that removes n2. `self.changes` gets what is no dry run."""
    self.changes = []
    node = self.fake(Members=answer(admin.MembersResponse(
        members=[{"node_id": 1}], epoch={"number": 2, "voter_count": 1,
                                         "ready_voter_count": ready_count})))
    seats = [{"name": f"n{number}", "node_id": number, "endpoint": node.endpoint,
              "role": admin.MEMBER_ROLE_VOTER} for number in (1, 2)]

    def change(request: bytes, _context) -> bytes:
      parsed = admin.ChangeMembersRequest.FromString(request)
      if not parsed.dry_run:
        self.changes.append(parsed)
      return admin.ChangeMembersResponse(before=seats, after=seats[:1], epoch=2,
                                         forced=forced).SerializeToString()
    node.add(fake_node.ADMIN + "ChangeMembers", change)
    return node

  def test_asks_at_a_terminal(self):
    for typed, code, change_count in ((b"\n", ERROR, 0), (b"y\n", OK, 1)):
      terminal, other_end = pty.openpty()
      self.addCleanup(os.close, terminal)
      self.addCleanup(os.close, other_end)
      command = Running(self, self.remover(), "member", "remove", "n2", "--timeout=20s",
                        stdin=other_end, stderr=other_end)
      self.assertIn("Before: 2 voters", harness.read_until(terminal, b"[y/N]"))
      os.write(terminal, typed)
      self.assertEqual((command.process.wait(SECONDS_MAX), len(self.changes)), (code, change_count))

  def test_gives_the_plan_as_json(self):
    plan = self.expect(USAGE, self.remover(), "member", "remove", "n2", "-o", "json").json
    self.assertEqual((plan["state"], len(plan["before"]), len(plan["after"])), ("planned", 2, 1))
    self.assertEqual(self.changes, [])

  def test_uses_force_only_if_the_plan_has_said_so(self):
    for forced in (False, True):
      self.expect(OK, self.remover(forced=forced), "member", "remove", "n2", "--force", "--yes")
      self.assertEqual([change.remove.force for change in self.changes], [forced])

  def test_says_after_the_timeout_that_the_change_goes_on(self):
    result = self.expect(TIMEOUT, self.remover(ready_count=0), "member", "remove", "n2", "--yes",
                         "--timeout=3s", "-o", "json")
    self.assertEqual(result.json["state"], "under way")
    self.assertIn("which is no majority; the change goes on", result.error)

  def test_says_so_after_an_interrupt_too(self):
    command = Running(self, self.remover(ready_count=0), "member", "remove", "n2", "--yes",
                      "--timeout=1h")
    wait_until(lambda: self.changes, what="the change")
    command.process.terminate()
    self.assertEqual(command.process.wait(SECONDS_MAX), -signal.SIGTERM)
    self.assertIn("interrupted; the change goes on", command.read("error"))

  def test_never_repeats_a_change_that_may_have_been_made(self):
    plan = admin.ChangeMembersResponse(before=[{"name": "n2"}]).SerializeToString()
    lose = fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "")
    first = self.fake(ChangeMembers=lambda request, context: (
        plan if admin.ChangeMembersRequest.FromString(request).dry_run else lose(request, context)))
    result = self.expect(UNREACHABLE, [first, self.remover()], "member", "remove", "n2", "--yes")
    self.assertIn("the change may still be made", result.error)
    self.assertEqual(self.changes, [])

  def test_refuses_wrong_arguments_before_it_asks_a_node(self):
    node = self.remover()
    for arguments in ([], ["join"], ["list", "n1"], ["add"], ["add", "a:1", "b:1"],
                      ["add", "a:1,b:1"], ["add", "a:x"], ["add", "a:1", "--force"], ["remove"],
                      ["remove", ""], ["remove", "n2", "--non-voter"], ["replace", "n2"]):
      self.expect(USAGE, node, "member", *arguments, "--yes")
    self.assertEqual(self.changes, [])

  def test_a_write_passes_by_a_node_that_is_no_member_or_stale(self):
    node = self.daemon().start()
    for reason in ("NOT_A_MEMBER", "NODE_STALE"):
      unfit = self.fake(Put=fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "unfit", reason))
      self.assertIn("nothing was written", self.expect(UNREACHABLE, unfit, "put", "a", "0").error)
      self.put([unfit, node], "a", reason)
      self.assertEqual(self.expect(OK, node, "get", "a").text, reason + "\n")

  def test_a_watch_starts_over_if_its_token_is_too_old(self):
    flag = "--token-file=" + self.path("token")
    self.put(self.daemon().start(), "a", "0", flag)

    def watch(request: bytes, context):
      parsed = kv.WatchRequest.FromString(request)
      if not parsed.may_start_over:
        fake_node.refuse(grpc.StatusCode.FAILED_PRECONDITION, "", "TOKEN_TOO_OLD")(request, context)
      yield kv.WatchResponse(starts_over=True, token=parsed.token,
                             events=[{"key": b"a", "value": b"1"}]).SerializeToString()
    node = self.fake(Watch=watch)
    self.assertIn("(TOKEN_TOO_OLD)",
                  self.expect(UNREACHABLE, node, "watch", flag, "--no-start-over").error)
    running = Running(self, node, "watch", flag, "--timeout=20s")
    running.until("put\ta\t1\n")
    self.assertIn("are forgotten by now; it starts over", running.read("error"))


if __name__ == "__main__":
  harness.main()
