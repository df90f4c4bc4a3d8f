#!/usr/bin/python3
"""A watcher ends up with the state of the keys, whatever becomes of its node."""

import shutil

import grpc

from tests import harness
from tests.clients import scenario
from tests.harness import cluster
from tests.harness.nodes import SECONDS_MAX
from tests.harness.proxy import Proxy

COLLECTING = "--expired-grace=1s"


class EventsTestCase(scenario.DriverTestCase):

  def next_event(self, db):
    event = db.watch_next(name="w")
    return event["kind"], event["key"], event["value"]

  def events_until_current(self, db) -> list:
    return list(iter(lambda: self.next_event(db), ("current", "", "")))

  def await_event(self, db, *expected):
    """Events may come again after a move."""
    while self.next_event(db) != expected:
      pass

  def await_collection(self, node, token):
    request = cluster.kv.WatchRequest(range={}, token=token)
    cluster.wait_for_outcome("TOKEN_TOO_OLD",
                             lambda: next(node.kv.Watch(request, timeout=SECONDS_MAX)))
    # The node refuses the token first, and forgets the deletes once that is on its disk.
    request.may_start_over = True
    harness.wait_until_none(lambda: self.deleted_keys(node, request))

  def deleted_keys(self, node, request) -> list:
    keys = []
    call = node.kv.Watch(request, timeout=SECONDS_MAX)
    for response in call:
      keys += [event.key for event in response.events if event.deleted]
      if response.current:
        break
    call.cancel()
    return keys


class OneNodeTest(EventsTestCase):

  def test_the_present_state_comes_and_then_each_change(self):
    db = self.client(self.start_node())
    db.put_many(pairs=[["c/a", "1"], ["c/b", "2"], ["d", "3"]])
    db.watch(name="w", prefix="c/", present=True, progress=True, expiry=True)
    self.assertEqual(self.events_until_current(db), [("put", "c/a", "1"), ("put", "c/b", "2")])
    db.put(key="d", value="4")
    version = db.put(key="c/a", value="5")
    self.assertEqual(db.watch_next(name="w")["version"], version)
    db.delete(key="c/a")
    self.assertEqual(self.next_event(db), ("delete", "c/a", ""))
    db.put(key="c/b", value="6", ttl=1)
    self.await_event(db, "expire", "c/b", "")
    waiting = db.begin("watch_next", name="w")
    db.watch_close(name="w")
    self.assertIsNone(waiting.result(SECONDS_MAX))

  def test_a_token_does_not_pass_an_event_that_was_not_handed_out(self):
    db = self.client(self.start_node())
    db.put(key="before", value="")
    db.watch(name="w")
    db.transact(expect={}, write={"a": "", "b": ""})
    left = {"a", "b"} - {self.next_event(db)[1]}
    token = db.watch_token(name="w")
    db.watch_close(name="w")
    db.put(key="later", value="")
    db.watch(name="w", token=token, progress=True)
    keys = {key for _, key, _ in self.events_until_current(db)}
    self.assertLessEqual(left | {"later"}, keys)
    self.assertNotIn("before", keys)

  def test_a_call_that_is_silent_is_left_though_its_connection_is_well(self):
    node = self.start_node()
    proxy = Proxy(node.endpoint)
    self.addCleanup(proxy.close)
    db = self.client(proxy, node)
    db.watch(name="w", key="k")
    proxy.on_answer["Watch"] = proxy.stopped.wait
    node.put(b"k", b"v")
    self.assertEqual(self.next_event(db), ("put", "k", "v"))

  def test_a_token_that_is_too_old_starts_over(self):
    node = self.start_node(COLLECTING)
    db = self.client(node)
    db.put_many(pairs=[["gone", "1"], ["stays", "2"]])
    db.watch(name="w", present=True, progress=True)
    self.events_until_current(db)
    token = db.watch_token(name="w")

    # The node is away from the watcher while it deletes a key and forgets that.
    node.stop()
    endpoint, node.endpoint = node.endpoint, "127.0.0.1:0"
    node.start().delete(b"gone")
    self.await_collection(node, token)
    node.stop()
    node.endpoint = endpoint
    node.start()
    self.assertEqual(self.events_until_current(db), [("put", "stays", "2"), ("delete", "gone", "")])

    db.watch(name="w", token=token, progress=True)
    self.assertEqual(self.events_until_current(db), [("reset", "", ""), ("put", "stays", "2")])

  def test_a_watch_that_resumes_with_the_present_state_tells_of_deletes(self):
    db = self.client(self.start_node())
    db.put_many(pairs=[["gone", "1"], ["stays", "2"]])
    db.watch(name="w", present=True, progress=True)
    self.events_until_current(db)
    token = db.watch_token(name="w")
    db.delete(key="gone")
    db.watch(name="w", present=True, progress=True, token=token)
    self.assertEqual(self.next_event(db), ("put", "stays", "2"))
    self.assertEqual(db.watch_token(name="w"), token)
    self.assertEqual(self.events_until_current(db), [("delete", "gone", "")])

  def test_the_deletes_are_asked_for_again_if_their_token_becomes_too_old_meanwhile(self):
    front = Proxy(self.start_node().endpoint)
    self.addCleanup(front.close)
    db = self.client(front)
    db.put(key="gone", value="1")
    db.watch(name="first", present=True, progress=True)
    harness.wait_until(lambda: db.watch_next(name="first")["kind"] == "current")
    token = db.watch_token(name="first")
    db.delete(key="gone")
    # A node ends a call so if its floor rises while it reads what the token has missed.
    front.refusal_code = grpc.StatusCode.FAILED_PRECONDITION
    front.refusals["Watch", front.calls["Watch"] + 2] = "TOKEN_TOO_OLD"
    db.watch(name="w", present=True, progress=True, token=token)
    self.assertEqual(self.events_until_current(db), [("delete", "gone", "")])

  def test_a_present_state_that_is_lost_comes_anew_though_the_watch_has_an_older_token(self):
    node = self.start_node()
    db = self.client(node)
    db.put(key="color", value="blue")
    db.watch(name="w", present=True, progress=True)
    self.events_until_current(db)
    token = db.watch_token(name="w")
    db.watch_close(name="w")
    node.stop()
    copy = shutil.copytree(node.directory, self.path("copy"))
    node.start()
    db = self.client(node)
    db.put_many(pairs=[["color", "red"], ["new", "1"]])
    db.watch(name="w", present=True, token=token)
    self.assertEqual(self.next_event(db), ("put", "color", "red"))
    node.kill()
    shutil.rmtree(node.directory)
    shutil.move(copy, node.directory)
    node.start()
    self.assertEqual([self.next_event(db) for _ in range(3)],
                     [("put", "new", "1"), ("put", "color", "blue"), ("delete", "new", "")])

  def test_a_node_that_is_too_old_does_not_outweigh_one_that_is_away(self):
    node = self.start_node()
    old = Proxy(node.endpoint)
    self.addCleanup(old.close)
    old.refusals.update(Wait="SERVER_OLD", Watch="SERVER_OLD")
    db = self.client(node, old, timeout=2)
    db.put(key="before", value="")
    db.watch(name="w")
    node.stop()
    waiting = db.begin("watch_next", name="w")
    harness.wait_until(lambda: waiting.done() or old.calls.total() >= 2, SECONDS_MAX,
                       "the watch has asked the old node in two rounds")
    node.start().put(b"k", b"v")
    self.assertEqual(waiting.result(SECONDS_MAX)["key"], "k")

  def test_known_keys_that_are_gone_are_deleted_wherever_a_start_over_is_resumed(self):
    node = self.start_node(COLLECTING)
    db = self.client(node)
    db.put_many(pairs=[["a", "1"], ["b", "1"], ["stays", "1"]])
    db.watch(name="w")
    token = db.watch_token(name="w")
    db.watch_close(name="w")
    db.delete(key="b")
    self.await_collection(node, token)
    db.delete(key="a")  # The node tells of this one, in a response with an ordinary token.
    put, delete_a, delete_b = ("put", "stays", "1"), ("delete", "a", ""), ("delete", "b", "")
    db.watch(name="w", token=token, known=["a", "b", "stays"])
    self.assertEqual([self.next_event(db), self.next_event(db)], [put, delete_a])
    token = db.watch_token(name="w")
    for terms in ({"token": token}, {"token": token, "present": True}, {"present": True}):
      db.watch(name="w", known=["b", "stays"], progress=True, **terms)
      first, *deletes = self.events_until_current(db)
      # The live keys come first. A delete since the token may come again.
      self.assertEqual([first, *(event for event in deletes if event != delete_a)], [put, delete_b],
                       terms)


