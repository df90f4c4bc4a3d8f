#!/usr/bin/python3
"""What an operator sees and does at the hub, without a visit to the edge."""

import base64
import contextlib
import os
import pathlib
import re
import shutil
import signal
import socket
import socketserver
import threading
import time

from tests import harness
from tests.harness import cluster, wait_until_none
from tests.harness.edges import content, kv, mirror_of, put_all, values, wait_for_problem
from tests.mirrors.pair import HubAndEdgeTestCase, ask, noise
from tests.mirrors.writer import Writer

HEARTBEAT = "--hub-heartbeat=1s"


class HubTestCase(HubAndEdgeTestCase):

  def states(self) -> list:
    listed = self.ctl(self.hub, "mirror", "list", "-o", "json").json["edges"]
    return sorted(edge["state"] for edge in listed)

  def wait_for_states(self, *states: str):
    wait_until_none(lambda: None if (found := self.states()) == sorted(states) else [found])


class OrderTest(HubTestCase):
  """Begins with an edge that has uploaded more since a copy of its disk was made."""

  def setUp(self):
    super().setUp()
    self.edge = self.start_edge(HEARTBEAT)
    put_all(self.edge, {b"shop/total": b"1", b"shop/day": b"1"})
    self.assert_mirrored(self.edge, self.hub)
    # Until the disk notes that the hub has had these writes, a resume takes them for unsent.
    last = self.edge.get(b"shop/day").version.hlc
    wait_until_none(lambda: int(self.edge.get(b"mirrored:shop/").value.split()[-3]) < last)
    self.edge.stop()
    shutil.copytree(self.edge.directory, self.path("copy"))
    put_all(self.edge.start(), {b"shop/total": b"2", b"shop/day": b"2", b"shop/later": b"2"})
    self.assert_mirrored(self.edge, self.hub)

  def test_an_old_disk_is_told_of_and_resumed_with_the_side_that_is_named(self):
    self.restore_edge_and_put(b"shop/total", b"3")
    self.wait_for_states("stopped")
    self.assertRegex(self.ctl(self.hub, "status").text, r"mirror\s+resume\s+--edge\s+edge")
    wait_until_none(
        lambda: b'slipstream_edges{state="stopped"} 1\n' not in ask(self.hub, "/metrics").body)
    self.assertRegex(self.ctl(self.hub, "mirror", "resume", "--all", code=2).error,
                     "(?s)other values than the hub for .* key.*--prefer")
    self.assertEqual(self.hub.get(b"shop/total").value, b"2")
    self.ctl(self.hub, "mirror", "resume", "--edge=edge", "--prefer=edge")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(values(self.hub, b"shop/"),
                     {b"shop/total": b"3", b"shop/day": b"2", b"shop/later": b"2"})
    self.assertEqual(list(values(self.edge, b"mirror-replaced:shop/total@").values()), [b"2"])
    self.wait_for_states("agrees")

  def restore_edge(self):
    self.edge.stop()
    shutil.rmtree(self.edge.directory)
    shutil.move(self.path("copy"), self.edge.directory)
    self.edge.start()

  def restore_edge_and_put(self, key: bytes, value: bytes):
    """The put comes before the edge has heard of the hub."""
    self.hub.stop()
    self.restore_edge()
    self.edge.put(key, value)
    self.hub.start()

  def test_a_stopped_edge_counts_on_from_the_hub_without_a_conflict(self):
    self.restore_edge()
    self.wait_for_states("stopped")
    self.assertEqual(self.edge.get(b"shop/total").value, b"2")
    self.edge.put(b"shop/total", b"3")
    self.ctl(self.hub, "mirror", "resume", "--all")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(self.hub.get(b"shop/total").value, b"3")

  def test_keeping_the_edge_brings_back_the_values_that_its_stop_has_replaced(self):
    self.restore_edge()
    self.wait_for_states("stopped")
    self.edge.stop()
    wait_for_problem(self.edge.start(), b"shop/", "old copy")
    self.ctl(self.edge, "mirror", "resume", "--keep-edge", "--yes")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/total": b"1", b"shop/day": b"1"})
    self.assertEqual(list(values(self.hub, b"mirror:shop/,replaced:").values()), [b"2", b"2"])

  def test_a_fetched_sale_that_the_till_puts_over_stays_readable_at_the_hub(self):
    self.restore_edge()
    self.wait_for_states("stopped")
    self.edge.put(b"shop/later", b"another sale")
    self.ctl(self.hub, "mirror", "resume", "--all")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(self.hub.get(b"shop/later").value, b"another sale")
    self.assertEqual(list(values(self.hub, b"mirror:shop/,replaced:").values()), [b"2"])

  def test_so_does_one_that_a_new_disk_fetches_after_it_has_counted_offline(self):
    self.hub.stop()
    self.edge.stop()
    shutil.rmtree(self.edge.directory)
    self.edge.start().put(b"counter", b"1")
    self.hub.start()
    wait_for_problem(self.edge, b"shop/", "this disk is new")
    self.edge.put(b"shop/later", b"another sale")
    self.ctl(self.edge, "mirror", "resume")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(list(values(self.hub, b"mirror:shop/,replaced:").values()), [b"2"])

  def test_so_do_those_that_a_new_disk_with_its_link_up_puts_over_or_voids(self):
    self.edge.stop()
    shutil.rmtree(self.edge.directory)
    wait_for_problem(self.edge.start(), b"shop/", "this disk is new")
    self.edge.put(b"shop/later", b"another sale")
    self.edge.delete(b"shop/day")
    self.ctl(self.edge, "mirror", "resume")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(list(values(self.hub, b"mirror:shop/,replaced:").values()), [b"2", b"2"])

  def test_the_loser_of_a_conflict_is_named_and_stays_at_the_hub_until_it_is_deleted(self):
    self.restore_edge_and_put(b"shop/total", b"3")
    self.wait_for_states("stopped")
    self.assertIn('"shop/total"', self.ctl(self.hub, "mirror", "resume", "--all", code=2).error)
    self.ctl(self.hub, "mirror", "resume", "--all", "--prefer=hub")
    self.assertEqual(self.edge.get(b"shop/total").value, b"2")
    aside = values(self.hub, b"mirror:shop/,replaced:shop/total@")
    self.assertEqual(list(aside.values()), [b"3"])
    self.assertRegex(self.ctl(self.hub, "status").text, r"set\s+aside\s+1\s+value")
    self.hub.delete(*aside)
    self.assertNotIn("aside", self.ctl(self.hub, "status").text)

  def test_what_was_deleted_since_the_copy_goes_with_consent_and_does_not_return(self):
    self.edge.delete(b"shop/day")
    self.assert_mirrored(self.edge, self.hub)
    self.restore_edge()
    self.wait_for_states("stopped")
    self.assertRegex(self.ctl(self.hub, "mirror", "resume", "--all", code=2).error,
                     "(?s)1 key.*--yes")
    self.assertEqual(self.edge.get(b"shop/day").value, b"1")
    self.ctl(self.hub, "mirror", "resume", "--all", "--yes")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/total": b"2", b"shop/later": b"2"})

  def test_the_longest_key_can_lose_a_conflict(self):
    key = b"shop/".ljust(4096, b"k")
    self.edge.put(key, b"first")
    self.assert_mirrored(self.edge, self.hub)
    self.restore_edge_and_put(key, b"second")
    self.wait_for_states("stopped")
    self.ctl(self.hub, "mirror", "resume", "--all", "--prefer=edge")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(self.hub.get(key).value, b"second")
    self.assertEqual(list(values(self.hub, b"mirror:shop/,replaced:").values()), [b"first"])

  def test_a_resume_that_fails_again_says_so_again(self):
    self.hub.put(b"shop/large", noise(2 << 20))
    self.restore_edge()
    self.wait_for_states("stopped")
    for _ in range(2):
      self.assertIn("shop/large", self.ctl(self.hub, "mirror", "resume", "--all", code=1).error)

  def test_a_revert_knows_an_upload_whose_anchor_was_deleted(self):
    saved = self.ctl(self.hub, "snapshot", "fetch", self.path("backup"), "-o", "json").json["path"]
    self.edge.delete(b"shop/day")
    self.assert_mirrored(self.edge, self.hub)
    self.edge.stop()
    self.ctl(self.hub, "delete", "--from=a", "--to=z", "--yes")
    done = self.ctl(self.hub, "snapshot", "revert", saved, "--yes", "-o", "json",
                    f"--undo-file={self.path('undo')}")
    self.assertEqual((done.json["uploaded"], values(self.hub, b"shop/")), (3, {}))

  def test_a_revert_leaves_an_upload_alone_unless_it_names_it(self):
    saved = self.ctl(self.hub, "snapshot", "fetch", self.path("backup"), "-o", "json").json["path"]
    self.edge.delete(b"shop/day")
    self.edge.put(b"shop/new", b"3")
    self.assert_mirrored(self.edge, self.hub)
    self.edge.stop()
    self.hub.put(b"other")
    uploaded = values(self.hub, b"shop/")
    revert = ("snapshot", "revert", saved, "--yes", "-o", "json")
    done = self.ctl(self.hub, *revert, f"--undo-file={self.path('undo')}")
    self.assertEqual((done.json["uploaded"], done.json["delete"]), (2, 1))
    self.assertEqual(values(self.hub, b"shop/"), uploaded)
    self.ctl(self.hub, *revert, "--prefix=shop/", f"--undo-file={self.path('undo2')}")
    self.assertEqual(values(self.hub, b"shop/").keys(), {b"shop/total", b"shop/day", b"shop/later"})

  def test_a_clone_has_a_row_of_its_own_and_takes_over_only_with_consent(self):
    clone = cluster.Node(self.path("copy"), name="edge", flags=(
        f"--hub={self.hub_address}", "--upload=shop/", HEARTBEAT))
    self.addCleanup(clone.discard)
    clone.start()
    self.wait_for_states("agrees", "stopped")
    resume = ("mirror", "resume", "--edge=edge", "--prefer=hub")
    self.assertIn("Another machine", self.ctl(self.hub, *resume, code=2).error)
    self.ctl(self.hub, *resume, "--yes")
    self.edge.put(b"shop/total", b"of the first")
    wait_for_problem(self.edge, b"shop/", "clone")
    clone.put(b"shop/day", b"of the clone")
    self.assert_mirrored(clone, self.hub)
    self.assertEqual(values(self.hub, b"shop/"),
                     {b"shop/total": b"2", b"shop/day": b"of the clone", b"shop/later": b"2"})

  def test_a_new_disk_ends_its_fetch_while_the_old_one_uploads(self):
    for number in range(300):
      self.edge.put(b"shop/sale/%d" % number, bytes(64 << 10))
    self.assert_mirrored(self.edge, self.hub)
    writer = Writer([self.edge], b"shop/busy/")
    self.addCleanup(writer.end)
    writer.wait_for_progress()
    new = cluster.Node(self.path("new"), name="edge", flags=(
        f"--hub={self.hub_address}", "--upload=shop/", HEARTBEAT))
    self.addCleanup(new.discard)
    wait_for_problem(new.start(), b"shop/", "this disk is new")
    self.assertNotIn("somebody else", new.log())

  def test_an_anchor_that_is_removed_and_added_stops_nothing(self):
    self.ctl(self.hub, "mirror", "remove", "--upload=shop/")
    self.edge.put(b"shop/total", b"3")
    self.edge.delete(b"shop/day")
    wait_for_problem(self.edge, b"shop/", "no anchor")
    self.ctl(self.hub, "mirror", "add", "--upload=shop/")
    self.assert_mirrored(self.edge, self.hub)
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/total": b"3", b"shop/later": b"2"})


