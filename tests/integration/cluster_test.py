#!/usr/bin/python3
"""Three daemons: they converge, whatever one of them missed."""

import hashlib
import http.client
import json
import signal
import socketserver
import struct
import threading

from tests import harness
from tests.harness import slipctl, wait_until


def import_lines(node: harness.Daemon, lines: dict):
  text = "".join(f"{key}\t{value}\n" for key, value in lines.items())
  result = slipctl("import", "--timeout", "20s", endpoint=node.endpoint, stdin=text.encode())
  assert result.code == 0, result


def listing(node: harness.Daemon) -> list:
  """Returns all that a client can see of a node's keys, versions included."""
  return slipctl("scan", "-o", "json", endpoint=node.endpoint).text.splitlines()


def moved_by_repair(nodes: list) -> int:
  """Returns how many records the repair sessions of some nodes have moved."""
  repairs = [node.status()["repair"] for node in nodes]
  return sum(one["received_record_count"] + one["sent_record_count"] for one in repairs)


class HangingUpServer(socketserver.ThreadingTCPServer):
  daemon_threads = True


class HangUpOnCall(socketserver.StreamRequestHandler):
  """Takes a connection of HTTP/2, and closes it at the first call, as a member's death does."""

  PREFACE_BYTES, FRAME_HEADER_BYTES = 24, 9
  HEADERS, SETTINGS = 1, 4

  def handle(self):
    self.wfile.write(struct.pack(">3xB5x", self.SETTINGS))
    self.rfile.read(self.PREFACE_BYTES)
    while (header := self.rfile.read(self.FRAME_HEADER_BYTES)) and header[3] != self.HEADERS:
      self.rfile.read(int.from_bytes(header[:3], "big"))


