#!/usr/bin/python3
"""One hub and one edge: what mirrors do, refuse and tell."""

import concurrent.futures
import os
import pathlib
import re
import shutil
import signal
import struct
import time

import grpc

from tests import harness
from tests.harness import clocks, cluster, fake_node, wait_until_none
from tests.harness.edges import SECONDS_MAX, kv, mirror_of, put_all, values, wait_for_problem
from tests.mirrors.pair import CLOCK_OFFSET, PREFIXES, HubAndEdgeTestCase, ask, noise


class CopyTest(HubAndEdgeTestCase):

  def test_copies_values_expiry_and_deletes_and_nothing_else(self):
    put_all(self.hub, {b"config/%d" % number: noise(1500) for number in range(3000)})
    self.hub.put(b"config/\xff\0".ljust(4096, b"\xff"), ttl={"seconds": 3600})
    self.hub.put(b"other")
    edge = self.start_edge()
    # Each of these batches is more than the queue of a watch holds.
    put_all(edge, {b"shop/%d" % number: noise(3000) for number in range(2000)})
    put_all(self.hub, {b"config/%d" % number: noise(3000) for number in range(1000)})
    edge.put(b"shop/lease", b"1", ttl={"seconds": 3600})
    edge.put(b"local")
    self.assert_mirrored(edge, self.hub)
    self.hub.delete(b"config/7")
    edge.delete(b"shop/7")
    self.assert_mirrored(edge, self.hub)
    self.assertEqual([len(values(edge, b"config/")), len(values(self.hub, b"shop/"))], [3000, 2000])
    self.assertEqual([values(edge, b"other"), values(self.hub, b"local")], [{}, {}])
    self.assertEqual(*(self.ctl(node, "root", "--prefix=config/1", "-o", "raw").text
                       for node in (edge, self.hub)))
    self.assertEqual([edge.stop(), self.hub.stop()], [0, 0])

  def test_a_program_on_the_edge_watches_its_own_node(self):
    edge = self.start_edge()
    watch = edge.kv.Watch(kv.WatchRequest(key=b"config/a"), timeout=SECONDS_MAX)
    next(watch)
    self.hub.put(b"config/a", b"1")
    self.assertEqual(next(event.value for page in watch for event in page.events), b"1")

  def test_no_way_of_writing_changes_a_download(self):
    self.hub.put(b"config/n", b"1")
    edge = self.start_edge()
    self.assert_mirrored(edge, self.hub)
    for command in (("put", "config/n", "2"), ("put", "config/n", "2", "--level=serial"),
                    ("delete", "config/n"), ("incr", "config/n"), ("delete", "mirrored:shop/"),
                    ("delete", "--prefix=con", "--yes")):
      self.assertIn("write downloaded keys at the hub", self.ctl(edge, *command, code=1).error)
    puts = [kv.Operation(kind=kv.OPERATION_KIND_PUT, key=key) for key in (b"a", b"config/n", b"b")]
    steps = [kv.TransactionRequest(**step)
             for step in ({"begin": {}}, {"operation": puts[1]}, {"commit": {}})]
    self.assertEqual(cluster.outcome_of(list, edge.kv.Transaction(iter(steps))), "KEY_MIRRORED")
    answer, = edge.kv.Pipeline(iter([kv.PipelineRequest(operations=puts)]))
    self.assertEqual([result.reason for result in answer.results], ["", "KEY_MIRRORED", ""])
    self.assertEqual(mirror_of(edge, b"config/").copied_key_count, 1)

  def test_a_write_at_the_hub_into_an_upload_is_undone_and_told_unless_its_key_is_new(self):
    edge = self.start_edge()
    put_all(edge, {b"shop/a": b"own", b"shop/deleted": b""})
    edge.delete(b"shop/deleted")
    self.assert_mirrored(edge, self.hub)
    put_all(self.hub, dict.fromkeys((b"shop/a", b"shop/deleted", b"shop/new"), b"stray"))
    wait_until_none(lambda: "in its copy: 2" not in edge.log())
    self.assert_mirrored(edge, self.hub)
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/a": b"own", b"shop/new": b"stray"})

  def test_an_edge_of_three_members_needs_the_hub_on_one(self):
    self.hub.put(b"config/a", b"1")
    peers = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    first = self.start_edge(listen=peers[0], peers=",".join(peers))
    _, last = (self.start(f"e{index}", *PREFIXES, listen=peers[index], peers=",".join(peers))
               for index in (1, 2))
    wait_until_none(lambda: ask(last, "/readyz").status != 200)
    self.assertEqual(values(last, b"config/"), {b"config/a": b"1"})
    self.assertEqual(cluster.outcome_of(last.put, b"config/a"), "KEY_MIRRORED")
    last.put(b"shop/a", b"2", level=kv.LEVEL_QUORUM)
    self.assert_mirrored(first, self.hub)
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/a": b"2"})

    # The others know only by the pairing that the upload is being fetched.
    first.stop()
    plain = self.start("edge", listen=peers[0], peers=",".join(peers))  # It may write that key.
    pairing = last.get(b"mirrored:shop/", level=kv.LEVEL_QUORUM).value
    for stage, outcome in ((b"filling", "MIRROR_INCOMPLETE"), (b"fetched", "KEY_NOT_FOUND")):
      plain.put(b"mirrored:shop/", pairing.replace(b"copying", stage))
      cluster.wait_for_outcome(outcome, last.get, b"shop/b")

  def test_a_value_that_is_too_large_holds_up_no_other(self):
    self.hub.put(b"config/3", noise(3_500_000))
    put_all(self.hub, {b"config/%d0" % number: b"" for number in range(9)})
    edge = self.start_edge()
    wait_for_problem(edge, b"config/", 'it skips "config/3": ')
    wait_until_none(lambda: [number for number in range(9)
                             if cluster.outcome_of(edge.get, b"config/%d0" % number) != "OK"])
    self.assertEqual(cluster.outcome_of(edge.get, b"config/3"), "MIRROR_INCOMPLETE")
    self.assertEqual(cluster.outcome_of(values, edge, b"config/"), "MIRROR_INCOMPLETE")
    self.assertIn("differs", self.ctl(edge, "root", "--prefix=config/", code=5).text)
    edge.stop()
    self.assert_mirrored(self.start_edge("--value-bytes-max=4MiB"), self.hub)

  def test_a_damaged_key_is_never_deleted_and_a_damaged_copy_is_healed(self):
    keys = {b"config/at_hub": noise(300), b"config/at_edge": noise(400)}
    put_all(self.hub, keys)
    edge = self.start_edge("--value-cache=0")
    self.assert_mirrored(edge, self.hub)
    for node, key in zip((self.hub, edge), keys):
      harness.damage(node, keys[key])
      cluster.wait_for_outcome("RECORD_DAMAGED", node.get, key)
    wait_for_problem(edge, b"config/", 'it skips "config/at_hub": ')
    cluster.wait_for_outcome("OK", edge.get, b"config/at_edge")
    self.assertEqual({key: edge.get(key).value for key in keys}, keys)

  def test_a_damaged_pairing_stops_no_upload_of_an_edge_that_keeps_running(self):
    edge = self.start_edge("--value-cache=0")
    edge.put(b"shop/a", b"1")
    self.assert_mirrored(edge, self.hub)
    self.hub.stop()
    harness.damage(edge, edge.get(b"mirrored:shop/").value)
    cluster.wait_for_outcome("RECORD_DAMAGED", edge.get, b"mirrored:shop/")
    self.hub.start()
    edge.put(b"shop/b", b"2")
    self.assert_mirrored(edge, self.hub)

  def test_a_damaged_pairing_holds_no_download_up(self):
    self.hub.put(b"config/a", b"1")
    edge = self.start_edge("--value-cache=0")
    self.assert_mirrored(edge, self.hub)
    self.hub.stop()
    harness.damage(edge, edge.get(b"mirrored:config/").value)
    cluster.wait_for_outcome("RECORD_DAMAGED", edge.get, b"mirrored:config/")
    self.hub.start()
    cluster.wait_for_outcome("OK", edge.get, b"mirrored:config/")
    self.hub.put(b"config/b", b"2")
    self.assert_mirrored(edge, self.hub)