class RolloutTest(HubTestCase):

  def test_the_gate_holds_while_a_connected_edge_lacks_a_change(self):
    edges = [self.start_edge(), self.start("other", f"--hub={self.hub_address}",
                                           "--download=config/")]
    self.wait_for_states("agrees", "agrees")
    gate = ("wait", "--mirrored", "--prefix=config/", "-o", "json")
    os.kill(edges[1].pid, signal.SIGSTOP)
    try:
      self.hub.put(b"config/a", b"1")
      self.wait_for_states("agrees", "behind")
      held = harness.slipctl(*gate, "--timeout=1s", endpoint=self.hub.endpoint)
    finally:
      os.kill(edges[1].pid, signal.SIGCONT)
    self.assertEqual(held.code, 124)
    self.assertIn("(other)", held.error)
    self.hub.put(b"config/a", b"2")
    self.assertEqual(self.ctl(self.hub, *gate).json["confirmed"], ["edge", "other"])
    self.assertEqual([edge.get(b"config/a").value for edge in edges], [b"2", b"2"])

  def test_the_gate_of_a_hub_that_has_just_started_waits_for_its_edges(self):
    edge = self.start_edge()
    self.wait_for_states("agrees")
    self.hub.kill()
    self.hub.start().put(b"config/a", b"1")
    gate = self.ctl(self.hub, "wait", "--mirrored", "--prefix=config/", "-o", "json")
    self.assertEqual((gate.json["confirmed"], edge.get(b"config/a").value), (["edge"], b"1"))

  def test_the_gate_names_an_edge_that_has_stopped_and_a_prefix_that_nobody_mirrors(self):
    edge = self.start_edge("--hub-heartbeat=1h")
    self.wait_for_states("agrees")
    edge.stop()
    self.wait_for_states("away")
    self.assertEqual(
        self.ctl(self.hub, "wait", "--mirrored", "--prefix=config/a", "-o", "json").json,
        {"confirmed": [], "away": ["edge"], "unchecked": []})
    self.assertIn("not mirrored",
                  self.ctl(self.hub, "wait", "--mirrored", "--prefix=conifg/", code=1).error)

  def test_commands_say_what_a_mirror_makes_of_them(self):
    edge = self.start_edge()
    edge.put(b"shop/a")
    self.assert_mirrored(edge, self.hub)
    self.assertIn("is an edge", self.ctl(edge, "get", "shop/a", "--level=serial").error)
    self.assertEqual(self.ctl(edge, "get", "shop/a").error, "")
    pathlib.Path(self.path("keys.jsonl")).write_text('{"key":"config/a","value":"1"}\n')
    said = self.ctl(self.hub, "import", self.path("keys.jsonl")).error
    self.assertIn('"config/" is downloaded', said)
    self.assertNotIn("shop/", said)
    said = self.ctl(self.hub, "delete", "--prefix=sh", "--yes").error
    self.assertIn('"shop/" is uploaded', said)
    self.assertNotIn("config/", said)

  def test_an_edge_answers_nothing_from_a_download_that_it_has_never_had(self):
    self.hub.put(b"config/a")
    self.hub.stop()
    edge = self.start_edge()
    self.assertEqual(cluster.outcome_of(edge.get, b"config/a"), "MIRROR_INCOMPLETE")
    self.assertEqual(cluster.outcome_of(values, edge, b"con"), "MIRROR_INCOMPLETE")
    refusal, hint_count = re.subn(r"\n.*--allow-behind", "",
                                  self.ctl(edge, "get", "config/a", code=4).error)
    self.assertEqual(hint_count, 1)  # The other two commands have no such flag.
    for command in ("explain", "prove"):
      self.assertEqual(self.ctl(edge, command, "config/a", code=4).error, refusal)
    edge.put(b"shop/a")
    self.assert_mirrored(edge, self.hub.start())
    self.hub.stop()
    edge.kill()
    self.assertEqual(values(edge.start(), b"config/"), {b"config/a": b""})