class ClusterTest(EventsTestCase):

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()
    self.db = self.client(*self.nodes, timeout=9)
    self.db.watch(name="w", present=True, progress=True)
    self.assertEqual(self.events_until_current(self.db), [])

  def test_it_outlasts_the_death_of_all_nodes(self):
    self.n1.kill()
    self.n2.put(b"a", b"1", level="LEVEL_QUORUM")
    self.await_event(self.db, "put", "a", "1")
    self.n2.kill()
    self.n3.kill()
    waiting = self.db.begin("watch_next", name="w")
    with self.assert_fails("Unavailable", "UNREACHABLE"):  # Longer than any call of the watch.
      self.db.get(key="a", timeout=12)
    self.n3.start().delete(b"a")
    if waiting.result(SECONDS_MAX)["kind"] != "delete":
      self.await_event(self.db, "delete", "a", "")

  def test_it_leaves_a_frozen_node(self):
    self.freeze(self.n1)
    self.n2.put(b"a", b"1")
    self.await_event(self.db, "put", "a", "1")

  def test_it_leaves_a_node_that_is_cut_off_and_stays_if_it_knows_no_other(self):
    local = self.client(self.n1)
    local.watch(name="w")
    self.cut_off(self.n1)
    self.n2.put(b"a", b"1")
    self.await_event(self.db, "put", "a", "1")
    self.n1.put(b"b", b"2")
    self.assertEqual(self.next_event(local), ("put", "b", "2"))
    self.heal()
    self.await_event(local, "put", "a", "1")

  def test_a_key_whose_write_is_lost_is_taken_back(self):
    self.n2.put(b"stays", b"1", level="LEVEL_ALL")
    self.await_event(self.db, "put", "stays", "1")
    self.cut_off(self.n1)
    self.n1.put(b"lost", b"2")
    self.await_event(self.db, "put", "lost", "2")
    self.n1.kill()
    self.assertEqual(self.events_until_current(self.db),
                     [("put", "stays", "1"), ("delete", "lost", "")])


if __name__ == "__main__":
  scenario.main()
