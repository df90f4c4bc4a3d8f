#!/usr/bin/python3
"""snapshot fetch: what it moves, keeps and refuses, and what its call costs a node."""

import base64
import errno
import os
import pathlib
import pty
import queue
import random
import shutil
import signal
import threading

import grpc

from tests import harness
from tests.harness import fake_node, wait_until
from tests.slipctl.fixture import (CORRUPT, ERROR, OK, SECONDS_MAX, UNREACHABLE, USAGE, Running,
                                   SlipctlTestCase, admin, library, slipctl)

FETCH = fake_node.ADMIN + "FetchSnapshot"
Request, Response = admin.FetchSnapshotRequest, admin.FetchSnapshotResponse
MIB = 1 << 20
# Of keys of 1 KiB, enough to fill the first segment of a log, which has 12 MiB.
MANY = 14_000


def lines(prefix: str, count: int) -> bytes:
  """Returns keys for import, with values of 1 KiB that do not compress."""
  rng = random.Random(prefix)
  return b"".join(b"%s%d\t%s\n" % (prefix.encode(), number, base64.b64encode(rng.randbytes(768)))
                  for number in range(count))


def rot(segment: pathlib.Path):
  with open(segment, "r+b") as file:
    file.seek(MIB)
    file.write(b"rot" * 4096)


def flip(node: harness.Daemon, text: bytes):
  """Flips one bit of `text` in the node's first segment."""
  with open(min(pathlib.Path(node.directory).glob("*.log")), "r+b") as file:
    file.seek(file.read().index(text))
    file.write(bytes([text[0] ^ 1]))
    file.flush()
    os.fsync(file.fileno())


def call_fetch(endpoint: str, requests):
  channel = grpc.insecure_channel(endpoint, options=(("grpc.enable_http_proxy", 0),))
  return channel.stream_stream(FETCH, Request.SerializeToString, Response.FromString)(
      requests, timeout=SECONDS_MAX)


class Between(fake_node.FakeNode):
  """Stands before a node, and lets `change(response, context)` see each response first."""

  def __init__(self, target: str, change):
    self._target, self._change = target, change
    self.call_count = 0
    scan = fake_node.KV + "Scan"
    super().__init__({scan: fake_node.forward(target, scan)})

  def service(self, handler_call_details):
    if handler_call_details.method != FETCH:
      return super().service(handler_call_details)
    return grpc.stream_stream_rpc_method_handler(self._answer, Request.FromString,
                                                 Response.SerializeToString)

  def _answer(self, requests, context):
    self.call_count += 1
    call = call_fetch(self._target, requests)
    try:
      for response in call:
        self._change(response, context)
        yield response
    finally:
      call.cancel()