class TermsTest(HubTestCase):

  def test_a_hub_that_keeps_the_history_loses_no_key_to_expiry_a_delete_or_a_resume(self):
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--keep")
    edge = self.start_edge(HEARTBEAT)
    edge.put(b"shop/deleted", b"1")
    edge.put(b"shop/week", b"2", ttl={"seconds": 7 * 24 * 3600})
    self.ctl(edge, "wait", "--mirrored")
    self.hub.stop()
    edge.delete(b"shop/deleted")
    edge.put(b"shop/expired", b"3", ttl={"nanos": 1_000_000})
    wait_until_none(lambda: b"shop/expired" in values(edge, b"shop/"))
    edge.kill()
    self.hub.start()
    self.ctl(edge.start(), "wait", "--mirrored")
    history = {b"shop/deleted": (b"1", 0), b"shop/week": (b"2", 0), b"shop/expired": (b"3", 0)}
    self.assertEqual(content(self.hub, b"shop/"), history)

    edge.kill()
    shutil.rmtree(edge.directory)
    edge.start().put(b"shop/new", b"4")
    self.wait_for_states("stopped")
    self.ctl(self.hub, "mirror", "resume", "--edge=edge", "--keep-edge")
    self.ctl(edge, "wait", "--mirrored")
    self.assertEqual(content(self.hub, b"shop/"), {**history, b"shop/new": (b"4", 0)})
    self.assertEqual(values(edge, b"shop/"), {b"shop/new": b"4"})

  def test_a_history_gets_back_what_it_has_lost_from_the_edge_or_by_a_revert(self):
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--keep")
    edge = self.start_edge(HEARTBEAT)
    history = {b"shop/stored": b"1", b"shop/deleted": b"2"}
    put_all(edge, history)
    self.ctl(edge, "wait", "--mirrored")
    saved = self.ctl(self.hub, "snapshot", "fetch", self.path("backup"), "-o", "json").json["path"]
    edge.delete(b"shop/deleted")
    edge.stop()
    self.ctl(self.hub, "delete", "--prefix=shop/", "--yes")
    self.ctl(edge.start(), "wait", "--mirrored")
    self.assertEqual(values(self.hub, b"shop/"), {b"shop/stored": b"1"})
    self.ctl(self.hub, "snapshot", "revert", saved, "--yes", f"--undo-file={self.path('undo')}")
    self.assertEqual(values(self.hub, b"shop/"), history)

  def test_a_history_does_not_agree_while_an_unsent_value_is_damaged(self):
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--keep")
    edge = self.start_edge(HEARTBEAT, "--value-cache=0")
    self.ctl(edge, "wait", "--mirrored")
    self.hub.stop()
    put_all(edge, {b"shop/sale": noise(300), b"shop/other": noise(20_000)})
    harness.damage(edge, noise(300))
    cluster.wait_for_outcome("RECORD_DAMAGED", edge.get, b"shop/sale")
    self.hub.start()
    wait_for_problem(edge, b"shop/", '"shop/sale": it is damaged here')
    gate = harness.slipctl("wait", "--mirrored", "--timeout=1s", endpoint=edge.endpoint)
    self.assertEqual(gate.code, 124)
    edge.put(b"shop/sale", b"again")
    self.ctl(edge, "wait", "--mirrored")
    self.assertEqual(self.hub.get(b"shop/sale").value, b"again")

  def test_a_conflict_in_a_history_counts_once(self):
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--keep")
    edge = self.start_edge(HEARTBEAT)
    edge.put(b"shop/1", b"first")
    self.ctl(edge, "wait", "--mirrored")
    edge.stop()
    shutil.rmtree(edge.directory)
    put_all(edge.start(), {b"shop/1": b"second", **{b"shop/n%d" % n: b"" for n in range(3000)}})
    self.wait_for_states("stopped")
    self.assertIn('for 1 key: "shop/1"\n',
                  self.ctl(self.hub, "mirror", "resume", "--all", code=2).error)

  def test_members_without_the_hub_keep_expired_values_until_those_are_uploaded(self):
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--keep")
    peers = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    flags = ("--upload=shop/", "--expired-grace=1s", "--segment-bytes=4280320")
    first, *others = members = [
        cluster.Node(self.path(f"e{index}"), name=f"e{index}", listen=peer, peers=",".join(peers),
                     flags=flags + (f"--hub={self.hub_address}",) * (index == 0))
        for index, peer in enumerate(peers)]
    for member in members:
      self.addCleanup(member.discard)
      member.start()
    cluster.wait_for_votes(members)
    self.ctl(first, "wait", "--mirrored")
    first.stop()
    sale, scrap = noise(1000), noise(100_000)
    for key, value in ((b"shop/sale", sale), (b"scrap", scrap)):
      others[0].put(key, value, ttl={"seconds": 1}, level=kv.LEVEL_QUORUM)

    def still_has_scrap() -> bool:
      """More scrap seals the segment, and compaction then passes over both keys."""
      others[0].put(b"more", noise(500_000), level=kv.LEVEL_QUORUM)
      with contextlib.suppress(FileNotFoundError):
        return any(scrap in path.read_bytes()
                   for member in others for path in pathlib.Path(member.directory).glob("*.log"))
      return True

    wait_until_none(still_has_scrap)
    first.start()
    wait_until_none(lambda: values(self.hub, b"shop/") != {b"shop/sale": sale})

  def test_status_tells_when_an_edge_keeps_undoing_what_the_hub_consumes(self):
    edge = self.start_edge(HEARTBEAT)
    edge.put(b"shop/order", b"1")
    self.assert_mirrored(edge, self.hub)
    self.assertNotIn("undone", self.ctl(self.hub, "status").text)

    def is_untold() -> bool:
      self.hub.delete(b"shop/order")
      wait_until_none(lambda: b"shop/order" not in values(self.hub, b"shop/"))
      return "undone" not in self.ctl(self.hub, "status").text

    wait_until_none(is_untold)

  def test_the_metric_of_the_longest_absence_stands_still_while_an_edge_is_away(self):
    began_at = int(time.time())
    edge = self.start_edge(HEARTBEAT)
    self.wait_for_states("agrees")
    edge.stop()
    ended_at = time.time()
    wait_until_none(
        lambda: b'slipstream_edges{state="away"} 1\n' not in ask(self.hub, "/metrics").body)
    seen_at = re.search(rb"^slipstream_edges_oldest_seen_timestamp_seconds (\S+)$",
                        ask(self.hub, "/metrics").body, re.MULTILINE)[1]
    self.assertTrue(began_at <= float(seen_at) <= ended_at, (began_at, seen_at, ended_at))

  def test_an_upload_stops_growing_at_its_limit_until_that_is_lifted(self):
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--bytes-max=1MiB")
    edge = self.start_edge(HEARTBEAT)
    put_all(edge, {b"shop/%d" % number: noise(100_000 + number) for number in range(30)})
    self.wait_for_states("held_up")
    self.assertIn("--bytes-max", mirror_of(edge, b"shop/").problem)
    self.assertLessEqual(sum(map(len, values(self.hub, b"shop/").values())), 1 << 20)
    self.ctl(self.hub, "mirror", "add", "--upload=shop/", "--bytes-max=0")
    self.assert_mirrored(edge, self.hub)