class ClusterTest(harness.TestCase):

  def test_agrees_on_writes_to_any_member(self):
    nodes = self.await_votes(self.cluster())
    for i, node in enumerate(nodes):
      import_lines(node, {f"k{i}/{j}": f"v{j}" for j in range(300)})
    root = self.assert_converged(nodes)
    self.assertNotEqual(root, "0" * 64)
    result = slipctl("root", endpoint=nodes[1].endpoint)
    self.assertEqual(result.code, 0)
    self.assertEqual(result.text.splitlines()[0],
                     f"all 3 members agree on root {root[:8]}… (900 keys)")
    self.assertEqual(len({tuple(listing(node)) for node in nodes}), 1)
    roots = slipctl("root", "-o", "json", endpoint=nodes[0].endpoint).json
    self.assertEqual(
        roots, {"converged": True, "nodes": [
            {"name": node.name, "endpoint": node.endpoint, "root": root, "keys": 900,
             "reachable": True} for node in nodes]})

  def test_tells_in_the_log_who_comes_and_goes(self):
    nodes = self.cluster()
    wait_until(lambda: nodes[0].log().count("event=member_up") >= 2, 10, "the others answer")
    # A member that was slow to start has been missed already.
    past = len(nodes[0].log())

    def log() -> str:
      return nodes[0].log()[past:]
    nodes[2].kill()
    wait_until(lambda: "event=member_down" in log(), 10, "a killed member is missed")
    line, = [line for line in log().splitlines() if "event=member_down" in line]
    self.assertIn(f"n3 ({nodes[2].endpoint}) does not answer", line)
    nodes[2].start()
    wait_until(lambda: "answers again" in log(), 10, "its return is told")

  def test_pushes_new_writes(self):
    nodes = self.cluster()
    self.assert_converged(nodes)
    for node in nodes[1:]:
      def write_is_pushed():
        # A push is best effort: one to a member not yet met is left to repair.
        slipctl("put", "a", node.name, endpoint=nodes[0].endpoint)
        return node.status()["push"]["received_record_count"] > 0
      wait_until(write_is_pushed, 10, f"a write is pushed to {node.name}")
    wait_until(lambda: nodes[0].status()["push"]["pushed_record_count"] >= 2, 10,
               "two pushes are answered")
    self.assert_converged(nodes)
    for node in nodes:
      self.assertEqual(slipctl("get", "a", endpoint=node.endpoint).out, b"n3\n")

  def test_repairs_a_member_that_was_killed(self):
    nodes = self.cluster()
    import_lines(nodes[0], {f"k{i}": f"old{i}" for i in range(2000)})
    self.assert_converged(nodes)

    nodes[2].kill()
    result = slipctl("root", endpoint=nodes[0].endpoint)
    self.assertEqual(result.code, 5)
    self.assertIn("n3 does not answer", result.text)
    import_lines(nodes[0], {f"new{i}": "new" for i in range(50)})
    import_lines(nodes[1], {f"k{i}": f"newer{i}" for i in range(50)})
    keys = "".join(f"k{i}\n" for i in range(100, 150))
    slipctl("import", "--delete", endpoint=nodes[1].endpoint, stdin=keys.encode())

    before = moved_by_repair(nodes[:2])
    nodes[2].start()
    self.assert_converged(nodes)
    self.assertEqual(slipctl("get", "new7", endpoint=nodes[2].endpoint).out, b"new\n")
    self.assertEqual(slipctl("get", "k7", endpoint=nodes[2].endpoint).out, b"newer7\n")
    self.assertEqual(slipctl("get", "k107", endpoint=nodes[2].endpoint).code, 3)
    self.assertEqual(listing(nodes[2]), listing(nodes[0]))

    # Only what differed has moved: at most once in each direction between n3 and either other.
    wait_until(lambda: moved_by_repair(nodes) - before >= 150, 10, "the repairs have ended")
    self.assertLessEqual(moved_by_repair(nodes) - before, 4 * 150)

  def test_fills_a_member_that_lost_everything(self):
    nodes = self.cluster()
    import_lines(nodes[0], {f"k{i}": f"v{i}" for i in range(3000)})
    root = self.assert_converged(nodes)
    nodes[1].kill()
    nodes[1].directory += "-replaced"
    nodes[1].start()
    self.assertEqual(self.assert_converged(nodes), root)
    self.assertEqual(nodes[1].status()["key_count"], 3000)

  def test_keeps_deleted_keys_deleted(self):
    nodes = self.cluster()
    import_lines(nodes[0], {f"k{i}": "v" for i in range(100)})
    self.assert_converged(nodes)
    # Each member in turn misses a delete, and comes back with the key.
    for i, node in enumerate(nodes):
      node.kill()
      other = nodes[(i + 1) % 3]
      self.assertEqual(slipctl("delete", f"k{i}", endpoint=other.endpoint).code, 0)
      node.start()
      self.assert_converged(nodes)
    # And once more over a restart of all.
    for node in nodes:
      self.assertEqual(node.stop(), 0)
    for node in nodes:
      node.start()
    self.assert_converged(nodes)
    for node in nodes:
      for i in range(3):
        self.assertEqual(slipctl("get", f"k{i}", endpoint=node.endpoint).code, 3)
      self.assertEqual(node.status()["key_count"], 97)

  def test_lets_the_later_write_win_everywhere(self):
    nodes = self.cluster()
    versions = [slipctl("put", "a", node.name, "-o", "json", endpoint=node.endpoint).json["version"]
                for node in nodes]
    self.assert_converged(nodes)
    winner = versions.index(max(versions))
    for node in nodes:
      result = slipctl("get", "a", "-o", "json", endpoint=node.endpoint).json
      self.assertEqual((result["value"], result["version"]),
                       (nodes[winner].name, versions[winner]))

  def test_has_the_same_root_after_a_clean_restart(self):
    nodes = self.cluster()
    import_lines(nodes[0], {f"k{i}": "v" for i in range(500)})
    root = self.assert_converged(nodes)
    for node in nodes:
      self.assertEqual(node.stop(), 0)
    for node in nodes:
      node.start()
      self.assertEqual(node.root(), root)

  def test_proves_on_one_member_what_was_written_on_another(self):
    nodes = self.cluster()
    import_lines(nodes[0], {f"k{i}": f"v{i}" for i in range(200)})
    root = self.assert_converged(nodes)
    proof = slipctl("prove", "k7", endpoint=nodes[2].endpoint).out
    result = slipctl("verify", "-", "--root", root, "-o", "json", stdin=proof)
    self.assertEqual((result.code, result.json["presence"]), (0, "present"))
    self.assertEqual(result.json["value_digest"], hashlib.sha256(b"v7").hexdigest()[:40])

  def test_agrees_while_somebody_writes_now_and_then(self):
    nodes = self.await_votes(self.cluster())
    stopping = threading.Event()

    def write():
      while not stopping.is_set():
        slipctl("put", "a", "1", endpoint=nodes[0].endpoint)
    writer = threading.Thread(target=write)
    writer.start()
    try:
      for node in nodes * 5:
        result = slipctl("root", endpoint=node.endpoint)
        self.assertEqual(result.code, 0, result)
    finally:
      stopping.set()
      writer.join()

  def test_says_what_is_to_be_done(self):
    nodes = self.await_votes(self.cluster())
    root = self.assert_converged(nodes)
    lines = slipctl("status", endpoint=nodes[0].endpoint).text.splitlines()
    self.assertEqual(lines[:3], [f"all 3 members are up and agree on root {root[:8]}… (0 keys)",
                                 "nothing to do", ""])
    self.assertLessEqual(max(len(line) for line in lines if not line.startswith("data ")), 80)
    nodes[2].kill()
    text = slipctl("status", endpoint=nodes[0].endpoint).text
    self.assertRegex(text, r"^2 of 3 members are up and agree on root .*\nto do:\n"
                     rf"- n3 \({nodes[2].endpoint}\) has not answered for .*: connection")

  def test_says_that_a_member_went_in_the_middle_of_a_call(self):
    with HangingUpServer(("127.0.0.1", 0), HangUpOnCall) as member:
      threading.Thread(target=member.serve_forever).start()
      try:
        node = self.daemon(peers=f"127.0.0.1:{member.server_address[1]}").start()
        wait_until(lambda: ": connection lost." in slipctl("status", endpoint=node.endpoint).text,
                   10, "the status names the loss")
      finally:
        member.shutdown()

  def test_lists_its_members(self):
    nodes = self.await_votes(self.cluster())
    self.assert_converged(nodes)
    members = slipctl("members", "-o", "json", endpoint=nodes[1].endpoint).json["members"]
    self.assertEqual([member["name"] for member in members], ["n2", "n1", "n3"])
    self.assertEqual([member["self"] for member in members], [True, False, False])
    self.assertTrue(all(member["reachable"] for member in members))
    self.assertEqual(len({member["node_id"] for member in members}), 3)
    nodes[0].kill()

    def shows_n1_down():
      return "D   n1" in slipctl("members", endpoint=nodes[1].endpoint).text
    wait_until(shows_n1_down, 10, "n1 is shown as down")