class FetchTestCase(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.backups = pathlib.Path(self.path("backups"))

  def filled(self, count: int, **options) -> harness.Daemon:
    node = self.daemon(**options).start()
    self.expect(OK, node, "import", stdin=lines("k", count))
    return node

  def fetch(self, nodes, *arguments, code: int = OK, **variables) -> harness.Result:
    return self.expect(code, nodes, "snapshot", "fetch", str(self.backups), "-o", "json",
                       *arguments, **variables)

  def verify(self, path) -> dict:
    result = harness.slipctl("snapshot", "verify", str(path), "-o", "json")
    self.assertEqual(result.code, OK, result)
    return result.json

  def held(self) -> set:
    return {str(path) for path in self.backups.iterdir() if not path.name.startswith(".")}

  def between(self, node, change) -> Between:
    between = Between(node.endpoint, change)
    self.addCleanup(between.stop)
    return between


class FetchTest(FetchTestCase):

  def test_a_reader_gets_one_moment_of_a_cluster_that_is_written_to(self):
    nodes, _, tls = self.linked_cluster()
    made = harness.slipctl("cert", "client", "backup", "--role=reader", f"--out={self.path('r')}",
                           f"--ca-dir={self.path('ca')}")
    self.assertEqual(made.code, OK, made)
    self.expect(OK, nodes[0], "import", tls, stdin=lines("k", 2000))
    written, is_over = [], threading.Event()

    def write():
      while not is_over.is_set():
        written.append(slipctl(nodes[0], tls, "put", f"w{len(written):06}", "v").code)

    writer = threading.Thread(target=write)
    writer.start()
    try:
      least = wait_until(lambda: len(written), what="the first write")
      fetched = self.fetch(nodes, f"--tls-dir={self.path('r')}").json
    finally:
      is_over.set()
      writer.join()
    self.assertEqual(set(written), {OK})
    self.assertEqual(self.verify(fetched["path"])["root"], fetched["root"])
    restored = self.daemon("restored")
    self.expect(OK, nodes, "snapshot", "restore", fetched["path"], "--data-dir",
                restored.directory)
    self.assertEqual(int(self.expect(OK, restored.start(), "count", "k").text), 2000)
    keys = self.expect(OK, restored, "scan", "--keys-only", "w").text.split()
    self.assertEqual(keys, [f"w{number:06}" for number in range(max(len(keys), least))])

  def test_the_next_moves_what_is_new_and_is_whole_by_itself(self):
    node = self.filled(MANY)
    first = self.fetch(node).json
    self.assertEqual((first["root"], first["keys"], first["reused_bytes"]), (node.root(), MANY, 0))
    self.assertGreater(first["moved_bytes"], MANY * 1024)
    path = pathlib.Path(first["path"])
    self.assertRegex(path.name, rf"^slip-\d{{8}}T\d{{6}}Z-{first['root'][:16]}$")
    self.assertEqual({each.stat().st_mode & 0o777 for each in path.iterdir()}, {0o600})
    self.assertEqual(path.stat().st_mode & 0o777, 0o700)

    self.expect(OK, node, "import", stdin=lines("new", MANY // 100))
    second = self.fetch(node).json
    self.assertLess(second["moved_bytes"], 0.05 * first["moved_bytes"])
    self.assertEqual(second["reused_bytes"], first["moved_bytes"])
    self.assertEqual(self.verify(path)["root"], first["root"])
    shutil.rmtree(path)
    self.assertEqual(self.verify(second["path"])["root"], node.root())

  def test_each_format_names_a_new_snapshot_though_nothing_has_changed(self):
    node = self.filled(0)
    raw = self.fetch(node, "-o", "raw").text
    text = self.fetch(node, "-o", "table").text
    (other,) = self.held() - {raw.removesuffix("\n")}
    self.assertRegex(text, rf"^fetched {other}, 0 keys, root .*\nit was made .*\nmoved .*, reused ")

  def test_names_a_damaged_earlier_file_and_does_without_it(self):
    node = self.filled(MANY)
    segment = min(pathlib.Path(self.fetch(node).json["path"]).glob("*.log"))
    rot(segment)
    result = self.fetch(node)
    self.assertIn(f"{segment} is damaged", result.error)
    self.assertEqual(self.verify(result.json["path"])["root"], node.root())

  def test_passes_by_what_does_not_know_the_call(self):
    other = self.fake()
    self.assertIn("is too old", self.fetch(other, code=ERROR).error)
    self.assertEqual(self.fetch([other, self.filled(3)]).json["keys"], 3)

  def test_prefers_the_node_of_the_last_snapshot(self):
    nodes = [self.filled(1, name="n1"), self.filled(2, name="n2")]
    self.fetch(nodes[1])
    self.assertEqual(self.fetch(nodes).json["keys"], 2)

  def test_passes_over_a_node_whose_log_is_damaged(self):
    damaged = self.filled(MANY, name="damaged")
    rot(min(pathlib.Path(damaged.directory).glob("*.log")))
    result = self.fetch([damaged, self.filled(3)])
    self.assertIn(f"passed over {damaged.endpoint}", result.error)
    self.assertEqual(result.json["keys"], 3)

  def test_takes_a_node_that_is_cut_off_only_if_there_is_no_other(self):
    node, peer = self.await_votes(self.cluster(2))
    peer.kill()
    # A call at a level fails earlier than the node gives its peer up.
    wait_until(lambda: not all(member["reachable"] for member in
                               slipctl(node, "members", "-o", "json").json["members"]),
               what="it knows")
    self.assertIn("reaches none of its peers", self.fetch(node).error)
    self.assertEqual(self.fetch([node, self.filled(3, name="other")]).json["keys"], 3)

  def test_a_full_disk_ends_it_and_earlier_snapshots_stay(self):
    node = self.filled(10)
    self.backups.mkdir()
    script = """mount -t tmpfs -o size=4m none "$1"
                first=$("$0" snapshot fetch "$1" -o raw)
                "$0" import >&2
                "$0" snapshot fetch "$1" --keep 1 || echo "$?"
                "$0" snapshot verify "$first" >&2
                ls "$1" | wc -l"""
    result = harness.run(["unshare", "--map-root-user", "--mount", "sh", "-ec",
                          script.replace('"$0"', '"$0" --timeout=20s'), harness.SLIPCTL,
                          str(self.backups)], lines("more", 5000), SLIPCTL_ENDPOINT=node.endpoint)
    self.assertEqual((result.code, result.text), (OK, f"{ERROR}\n1\n"), result)
    self.assertIn("the disk of this machine is full", result.error)

  def test_refuses_a_data_directory_and_a_count_that_is_none(self):
    node = self.filled(1)
    self.assertIn("data directory", self.expect(ERROR, node, "snapshot", "fetch",
                                                node.directory).error)
    for count in ("0", "-1", "many", "99999999999"):
      self.fetch(node, f"--keep={count}", code=USAGE)
    self.assertFalse(self.backups.exists())


class KeepTest(FetchTestCase):

  def test_prunes_only_what_fetch_has_named_of_that_cluster(self):
    node = self.filled(3)
    other = self.fetch(self.filled(1, name="other", flags=("--cluster-name=other",))).json["path"]
    saved = self.expect(OK, node, "snapshot", "save", str(self.backups), "-o", "json").json["path"]
    renamed, linked, oldest, older = [self.fetch(node).json["path"] for _ in range(4)]
    os.rename(renamed, renamed + "-1")
    os.symlink(shutil.move(linked, self.path("elsewhere")), linked)
    for left in ("pruned.partial", "fetch.partial"):
      os.symlink(self.path("elsewhere"), self.backups / left)
    newest = self.fetch(node, "--keep=2").json
    self.assertEqual(newest["pruned"], [oldest])
    self.assertEqual(self.held(), {other, saved, renamed + "-1", linked, older, newest["path"]})
    for path in self.held():
      self.verify(path)

  def test_a_snapshot_of_a_node_that_is_behind_pushes_no_good_one_out(self):
    node = self.filled(3)
    good = self.fetch(node).json["path"]
    self.assertEqual(node.stop(), 0)
    behind = self.daemon("behind", peers=self.fake().endpoint)
    shutil.copytree(node.directory, behind.directory, ignore=shutil.ignore_patterns("marks"))
    behind.start()
    node.start()
    self.assertIn("NODE_BEHIND", self.fetch(behind, code=UNREACHABLE).error)
    forced = self.fetch(behind, "--allow-behind", "--keep=1").json["path"]
    self.assertIn("may lack keys", self.expect(OK, node, "count", "--snapshot", forced).error)
    newer = self.fetch([behind, node], "--keep=2").json["path"]
    self.assertEqual(self.held(), {good, forced, newer})
    newest = self.fetch(node, "--keep=2").json["path"]
    self.assertEqual(self.held(), {newer, newest})

  def test_a_node_alone_that_has_lost_its_disk_pushes_nothing_out(self):
    node = self.filled(3)
    good = self.fetch(node).json["path"]
    self.assertEqual(node.stop(), 0)
    shutil.rmtree(node.directory)
    self.assertEqual(self.fetch(node.start(), "--keep=1").json["pruned"], [])
    self.assertIn(good, self.held())

  def test_a_snapshot_that_lacks_records_pushes_no_whole_one_out(self):
    node = self.filled(MANY, flags=("--accept-data-loss",))
    good = self.fetch(node).json["path"]
    self.assertEqual(node.stop(), 0)
    rot(min(pathlib.Path(node.directory).glob("*.log")))
    pathlib.Path(node.directory, "index").unlink(missing_ok=True)  # So the start reads all.
    result = self.fetch(node.start(), "--keep=1")
    self.assertIn(good, self.held())
    self.assertIn("may lack keys", result.error)
    self.assertNotIn("is damaged", result.error)

  def test_a_node_that_is_cut_off_pushes_out_only_what_it_has(self):
    away, *others = nodes = self.await_votes(self.cluster())
    self.assertEqual(away.stop(), 0)
    self.put(others[0], "order", "1", "--level=quorum")
    good = self.fetch(others[0]).json["path"]
    for node in others:
      self.assertEqual(node.stop(), 0)
    away.start()
    for _ in range(2):
      result = self.fetch(away, "--keep=1")
      self.assertEqual(self.held(), {good, result.json["path"]})
      self.assertIn(f"{good} is not pruned: it has writes of 1 key", result.error)
    for node in others:
      node.start()
    self.assert_converged(nodes)
    newest = self.fetch(away, "--keep=1").json["path"]
    self.assertEqual(self.held(), {newest})


class ShareTest(FetchTestCase):

  def on_share(self, **errors: int) -> dict:
    """Returns the variables with which the calls of these names fail."""
    return {"LD_PRELOAD": library("network_share"),
            **{f"SHARE_{call.upper()}": str(error) for call, error in errors.items()}}

  def test_does_without_links_locks_and_syncs_of_directories(self):
    node = self.filled(MANY)
    last = self.fetch(node).json
    for errors in ({"link": errno.EIO}, {"link": errno.EACCES}, {"fsync": errno.EINVAL},
                   {"fsync": errno.EOPNOTSUPP}, {"flock": errno.ENOLCK}):
      with self.subTest(errors):
        result = self.fetch(node, "--keep=1", **self.on_share(**errors))
        self.assertEqual(result.json["pruned"], [last["path"]])
        self.assertLess(result.json["moved_bytes"], 0.05 * MANY * 1024)
        self.assertEqual("without locks" in result.error, "flock" in errors)
        last = result.json
        self.assertEqual(self.verify(last["path"])["root"], node.root())

  def test_a_file_that_cannot_be_removed_stops_no_pruning(self):
    node = self.filled(3)
    last = self.fetch(node).json["path"]
    pathlib.Path(last, ".busy").touch()
    for _ in range(2):
      result = self.fetch(node, "--keep=1", **self.on_share(unlink=errno.EBUSY))
      self.assertEqual(result.json["pruned"], [last])
      self.assertIn("busy", result.error)
      last = result.json["path"]
    self.fetch(node)
    self.assertEqual(list(self.backups.glob("pruned*")), [])

  def test_a_sync_that_fails_is_still_an_error(self):
    self.fetch(self.filled(3), code=ERROR, **self.on_share(fsync=errno.EIO))
    self.assertEqual(list(self.backups.glob("slip-*")), [])

  def test_export_and_revert_write_their_files_to_such_a_share_too(self):
    share = self.on_share(fsync=errno.EINVAL)
    node = self.await_votes([self.filled(3)])[0]
    self.expect(OK, node, "export", self.path("keys.jsonl"), **share)
    snapshot = self.fetch(node).json["path"]
    self.put(node, "k0", "wrong")
    self.expect(OK, node, "snapshot", "revert", snapshot, "--yes",
                f"--undo-file={self.path('undo.jsonl')}", **share)
    self.assertIn('"wrong"', pathlib.Path(self.path("undo.jsonl")).read_text("utf-8"))

  def test_works_beside_the_files_of_other_programs(self):
    def litter(directory: pathlib.Path):
      for name in ("@eaDir/identity@SynoEAStream", ".AppleDouble/snapshot", ".DS_Store",
                   "SHA256SUMS", "0000000000000001 (conflicted copy 2026-01-31).log"):
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text("of another program")

    node = self.filled(100)
    used, first = (pathlib.Path(self.fetch(node).json["path"]) for _ in range(2))
    (used / "Restored here").mkdir()
    for directory in (self.backups, first, self.backups / "fetch.partial"):
      litter(directory)
    self.verify(first)
    result = self.fetch(node, "--keep=1")
    self.assertEqual(result.json["pruned"], [str(first)])
    # The log gets one more block, its witness, when it falls idle.
    self.assertIn(result.json["moved_bytes"], (0, 4096))
    self.assertIn(f'{used} is not pruned: somebody has put the directory "Restored here"',
                  result.error)
    # The new snapshot must not depend on what was beside its files.
    newest = pathlib.Path(result.json["path"])
    (newest / ".DS_Store").unlink()
    self.assertEqual(self.verify(newest)["root"], node.root())

  def test_names_a_snapshot_that_it_cannot_use(self):
    node = self.filled(3)
    path = pathlib.Path(self.fetch(node).json["path"])
    (path / "origin").unlink()
    self.assertIn(f"{path} is neither used nor pruned", self.fetch(node, "--keep=1").error)


class DamageTest(FetchTestCase):

  def test_a_node_that_has_healed_gives_whole_backups(self):
    node, _ = self.await_votes(self.cluster(2, ("--gossip-interval=100ms", "--value-cache=0")))
    self.put(node, "k", "Rotten", "--level=all")
    flip(node, b"Rotten")
    self.assertIn("RECORD_DAMAGED", slipctl(node, "get", "k").error)
    wait_until(lambda: slipctl(node, "get", "k").code == OK, what="it is healed")
    saved = self.expect(OK, node, "snapshot", "save", self.path("saved"), "-o", "json")
    # The fake gives no snapshot, so the fetch comes back to the node.
    for result in (saved, self.fetch(node), self.fetch([node, self.fake()])):
      self.assertEqual(self.verify(result.json["path"])["root"], node.root())
    wait_until(lambda: "to damage" not in self.fetch(node).error,
               what="the damaged segment has gone")

  def test_a_key_that_nobody_can_heal_costs_no_backup(self):
    node = self.filled(3, flags=("--value-cache=0",))
    self.put(node, "k", "Rotten")
    good = self.fetch(node).json["path"]
    # A fetch would take the sound bytes from there.
    hidden = shutil.move(good, self.path("hidden"))
    flip(node, b"Rotten")
    unnoticed = self.fetch(node, "--allow-behind").json
    self.assertEqual(unnoticed["keys"], 3)
    self.expect(OK, node, "snapshot", "restore", unnoticed["path"], "--data-dir", self.path("new"))
    self.assertNotIn("marks", os.listdir(self.path("new")))
    self.assertIn("RECORD_DAMAGED", slipctl(node, "get", "k").error)
    shutil.move(hidden, good)
    result = self.fetch(node, "--keep=1", code=CORRUPT)
    self.assertIn("may lack keys", result.error)
    self.assertEqual(self.held(), {good, result.json["path"]})


class BreakTest(FetchTestCase):

  def stalling(self, node) -> Between:
    """Returns the node behind a link that stands still after 6 MiB."""
    def stall(response, context):
      if response.chunk.offset >= 6 * MIB:
        is_gone = threading.Event()
        if context.add_callback(is_gone.set):
          is_gone.wait()
    return self.between(node, stall)

  def await_partial(self):
    segment = self.backups / "fetch.partial" / f"{1:016x}.log"
    wait_until(lambda: segment.exists() and segment.stat().st_size == 6 * MIB,
               what="6 MiB have come")

  def test_goes_on_by_itself(self):
    node = self.filled(MANY)

    def cut(response, context):
      if between.call_count == 1 and response.chunk.offset >= 8 * MIB:
        context.abort(grpc.StatusCode.UNAVAILABLE, "")

    between = self.between(node, cut)
    result = self.fetch(between)
    self.assertIn("trying again", result.error)
    self.assertEqual(self.verify(result.json["path"])["root"], node.root())
    self.assertLess(result.json["moved_bytes"], MANY * 1024 + 6 * MIB)

  def test_gives_up_after_seven_more_attempts(self):
    def cut(response, context):
      if response.HasField("chunk"):
        context.abort(grpc.StatusCode.UNAVAILABLE, "")

    between = self.between(self.filled(1), cut)
    self.assertIn("the same command goes on", self.fetch(between, code=UNREACHABLE).error)
    self.assertEqual(between.call_count, 8)

  def test_keeps_a_second_fetch_out_and_goes_on_after_a_kill(self):
    node = self.filled(MANY)
    run = Running(self, self.stalling(node), "snapshot", "fetch", self.backups, "--timeout=10m")
    self.await_partial()
    self.assertIn("another fetch", self.fetch(node, code=ERROR).error)
    run.process.kill()
    run.process.wait(SECONDS_MAX)
    self.assertEqual(self.held(), {str(self.backups / "fetch.partial")})
    fetched = self.fetch(node).json
    self.assertGreater(fetched["reused_bytes"], 2 * MIB)
    self.assertEqual((fetched["root"], self.held()), (node.root(), {fetched["path"]}))

  def test_shows_progress_and_ends_at_ctrl_c(self):
    main, terminal = pty.openpty()
    self.addCleanup(os.close, main)
    self.addCleanup(os.close, terminal)
    run = Running(self, self.stalling(self.filled(MANY)), "snapshot", "fetch", self.backups,
                  "--timeout=10m", prefix=("env", "--default-signal=INT"), stderr=terminal)
    self.await_partial()
    harness.read_until(main, b"\x1b[Kfetching 6 MiB of ")
    run.process.send_signal(signal.SIGINT)
    harness.read_until(main, b"\x1b[Kslipctl: interrupted; no snapshot was made")
    self.assertEqual(run.process.wait(SECONDS_MAX), -signal.SIGINT)

  def test_a_node_that_lies_gets_no_snapshot_and_no_file_outside(self):
    node = self.filled(100)
    outside = self.path("outside")

    def plan(change):
      return lambda response, _: response.HasField("plan") and change(response.plan)

    def chunk(name, change):
      return lambda response, _: response.HasField("chunk") and setattr(
          response.chunk, name, change(getattr(response.chunk, name)))

    lies = {
        "a relative name": plan(lambda plan: plan.files.update({"../../outside": b"x"})),
        "an absolute name": plan(lambda plan: plan.files.update({outside: b"x"})),
        "damaged marks": plan(lambda plan: plan.files.update({"marks": b"x"})),
        "a damaged origin": plan(lambda plan: plan.files.update({"origin": b"x"})),
        "another root": plan(lambda plan: setattr(plan, "root", b"r" * 32)),
        "a long root": plan(lambda plan: setattr(plan, "root", b"r" * 33)),
        "a huge segment": plan(lambda plan: setattr(plan.segments[0], "file_bytes", 1 << 50)),
        "no plan": lambda response, _: response.Clear(),
        "a far offset": chunk("offset", lambda offset: offset + (1 << 50)),
        "an empty chunk": chunk("content", lambda _: b""),
        "too many bytes": chunk("content", lambda content: content + b"x"),
        "other bytes": chunk("content", lambda content: content.replace(b"k50", b"k5!")),
    }
    for name, lie in lies.items():
      with self.subTest(name):
        self.fetch(self.between(node, lie), code=CORRUPT)
        self.assertEqual(self.held(), set())
        self.assertFalse(os.path.exists(outside))


class CallTest(FetchTestCase):
  """FetchSnapshot itself, as a client of one's own would call it."""

  def open(self, node, *requests):
    """Returns a call, and the queue of its requests."""
    pending = queue.Queue()
    for request in requests:
      pending.put(request)
    call = call_fetch(node.endpoint, iter(pending.get, None))
    self.addCleanup(pending.put, None)
    self.addCleanup(call.cancel)
    return call, pending

  def begin(self, node):
    call, pending = self.open(node, Request(begin={}))
    return call, pending, next(call).plan

  def end_of(self, call) -> grpc.StatusCode:
    with self.assertRaises(grpc.RpcError):
      list(call)
    return call.code()

  def last_backup_at_ms(self, node) -> int:
    status = fake_node.forward(node.endpoint, fake_node.ADMIN + "Status")(b"", None)
    return admin.StatusResponse.FromString(status).backup.last_at_ms

  def test_an_idle_node_gives_its_root_and_notes_a_backup_at_the_end(self):
    node = self.filled(10)
    call, pending, plan = self.begin(node)
    self.assertEqual((plan.root.hex(), self.last_backup_at_ms(node)), (node.root(), 0))
    last = plan.segments[-1]
    pending.put(Request(read={"segment_number": last.number, "offset": last.used_bytes}))
    pending.put(Request(end={}))
    self.assertEqual((list(call), self.last_backup_at_ms(node)), ([], plan.created_at_ms))
    self.fetch(node)
    self.assertGreater(self.last_backup_at_ms(node), plan.created_at_ms)

  def test_refuses_steps_that_make_no_sense(self):
    node = self.filled(10)
    begin = Request(begin={})
    for steps in ([Request()], [Request(end={})], [Request(read={"segment_number": 1})],
                  [begin, begin], [begin, Request(read={"segment_number": 99})],
                  [begin, Request(read={"segment_number": 1, "offset": 1})],
                  [begin, Request(read={"segment_number": 1, "offset": 8 * MIB})]):
      with self.subTest(steps):
        self.assertEqual(self.end_of(self.open(node, *steps)[0]), grpc.StatusCode.INVALID_ARGUMENT)
    self.assertEqual(self.last_backup_at_ms(node), 0)

  def test_holds_two_pins_and_lets_go_of_a_client_that_is_gone(self):
    node = self.filled(10)
    first, _ = self.begin(node)[0], self.begin(node)
    self.assertIn("SNAPSHOT_BUSY", self.fetch(node, code=ERROR).error)
    first.cancel()
    wait_until(lambda: slipctl(node, "snapshot", "fetch", str(self.backups)).code == OK,
               what="room")

  def test_lets_go_of_a_client_that_is_mute(self):
    call, _ = self.open(self.filled(10, flags=("--reader-silence-max=1s",)), Request(begin={}))
    self.assertEqual(self.end_of(call), grpc.StatusCode.CANCELLED)

  def test_a_node_that_leaves_ends_the_call(self):
    node = self.filled(10)
    call = self.begin(node)[0]
    self.assertEqual(node.stop(), 0)
    self.assertEqual(self.end_of(call), grpc.StatusCode.UNAVAILABLE)
    self.assertIn(("slipstream-reason", "DRAINING"), call.trailing_metadata())


if __name__ == "__main__":
  harness.main()