class Tunnel(socketserver.StreamRequestHandler):
  """An HTTP proxy for the loopback."""

  rbufsize = 0

  def handle(self):
    target = self.rfile.readline().split()[1].decode()
    while header := self.rfile.readline().strip():
      if header.lower().startswith(b"proxy-authorization:"):
        self.server.logins.add(base64.b64decode(header.split()[-1]))
    self.server.targets.add(target)
    with socket.create_connection(("127.0.0.1", int(target.split(":")[1]))) as hub:
      self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
      threading.Thread(target=self.carry, args=(hub, self.request), daemon=True).start()
      self.carry(self.request, hub)

  @staticmethod
  def carry(source: socket.socket, sink: socket.socket):
    try:
      while data := source.recv(65536):
        sink.sendall(data)
    except OSError as error:
      print(f"a tunnel has ended: {error}")


class LinkTest(HubTestCase):

  def test_an_edge_reaches_its_hub_through_a_proxy(self):
    proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel)
    proxy.daemon_threads, proxy.targets, proxy.logins = True, set(), set()
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    self.addCleanup(proxy.shutdown)
    self.hub.put(b"config/a", b"1")
    name = self.hub_address.replace("127.0.0.1", "localhost")
    edge = self.start("edge", f"--hub={name}", "--download=config/",
                      f"--hub-proxy=http://me:a@b/c#d?e%25f@127.0.0.1:{proxy.server_address[1]}",
                      variables={"no_proxy": "localhost"})
    self.assert_mirrored(edge, self.hub)
    self.assertEqual((proxy.targets, proxy.logins), ({name}, {b"me:a@b/c#d?e%f"}))


if __name__ == "__main__":
  harness.main()