class ChangingPeersTest(harness.TestCase):

  def write_peers(self, node: harness.Daemon, peers: list):
    with open(self.path(f"{node.name}.toml"), "w", encoding="utf-8") as file:
      file.write(f"peers = {json.dumps([peer.endpoint for peer in peers])}\n")

  def start(self, name: str, peers: list) -> harness.Daemon:
    node = self.daemon(name, flags=(f"--config={self.path(name)}.toml", "--gossip-interval=100ms",
                                    "--admin-listen=127.0.0.1:0", "--connection-age-max=1s"))
    self.write_peers(node, peers)
    return node.start()

  def tell(self, nodes: list, peers: list):
    """Changes the line in each node's file, and waits until SIGHUP has taken it up."""
    for node in nodes:
      self.write_peers(node, peers)
      count = node.log().count("event=config_read")
      node.signal(signal.SIGHUP)
      wait_until(lambda: node.log().count("event=config_read") > count, 10, "the file is read")

  def await_event(self, node: harness.Daemon, event: str, member: harness.Daemon):
    def is_told():
      return any(f"event={event} " in line and line.endswith(f"member={member.endpoint}")
                 for line in node.log().splitlines())
    wait_until(is_told, 20, f"{node.name} tells {event} of {member.name}")

  def reports(self, node: harness.Daemon) -> list:
    """Returns all that names a node's members."""
    admin = http.client.HTTPConnection(node.admin(), timeout=20)
    self.addCleanup(admin.close)
    admin.request("GET", "/metrics")
    return [admin.getresponse().read().decode(),
            *(slipctl(word, endpoint=node.endpoint).text for word in ("members", "root", "status"))]

  def test_adds_a_fourth_node_and_removes_one(self):
    three = [self.start(name, []) for name in ("n1", "n2", "n3")]
    import_lines(three[0], {f"k{i}": "v" for i in range(300)})
    self.tell(three, three)
    root = self.assert_converged(three)

    new = self.start("n4", three)
    four = [*three, new]
    self.tell(three, four)
    self.assertEqual(self.assert_converged(four), root)
    for node in three:
      self.await_event(node, "member_added", new)
      self.await_event(node, "member_up", new)
      self.assertIn("all 4 members agree", slipctl("root", endpoint=node.endpoint).text)

    gone, *rest = four
    self.assertEqual(gone.stop(), 0)
    for report in self.reports(new):
      self.assertIn(gone.endpoint, report)
    self.tell(rest, rest)
    import_lines(new, {"later": "v"})
    self.assertNotEqual(self.assert_converged(rest), root)
    for node in rest:
      self.await_event(node, "member_removed", gone)
      self.assertNotIn("event=restart_needed", node.log())
      for report in self.reports(node):
        self.assertNotIn(gone.endpoint, report)

  def test_an_emptied_list_changes_nothing_and_the_rest_of_the_file_is_taken_up(self):
    nodes = [self.start(name, []) for name in ("n1", "n2")]
    self.tell(nodes, nodes)
    node, other = self.await_votes(nodes)
    with open(self.path("n1.toml"), "w", encoding="utf-8") as file:
      file.write('scrub-rate = "1MiB"\n')
    node.signal(signal.SIGHUP)
    wait_until(lambda: "again: scrub-rate is 1MiB" in node.log(), 10, "the file is read")
    self.assertRegex(node.log(), "event=config_refused .*changes nothing.*slipctl member remove")
    self.assertNotIn("peers is empty", node.log())
    other.kill()
    self.assertNotEqual(slipctl("put", "k", "v", "--level=quorum", endpoint=node.endpoint).code, 0)

  def test_names_a_newcomer_until_it_is_added(self):
    old = self.start("n1", [])
    new = self.start("n2", [old])
    self.await_event(old, "newcomer", new)
    notice = f"n2 ({new.endpoint}) calls this node but is not among its peers"
    for word in ("members", "status"):
      self.assertIn(notice, slipctl(word, endpoint=old.endpoint).text)
    self.assertEqual(slipctl("members", "-o", "json", endpoint=old.endpoint).json["newcomers"],
                     [{"name": "n2", "endpoint": new.endpoint, "node_id": new.status()["node_id"]}])
    self.assertEqual(old.status()["newcomer_count"], 1)
    self.tell([old], [new])
    self.assertNotIn("newcomers", slipctl("members", "-o", "json", endpoint=old.endpoint).json)
    self.assertEqual(old.log().count(notice), 1)
    # Its connection has grown old several times meanwhile.
    self.assertNotIn("event=member_down", new.log())


if __name__ == "__main__":
  harness.main()