class TellingTest(HubAndEdgeTestCase):

  def test_an_edge_that_is_cut_off_says_what_waits_also_after_a_restart(self):
    edge = self.start_edge()
    edge.put(b"shop/sent")
    self.assert_mirrored(edge, self.hub)
    self.hub.stop()
    begin_ms = time.time_ns() // 10**6
    put_all(edge, {b"shop/a": b"", b"shop/b": b""})
    edge.kill()
    end_ms = time.time_ns() // 10**6
    edge.start()
    wait_for_problem(edge, b"shop/", "connection refused")
    wait_until_none(lambda: mirror_of(edge, b"shop/").waiting_key_count != 2)
    self.assertTrue(begin_ms <= mirror_of(edge, b"shop/").waiting_since_ms <= end_ms)
    self.assertRegex(self.ctl(edge, "status").text, r"upload +shop/ is connecting; 2 keys wait")
    self.assertIn(b'slipstream_mirror_waiting_keys{direction="upload",prefix="shop/"} 2\n',
                  ask(edge, "/metrics").body)
    wait_until_none(lambda: ask(edge, "/readyz").status != 200)
    self.assertIsNone(self.ctl(edge, "root", "--prefix=shop/", "-o", "json", code=5).json["hub"])
    self.assertIn(f"hub {self.hub_address}", self.ctl(edge, "root", "--prefix=shop/", code=5).text)

  def test_without_news_of_the_hub_the_time_of_agreement_stands_still(self):
    edge = self.start_edge("--hub-heartbeat=1h")
    self.assert_mirrored(edge, self.hub)
    os.kill(self.hub.pid, signal.SIGSTOP)
    self.addCleanup(os.kill, self.hub.pid, signal.SIGCONT)
    # The mirror looks at its state every four seconds.
    wait_until_none(lambda: time.time() - mirror_of(edge, b"config/").agreed_at_ms / 1000 < 6)

  def test_without_an_anchor_nothing_is_copied_and_both_sides_say_so(self):
    self.ctl(self.hub, "mirror", "remove", "--download=config/")
    self.hub.put(b"config/a")
    edge = self.start_edge()
    wait_for_problem(edge, b"config/", "slipctl mirror add")
    wait_until_none(lambda: "no anchor" not in self.ctl(self.hub, "mirror", "list").text)
    self.assertIn(b"first download", ask(edge, "/readyz").body)
    self.assertEqual(self.ctl(self.hub, "mirror", "add", *PREFIXES).text,
                     'added the download of "config/"\nkept the upload of "shop/"\n')
    wait_until_none(lambda: "1 in agreement" not in self.ctl(self.hub, "mirror", "list").text)
    wait_until_none(lambda: b'"agrees":true' not in ask(self.hub, "/page.json").body)
    edge.stop()
    self.hub.stop()
    self.ctl(self.hub.start(), "mirror", "remove", "--edge=edge")
    self.assertEqual(self.ctl(self.hub, "mirror", "list", "-o", "json").json["edges"], [])

  def test_two_owners_of_a_key_are_refused(self):
    for prefix in ("shop/1/", "sh", "config/"):
      done = self.ctl(self.hub, "mirror", "add", "--download=new/", f"--upload={prefix}", code=1)
      self.assertIn("a key has one owner", done.error)
    self.assertEqual(len(values(self.hub, b"mirror:")), 2)

  def test_a_hub_without_digests_is_called_too_old(self):
    self.hub.stop()
    old = grpc.server(concurrent.futures.ThreadPoolExecutor(1))
    old.add_insecure_port(self.hub_address)
    old.start()
    self.addCleanup(old.stop, None)
    wait_for_problem(self.start_edge(), b"shop/", "too old: upgrade it to 0.6.0 first")

  def test_an_edge_tells_that_its_hub_does_not_read_its_report(self):
    too_long = fake_node.refuse(grpc.StatusCode.INVALID_ARGUMENT, "too long", "MESSAGE_INVALID")
    for name, check_in, words in (("one", lambda _request, _context: b"", "to 0.6.0 first"),
                                  ("two", too_long, "too long")):
      hub = fake_node.FakeNode({fake_node.ADMIN + "CheckIn": check_in})
      self.addCleanup(hub.stop)
      for method in ("Watch", "Wait", "Get", "MultiGet", "Digests", "List"):
        hub.add(fake_node.KV + method, hub.silence)
      edge = self.start(name, f"--hub={hub.endpoint}", "--download=config/")
      wait_for_problem(edge, b"config/", words)

  def test_digests_and_times_of_expiry_keep_their_limits(self):
    def digests(*splits):
      return self.hub.kv.Digests(kv.DigestsRequest(ranges=[{"splits": splits}])).digests

    def put(level=kv.LEVEL_ONE, **fields):
      self.hub.kv.Transact(kv.TransactRequest(
          level=level, operations=[{"kind": kv.OPERATION_KIND_PUT, "key": b"k", **fields}]))

    splits = [b"%03d" % number for number in range(256)]
    self.assertEqual(len(digests(*splits[1:])), 256)
    for wrong in (splits, [b"b", b"a"]):
      self.assertEqual(cluster.outcome_of(digests, *wrong), "MESSAGE_INVALID")
    put(expires_at_ms=2**46 - 1)
    self.assertEqual(self.hub.get(b"k").expires_at_ms, 2**46 - 1)
    for wrong in ({"expires_at_ms": 2**46}, {"expires_at_ms": 1, "ttl": {"seconds": 1}},
                  {"expires_at_ms": 1, "level": kv.LEVEL_SERIAL}):
      self.assertEqual(cluster.outcome_of(put, **wrong), "MESSAGE_INVALID")


