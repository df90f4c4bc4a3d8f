#!/usr/bin/python3
"""slipctl snapshot revert, judged by what the nodes hold afterwards."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import pty
import shlex
import shutil
import stat
import threading

import grpc

from tests import harness
from tests.harness import fake_node
from tests.slipctl import fixture
from tests.slipctl.fixture import ERROR, NOT_FOUND, OK, UNKNOWN, UNREACHABLE, USAGE, admin, kv


def counts(report: dict) -> tuple:
  return report["put_back"], report["overwrite"], report["delete"]


class RevertCase(fixture.SlipctlTestCase):
  flags = ()

  def setUp(self):
    super().setUp()
    self.enterContext(contextlib.chdir(self.directory))

  def run_ok(self, nodes, *arguments, **options) -> harness.Result:
    return self.expect(OK, nodes, *self.flags, *arguments, **options)

  def load(self, node, pairs: dict, *flags):
    self.run_ok(node, "import", *flags,
                stdin="".join(f"{key}\t{value}\n" for key, value in pairs.items()).encode())

  def held(self, node, prefix: str = "") -> dict:
    lines = self.run_ok(node, "scan", prefix, "-o", "json").text.splitlines()
    return {item["key"]: item["value"] for item in map(json.loads, lines)}

  def save(self, node) -> str:
    return self.run_ok(node, "snapshot", "save", self.path("backup"), "-o", "raw").text.strip()

  def revert(self, nodes, *arguments) -> dict:
    return self.run_ok(nodes, "snapshot", "revert", *arguments, "--yes", "-o", "json").json

  def undo(self, report: dict):
    program, *arguments = shlex.split(report["undo_command"])
    self.assertEqual(program, "slipctl")
    done = harness.slipctl(*arguments, "--timeout=20s")
    self.assertEqual(done.code, OK, done)

  def undo_files(self) -> list:
    return sorted(pathlib.Path(self.directory).glob("undo-*.jsonl"))


class ClusterTest(RevertCase):

  def setUp(self):
    super().setUp()
    self.nodes, self.links, flag = self.linked_cluster()
    self.flags = (flag,)
    self.users = {f"user:{number}": f"name {number}" for number in range(1500)}
    self.load(self.nodes[0], self.users, "--level=all")
    self.snapshot = self.save(self.nodes[0])

  @contextlib.contextmanager
  def writing(self, node):
    """Has a client write beside the users; gives all that it has written."""
    written, is_over = {}, threading.Event()

    def write():
      for number in itertools.count():
        self.run_ok(node, "put", f"order:{number}", "paid")
        written[f"order:{number}"] = "paid"
        if is_over.is_set():
          return

    with concurrent.futures.ThreadPoolExecutor() as pool:
      client = pool.submit(write)
      try:
        yield written
      finally:
        is_over.set()
      client.result()

  def assert_all_hold(self, pairs: dict):
    harness.wait_until(
        lambda: fixture.slipctl(self.nodes[0], *self.flags, "wait", "--converged").code == OK,
        what="all agree")
    for node in self.nodes:
      self.assertEqual(self.held(node), pairs, node.name)

  def revert_while_the_last_is_away(self, has_deletes: bool):
    first, second, away = self.nodes
    with self.writing(second) as orders:
      if not has_deletes:
        self.assertEqual(away.stop(), 0)
      self.run_ok(first, "delete", "--prefix=user:", "--yes",
                  "--level=all" if has_deletes else "--level=quorum")
      if has_deletes:
        self.assertEqual(away.stop(), 0)
      mistake = {"user:7": "wrong", "user:new": "wrong"}
      self.load(first, mistake, "--level=quorum")
      watch = fixture.Watch(self, second, *self.flags, "--prefix=user:")
      report = self.revert([away, first], self.snapshot, "--prefix=user:")
      away.start()
    self.assertEqual((counts(report), report["level"]), ((1499, 1, 1), "quorum"))
    self.assert_all_hold({**self.users, **orders})
    events = {"delete\tuser:new", *(f"put\t{key}\t{value}" for key, value in self.users.items())}
    harness.wait_until(lambda: events <= set(watch.read().splitlines()), what="the watcher has all")
    self.assertEqual(counts(self.revert(away, self.snapshot, "--prefix=user:")), (0, 0, 0))
    self.undo(report)
    self.assert_all_hold({**mistake, **orders})

  def test_wins_on_a_member_that_has_missed_the_mistake(self):
    self.revert_while_the_last_is_away(has_deletes=False)

  def test_wins_on_a_member_that_is_away_with_the_tombstones(self):
    self.revert_while_the_last_is_away(has_deletes=True)

  def test_needs_a_majority_unless_the_level_is_one(self):
    first, *others = self.nodes
    self.run_ok(first, "delete", "user:7", "--level=all")
    for node in others:
      self.assertEqual(node.stop(), 0)
    harness.wait_until(
        lambda: self.run_ok(first, "status", "-o", "json").json["replication"]["quorum_problem"],
        what="it misses the others")
    refused = self.expect(UNREACHABLE, first, *self.flags, "snapshot", "revert", self.snapshot,
                          "--yes")
    self.assertIn("--level one", refused.error)
    self.assertNotIn("user:7", self.held(first))
    report = self.revert(first, self.snapshot, "--level=one")
    self.assertEqual(counts(report), (1, 0, 0))
    self.assertTrue(report["away"])


class OneNodeTest(RevertCase):

  def setUp(self):
    super().setUp()
    self.node = self.await_votes([self.daemon(flags=("--value-bytes-max=8MiB",)).start()])[0]

  def make_mistake(self, count: int = 3) -> str:
    """Returns a snapshot since which all keys a... were deleted, b... changed and c... made."""
    numbers = [f"{number:04}" for number in range(count)]
    self.before = {letter + number: "right" for letter in "abs" for number in numbers}
    self.load(self.node, self.before)
    snapshot = self.save(self.node)
    self.run_ok(self.node, "delete", "--prefix=a", "--yes")
    self.load(self.node, {letter + number: "wrong" for letter in "bc" for number in numbers})
    self.after = self.held(self.node)
    return snapshot

  def through(self, **hooks):
    """Returns a node that hands calls on to the real one. A hook gets a call first, and the
    function that hands it on."""
    channel = self.enterContext(
        grpc.insecure_channel(self.node.endpoint, options=(("grpc.enable_http_proxy", 0),)))

    def answer(service: str, name: str):
      def handle(request: bytes, context) -> bytes:
        def hand_on() -> bytes:
          return channel.unary_unary(service + name)(request)
        try:
          return hooks[name](hand_on, context) if name in hooks else hand_on()
        except grpc.RpcError as error:
          context.set_trailing_metadata(error.trailing_metadata())
          return context.abort(error.code(), error.details())
      return handle

    of_kv, of_admin = fake_node.KV, fake_node.ADMIN
    return self.fake(List=fake_node.forward(self.node.endpoint, of_kv + "List"),
                     **{name: answer(of_admin, name) for name in ("Status", "Members")},
                     **{name: answer(of_kv, name)
                        for name in ("Wait", "Count", "MultiGet", "Transact")})

  def test_shows_its_plan_and_writes_nothing_unless_it_is_agreed_to(self):
    snapshot = self.make_mistake(4)
    shown = self.expect(USAGE, self.node, "snapshot", "revert", snapshot)
    self.assertRegex(shown.text, r'put back +4 +"a0000", "a0001", "a0002", \.\.\.\n'
                                 r'overwrite +4 +"b0000".*\ndelete +4 +"c0000".*\nkeep +4\n')
    self.assertIn("by node n1", shown.text)
    self.assertIn("ALL KEYS", shown.error)
    planned = self.expect(USAGE, self.node, "snapshot", "revert", snapshot, "--to=c", "-o", "json")
    self.assertEqual((planned.json["state"], counts(planned.json)), ("planned", (4, 4, 0)))
    self.assertNotIn("ALL KEYS", planned.error)
    self.expect(USAGE, self.node, "snapshot", "revert", snapshot, "--prefix=", "--yes")
    self.assertEqual(self.undo_files(), [])
    for answer, code, pairs in ((b"\n", ERROR, self.after), (b"y\n", OK, self.before)):
      terminal, far_end = pty.openpty()
      self.addCleanup(os.close, terminal)
      self.addCleanup(os.close, far_end)
      run = fixture.Running(self, self.node, "snapshot", "revert", snapshot, "--timeout=20s",
                            stdin=far_end, stderr=far_end)
      self.assertIn("put back", harness.read_until(terminal, b"[y/N]"))
      os.write(terminal, answer)
      self.assertEqual(run.process.wait(fixture.SECONDS_MAX), code)
      self.assertEqual(self.held(self.node), pairs)

  def test_writes_only_what_differs_in_its_range(self):
    snapshot = self.make_mistake()
    version = self.put(self.node, "s0000", "right")
    self.assertEqual(counts(self.revert(self.node, snapshot, "--missing-only")), (3, 0, 0))
    report = self.revert(self.node, snapshot, "--from=b0001", "--to=c0001")
    self.assertEqual(counts(report), (0, 2, 1))
    self.assertEqual(self.held(self.node),
                     {**self.before, "b0000": "wrong", "c0001": "wrong", "c0002": "wrong"})
    self.assertEqual(counts(self.revert(self.node, snapshot)), (0, 1, 2))
    self.assertNotIn("undo_file", self.revert(self.node, snapshot))
    self.assertEqual(self.run_ok(self.node, "get", "s0000", "-o", "json").json["version"], version)
    self.assertEqual([stat.S_IMODE(path.stat().st_mode) for path in self.undo_files()], [0o600] * 3)

  def hold(self, name: str) -> fixture.Running:
    holder = fixture.Running(self, self.node, "lock", name, "--ttl=1h", "--", "sh", "-c",
                             f"echo held; exec tail -f /dev/null --pid={os.getpid()}")
    holder.until("held")
    return holder

  def test_leaves_held_locks_alone_and_brings_none_back(self):
    ended = [self.hold(name) for name in ("released", "taken-over")]
    self.put(self.node, "was-plain", "v")
    # The libraries store the first form. The second never expires, so it is no lock.
    self.put(self.node, "of-library", "web-1.example:17:00ff00ff00ff00ff", "--ttl=1h")
    self.put(self.node, "lasting", "web-1.example:17:00ff00ff00ff00ff")
    snapshot = self.save(self.node)
    for holder in ended:
      holder.process.terminate()
      holder.process.wait(fixture.SECONDS_MAX)
    for key in ("was-plain", "lasting"):
      self.run_ok(self.node, "delete", key)
    for name in ("new", "taken-over", "was-plain"):
      self.hold(name)
    self.put(self.node, "of-library", "web-2.example:9:0123456789abcdef", "--ttl=1h")
    locks = self.held(self.node)

    plan = self.expect(USAGE, self.node, "snapshot", "revert", snapshot).text
    self.assertIn('leaves alone 4 locks that are held: "new", "of-library", "taken-over"', plan)
    self.assertIn('does not bring back 1 lock of the snapshot: "released"', plan)
    self.assertEqual(counts(self.revert(self.node, snapshot, "--missing-only", "--from=m")),
                     (0, 0, 0))
    report = self.revert(self.node, snapshot)
    self.assertEqual((counts(report), report["held_locks"], report["saved_locks"]),
                     ((1, 0, 0), 4, 1))
    self.assertEqual(self.held(self.node),
                     {**locks, "lasting": "web-1.example:17:00ff00ff00ff00ff"})
    self.assertEqual(counts(self.revert(self.node, snapshot, "--include-locks")), (1, 3, 1))

  def test_keeps_times_of_expiry_and_takes_what_has_expired_for_absent(self):
    def expiry(key: str):
      return self.run_ok(self.node, "get", key, "-o", "json").json.get("expires_at_ms")

    for key, ttl in (("deleted", "1h"), ("touched", "1h"), ("gone", "1s"), ("renewed", "1s")):
      self.put(self.node, key, "v", f"--ttl={ttl}")
    self.put(self.node, "lasting", "v")
    snapshot = self.save(self.node)
    saved = {key: expiry(key) for key in ("deleted", "touched")}
    harness.wait_until(lambda: fixture.slipctl(self.node, "get", "renewed").code == NOT_FOUND,
                       what="it has expired")
    self.put(self.node, "renewed", "v")
    self.run_ok(self.node, "delete", "deleted")
    for key in ("touched", "lasting"):
      self.run_ok(self.node, "touch", key, "--ttl=5h")
    touched = expiry("touched")
    report = self.revert(self.node, snapshot)
    self.assertEqual((counts(report), report["expired"]), ((1, 2, 1), 2))
    self.assertEqual(set(self.held(self.node)), {"deleted", "touched", "lasting"})
    self.assertIsNone(expiry("lasting"))
    for key, moment in saved.items():
      self.assertAlmostEqual(expiry(key), moment, delta=5000)
    self.assertEqual(counts(self.revert(self.node, snapshot)), (0, 0, 0))
    self.undo(report)
    self.assertAlmostEqual(expiry("touched"), touched, delta=60_000)

  def test_leaves_alone_what_clients_write_after_the_plan_and_after_the_saving(self):
    snapshot = self.make_mistake(10)
    early = {"a0001": "client", "b0001": "client", "c0001": "client"}
    late = {"a0002": "client", "b0002": "client", "c0002": "client"}

    def before_call(number: int, pairs: dict):
      numbers = itertools.count(1)

      def hook(hand_on, _context):
        if next(numbers) == number:
          self.load(self.node, pairs)
        return hand_on()
      return hook

    # The first MultiGet only tries the level.
    node = self.through(MultiGet=before_call(2, early), Transact=before_call(1, late))
    report = self.revert(node, snapshot)
    self.assertEqual((counts(report), report["changed_meanwhile"]), ((8, 8, 8), 6))
    self.assertEqual(self.held(self.node), {**self.before, **early, **late})
    self.run_ok(self.node, "import", report["undo_file"])
    self.assertEqual(self.held(self.node), {**self.after, **early, **late})

  def test_is_killed_goes_on_and_is_undone_wholly(self):
    snapshot = self.make_mistake(1000)
    numbers, is_started = itertools.count(1), threading.Event()

    def kill_at_second(hand_on, _context):
      response = hand_on()
      if next(numbers) == 2:
        is_started.wait()
        run.process.kill()
      return response

    first = self.path("first.jsonl")
    command = ("snapshot", "revert", snapshot, "--yes", "--undo-file", first)
    run = fixture.Running(self, self.through(Transact=kill_at_second), *command, "--timeout=20s")
    is_started.set()
    self.assertLess(run.process.wait(fixture.SECONDS_MAX), 0)
    self.assertIn(first, run.read("error"))
    self.assertIn("--undo-file", self.expect(ERROR, self.node, *command).error)
    report = self.revert(self.node, snapshot)
    self.assertEqual(counts(report), (0, 0, 1000))
    self.assertEqual(self.held(self.node), self.before)
    self.undo(report)
    self.run_ok(self.node, "import", first)
    self.assertEqual(self.held(self.node), self.after)

  def test_writes_nothing_that_it_cannot_save(self):
    snapshot = self.make_mistake(100)
    full = harness.run(["sh", "-c", 'trap "" XFSZ; ulimit -f 1; exec "$@"', "-", harness.SLIPCTL,
                        "snapshot", "revert", snapshot, "--yes", "--timeout=20s"],
                       SLIPCTL_ENDPOINT=self.node.endpoint)
    self.assertEqual(full.code, ERROR, full)
    self.assertIn("cannot write the undo file", full.error)
    self.expect(USAGE, self.node, "snapshot", "revert", snapshot, "--yes", "--undo-file",
                os.path.join(snapshot, "undo"))
    self.assertEqual((self.held(self.node), self.undo_files()), (self.after, []))

  def test_says_so_if_what_it_finds_equal_is_not_known_to_be_at_the_level(self):
    snapshot = self.save(self.node)
    numbers = itertools.count(1)

    def time_out_at_the_end(hand_on, context):
      # The first only asks whether the node knows levels.
      if next(numbers) > 1:
        context.abort(grpc.StatusCode.DEADLINE_EXCEEDED, "")
      return hand_on()

    self.expect(UNKNOWN, self.through(Wait=time_out_at_the_end), "snapshot", "revert", snapshot)

  def test_passes_over_a_node_that_is_behind(self):
    snapshot = self.make_mistake()
    behind = self.fake(Wait=fixture.answer(kv.WaitResponse()),
                       Status=fixture.answer(admin.StatusResponse(backup={"problem": "lags"})))
    refused = self.expect(UNREACHABLE, behind, "snapshot", "revert", snapshot, "--yes")
    self.assertIn("lags", refused.error)
    self.assertEqual(self.revert([behind, self.node], snapshot)["endpoint"], self.node.endpoint)

  def test_puts_back_values_that_no_batch_holds(self):
    values = {f"key{size}": os.urandom(size).hex() for size in (1, 400_000, 400_001, 3_000_000)}
    self.load(self.node, values)
    snapshot = self.save(self.node)
    self.run_ok(self.node, "delete", "--prefix=key", "--yes")
    self.assertEqual(counts(self.revert(self.node, snapshot)), (4, 0, 0))
    self.assertTrue(self.held(self.node) == values)

  def test_takes_the_snapshot_of_the_first_release(self):
    snapshot = shutil.copytree(harness.repository_path("tests", "golden", "snapshot_v1"),
                               self.path("old/golden"))
    listed = self.run_ok(self.node, "snapshot", "list", self.path("old"), "-o", "raw")
    self.assertEqual(listed.text, snapshot + "\n")
    lines = self.run_ok(self.node, "export", "--snapshot", snapshot).text.splitlines()
    self.assertEqual(counts(self.revert(self.node, snapshot)), (len(lines), 0, 0))
    self.assertEqual(self.held(self.node),
                     {item["key"]: item["value"] for item in map(json.loads, lines)})
    self.assertTrue(lines)


class OtherClusterTest(RevertCase):

  def assert_needs_force(self, ours, theirs, why: str):
    self.put(theirs, "key", "theirs")
    snapshot = self.save(theirs)
    refused = self.expect(ERROR, ours, "snapshot", "revert", snapshot, "--yes")
    for part in (snapshot, why, "--force"):
      self.assertIn(part, refused.error)
    self.assertEqual(self.held(ours), {})
    self.revert(ours, snapshot, "--force")
    self.assertEqual(self.held(ours), {"key": "theirs"})

  def test_another_name_needs_force(self):
    ours, theirs = self.await_votes([self.daemon(name, flags=(f"--cluster-name={name}",)).start()
                                     for name in ("shop", "staging")])
    self.assert_needs_force(ours, theirs, '"staging"')

  def test_another_id_needs_force(self):
    ours, theirs = (self.await_votes(self.cluster(2))[0] for _ in range(2))
    self.assert_needs_force(ours, theirs, "new id")

  def test_another_node_alone_needs_force(self):
    ours, theirs = self.await_votes([self.daemon(name).start() for name in ("shop", "staging")])
    self.assert_needs_force(ours, theirs, "nor one of its peers")


if __name__ == "__main__":
  harness.main()