class GuardTest(HubAndEdgeTestCase):
  """Begins with an edge that has mirrored two keys each way."""

  CONFIG = {b"config/a": b"1", b"config/b": b"2"}
  SHOP = {b"shop/a": noise(300), b"shop/b": b"4"}

  def setUp(self):
    super().setUp()
    self.ctl(self.hub, "snapshot", "save", self.path("backup"))
    put_all(self.hub, self.CONFIG)
    self.edge = self.start_edge()
    put_all(self.edge, self.SHOP)
    self.assert_mirrored(self.edge, self.hub)

  def snapshot(self) -> str:
    return self.ctl(self.hub, "snapshot", "list", self.path("backup"), "-o", "raw").text.strip()

  def wipe_edge(self):
    """Its new disk takes writes before it has reached the hub."""
    self.edge.kill()
    shutil.rmtree(self.edge.directory)
    self.hub.stop()
    put_all(self.edge.start(), {b"shop/b": b"new", b"shop/c": b"5"})
    self.hub.start()
    wait_for_problem(self.edge, b"shop/", "this disk is new")
    self.assertIn("mirror resume", self.ctl(self.edge, "wait", "--mirrored", code=1).error)
    self.assertEqual(values(self.hub, b"shop/"), self.SHOP)

  def test_an_empty_disk_that_reaches_the_hub_fetches_its_upload_before_it_serves_it(self):
    self.edge.kill()
    shutil.rmtree(self.edge.directory)
    self.edge.start()
    wait_until_none(lambda: cluster.outcome_of(self.edge.get, b"shop/b") == "MIRROR_INCOMPLETE")
    self.assertEqual(self.edge.get(b"shop/b").value, b"4")
    wait_for_problem(self.edge, b"shop/", "this disk is new")
    self.assertEqual(values(self.edge, b"shop/"), self.SHOP)

  def test_a_wiped_edge_gets_its_keys_back_and_loses_none_of_its_new_ones(self):
    self.wipe_edge()
    self.assertIn("mirror-replaced:shop/", self.ctl(self.edge, "mirror", "resume").text)
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(values(self.hub, b"shop/"), {**self.SHOP, b"shop/c": b"5"})
    self.assertEqual(list(values(self.edge, b"mirror-replaced:shop/b@").values()), [b"new"])

  def test_a_resume_that_cannot_fetch_a_key_leaves_the_upload_stopped(self):
    self.wipe_edge()
    self.hub.put(b"shop/large", noise(2 << 20))
    self.assertIn("shop/large", self.ctl(self.edge, "mirror", "resume", code=1).error)
    self.assertIn(b"shop/large", values(self.hub, b"shop/"))

  def test_a_resume_waits_while_the_hub_has_a_damaged_key(self):
    self.wipe_edge()
    harness.damage(self.hub, self.SHOP[b"shop/a"])
    cluster.wait_for_outcome("RECORD_DAMAGED", self.hub.get, b"shop/a")
    harness.slipctl("mirror", "resume", "--timeout=2s", endpoint=self.edge.endpoint)
    wait_for_problem(self.edge, b"shop/", "damaged key")
    self.hub.put(b"shop/a", b"healed")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(self.edge.get(b"shop/a").value, b"healed")

  def test_neither_an_export_nor_a_revert_moves_a_generation(self):
    self.assertNotIn("mirrored:", self.ctl(self.edge, "export").text)
    self.edge.stop()
    anchors = values(self.hub, b"mirror:")
    self.ctl(self.hub, "snapshot", "revert", self.snapshot(), "--yes",
             "--undo-file", self.path("undo"))
    self.assertEqual([values(self.hub, b"mirror:"), values(self.hub, b"config/")], [anchors, {}])

  def test_an_operator_can_keep_the_edge_instead(self):
    self.wipe_edge()
    self.ctl(self.edge, "mirror", "resume", "--keep-edge", code=2)
    self.ctl(self.edge, "mirror", "resume", "--keep-edge", "--yes")
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/b": b"new", b"shop/c": b"5"})

  def test_an_edge_whose_log_has_lost_records_deletes_nothing(self):
    self.edge.kill()
    harness.damage(self.edge, b"shop/a" + self.SHOP[b"shop/a"])
    self.start("edge", "--accept-data-loss").stop()
    wait_for_problem(self.edge.start(), b"shop/", "has lost data")
    self.ctl(self.edge, "mirror", "resume")
    self.assertEqual(values(self.edge, b"shop/"), self.SHOP)
    self.edge.kill()
    self.assert_mirrored(self.edge.start(), self.hub)

  def test_an_edge_whose_log_has_lost_a_download_calls_no_key_absent_until_it_has_compared(self):
    self.hub.put(b"config/lost", noise(400))
    wait_until_none(lambda: cluster.outcome_of(self.edge.get, b"config/lost") != "OK")
    self.hub.stop()
    self.edge.put(b"shop/later")  # Else the damage would look like a torn end.
    self.edge.kill()
    harness.damage(self.edge, noise(400))
    for _ in range(2):
      self.edge.start()
      self.assertEqual(cluster.outcome_of(self.edge.get, b"config/lost"), "MIRROR_INCOMPLETE")
      self.assertEqual(cluster.outcome_of(values, self.edge, b"config/"), "MIRROR_INCOMPLETE")
      self.assertEqual(cluster.outcome_of(self.edge.get, b"config/a"), "MIRROR_INCOMPLETE")
      self.assertEqual(self.ctl(self.edge, "get", "config/a", "--allow-behind").text, "1\n")
      self.assertIn("lost records to damage", self.ctl(self.edge, "count", "config/", code=4).error)
      wait_for_problem(self.edge, b"config/", "lost records to damage")
      wait_until_none(lambda: ask(self.edge, "/readyz").status != 200)
      self.edge.stop()
    self.hub.start()
    self.edge.start()
    wait_until_none(lambda: b"filling" in self.edge.get(b"mirrored:config/").value)
    wait_until_none(lambda: mirror_of(self.edge, b"config/").problem or None)
    self.hub.stop()
    self.edge.stop()
    self.assertEqual(values(self.edge.start(), b"config/"),
                     {**self.CONFIG, b"config/lost": noise(400)})

  def test_an_edge_whose_log_has_lost_a_write_does_not_serve_the_value_before_it(self):
    self.edge.put(b"shop/a", noise(400))
    self.assert_mirrored(self.edge, self.hub)
    self.hub.stop()
    self.edge.put(b"shop/later")  # Else the damage would look like a torn end.
    self.edge.kill()
    harness.damage(self.edge, noise(400))
    self.edge.start()
    self.assertEqual(cluster.outcome_of(self.edge.get, b"shop/a"), "MIRROR_INCOMPLETE")
    self.edge.put(b"shop/a", b"new")
    self.assertEqual(self.edge.get(b"shop/a").value, b"new")

  def loss_of_edge(self) -> list:
    return re.findall(r"`slipctl\s+accept-loss\s+(\w+)`", self.ctl(self.edge, "status").text)

  def lose_and_compare(self):
    self.edge.kill()
    harness.damage(self.edge, b"shop/a" + self.SHOP[b"shop/a"])
    wait_for_problem(self.edge.start(), b"shop/", "has lost data")
    self.assertTrue(self.loss_of_edge())
    wait_until_none(lambda: "mirror_stopped" not in self.edge.log())
    before = len(self.edge.log())
    self.ctl(self.edge, "mirror", "resume")
    # The daemon judges the loss just before it tells of its mirrors.
    wait_until_none(lambda: not re.search("upload.*has caught up", self.edge.log()[before:]))

  def test_the_hub_ends_the_loss_of_an_edge_that_mirrors_all_its_keys(self):
    self.lose_and_compare()
    wait_until_none(self.loss_of_edge)

  def test_only_an_operator_ends_the_loss_of_an_edge_with_local_keys(self):
    self.edge.put(b"local")
    self.lose_and_compare()
    (loss,) = self.loss_of_edge()
    self.ctl(self.edge, "accept-loss", loss)
    self.assertFalse(self.loss_of_edge())

  def test_an_empty_or_other_hub_empties_no_edge(self):
    self.hub.stop()
    other = self.start_hub("other")
    wait_for_problem(self.edge, b"config/", "no anchor")
    other.put(b"shop/theirs")
    self.ctl(other, "mirror", "add", *PREFIXES)
    wait_for_problem(self.edge, b"config/", "did not come from this hub")
    wait_for_problem(self.edge, b"shop/", "knows another hub")
    self.assertEqual(values(self.edge, b"config/"), self.CONFIG)
    self.assertEqual(values(other, b"shop/"), {b"shop/theirs": b""})
    other.stop()
    self.hub.start()
    wait_until_none(lambda: [mirror for mirror in self.edge.report().mirrors if mirror.problem])

  def test_a_restored_hub_gets_the_uploads_again_and_empties_an_edge_only_when_told(self):
    self.hub.stop()
    self.ctl(self.hub, "snapshot", "restore", self.snapshot(), "--data-dir", self.path("restored"))
    restored = self.start_hub("restored")
    wait_for_problem(self.edge, b"config/", "was restored")
    wait_until_none(lambda: values(restored, b"shop/") != self.SHOP)
    self.assertEqual(values(self.edge, b"config/"), self.CONFIG)
    self.ctl(self.edge, "mirror", "resume", "config/", "--yes")
    self.assertEqual(values(self.edge, b"config/"), {})
    wait_until_none(lambda: "no longer has: 2" not in self.edge.log())

  def test_a_download_gets_a_key_back_that_had_expired_by_a_wrong_clock_of_the_hub(self):
    self.hub.put(b"config/offer", ttl={"seconds": 600})
    self.assert_mirrored(self.edge, self.hub)
    self.hub.stop()
    clock = pathlib.Path(self.path("clock"))
    clock.write_bytes(struct.pack("q", 1200))
    self.start("hub", listen=self.hub_address,
               variables={"LD_PRELOAD": CLOCK_OFFSET, "CLOCK_OFFSET_FILE": str(clock)})
    cluster.wait_for_outcome("KEY_NOT_FOUND", self.edge.get, b"config/offer")
    with clock.open("r+b") as file:
      file.write(struct.pack("q", 0))
    cluster.wait_for_outcome("OK", self.edge.get, b"config/offer")

  def test_a_clock_that_is_ahead_deletes_nothing_at_the_hub(self):
    self.edge.put(b"shop/lease", ttl={"seconds": 600})
    self.assert_mirrored(self.edge, self.hub)
    self.edge.stop()
    pathlib.Path(self.path("clock")).write_bytes(struct.pack("q", 1200))
    edge = self.start_edge(variables={"LD_PRELOAD": CLOCK_OFFSET,
                                      "CLOCK_OFFSET_FILE": self.path("clock")})
    wait_for_problem(edge, b"shop/", "s apart")
    self.assertIn(b"shop/lease", values(self.hub, b"shop/"))


class ClockTest(HubAndEdgeTestCase):

  def start_edge_with_keys(self, brief_seconds: int):
    """Returns it with keys that last, and brief ones that show when it has acted on its clock."""
    lasting, brief = {}, {}
    for number in range(600):
      keys, seconds = (brief, brief_seconds) if number % 3 else (lasting, clocks.HOUR)
      key = b"config/%d" % number
      keys[key] = os.urandom(16 << 10)
      self.hub.put(key, keys[key], ttl={"seconds": seconds})
    edge = cluster.Node(self.path("edge"), name="edge",
                        flags=(f"--hub={self.hub_address}", *PREFIXES, *clocks.EAGER))
    self.addCleanup(edge.discard)
    clocks.set_clock(edge, 0)
    self.ctl(edge.start(), "wait", "--mirrored")
    # The brief ones may expire between a look at the edge and one at the hub.
    self.assertEqual(clocks.count_missing(edge, lasting), 0)
    return edge, lasting, brief

  def test_an_edge_forgets_nothing_that_has_expired_only_by_its_own_clock(self):
    # It goes by the hub's clock, with 60 s of skew.
    edge, lasting, brief = self.start_edge_with_keys(brief_seconds=50)
    clocks.set_clock(edge, 2 * clocks.HOUR)
    wait_for_problem(edge, b"shop/", "s apart")
    clocks.wait_until_dropped(edge, brief)
    self.hub.stop()
    clocks.set_clock_right(edge)
    self.assertEqual(clocks.count_missing(edge, lasting), 0)

  def test_an_edge_that_starts_with_a_wrong_clock_and_no_hub_forgets_nothing(self):
    # It goes by its last agreement, and by the time that it has run.
    brief_seconds = 30
    edge, lasting, brief = self.start_edge_with_keys(brief_seconds)
    edge.stop()
    self.hub.stop()
    clocks.set_clock(edge, 2 * clocks.HOUR)
    edge.start()
    clocks.wait_until_dropped(edge, brief, due_in_seconds=brief_seconds)
    clocks.set_clock_right(edge)
    self.assertEqual(clocks.count_missing(edge, lasting), 0)


if __name__ == "__main__":
  harness.main()
