#!/usr/bin/python3
"""What only the Python library has: `with` blocks, lazy iterables, and channels to give back."""

import gc
import inspect
import os
import pickle
import signal
import threading
import time
from unittest import mock

from tests import harness
from tests.harness import nodes
from tests.harness.nodes import SECONDS_MAX
from tests.harness.proxy import Proxy

import slipstream_kv


class LibraryTest(nodes.NetworkTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start_node()
    self.db = self.enterContext(slipstream_kv.Client(self.node.endpoint, timeout=SECONDS_MAX))

  def test_any_bytes_are_keys_and_values(self):
    self.db.put(b"\xff\x00", bytes(range(256)))
    self.assertEqual([item[:2] for item in self.db.scan(b"\xff")],
                     [(b"\xff\x00", bytes(range(256)))])

  def test_a_method_of_the_blocking_client_does_not_pass_for_a_coroutine(self):
    self.assertFalse(inspect.iscoroutinefunction(inspect.unwrap(slipstream_kv.Client.get)))
    self.assertIn("level", inspect.signature(slipstream_kv.Client.get).parameters)

  def test_a_block_releases_its_lock_also_when_it_raises(self):
    with self.assertRaises(ZeroDivisionError), self.db.lock("job", ttl=3600):
      raise ZeroDivisionError
    self.assertIsNone(self.db.get("job"))

  def test_a_block_tells_of_a_lost_lock_unless_it_has_an_error_of_its_own(self):
    for expected in (slipstream_kv.LockLost, ZeroDivisionError):
      with self.assertRaises(expected), self.db.lock("job", ttl=3) as lock:
        self.db.delete("job", level="serial")
        self.assertTrue(lock.lost.wait(SECONDS_MAX))
        if expected is ZeroDivisionError:
          raise ZeroDivisionError

  def interrupt_before_answer(self, method: str, call) -> None:
    proxy = Proxy(self.node.endpoint)
    self.addCleanup(proxy.close)
    db = self.enterContext(slipstream_kv.Client(proxy.endpoint, timeout=SECONDS_MAX))
    is_interrupted = threading.Event()

    def interrupt(*_):
      if not is_interrupted.is_set():
        is_interrupted.set()
        raise KeyboardInterrupt

    def interrupt_caller():
      while not is_interrupted.wait(0.05):
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)

    signal.signal(signal.SIGUSR1, interrupt)
    proxy.on_answer[method] = interrupt_caller
    try:
      self.fail(call(db))
    except KeyboardInterrupt as error:
      self.error = error  # What it refers to must not be left to the garbage collector.

  def test_a_watch_that_is_interrupted_as_it_begins_ends_at_the_node(self):
    self.interrupt_before_answer("Watch", lambda db: db.watch("k"))
    harness.wait_until_none(lambda: self.node.report().replication.watcher_count)

  def test_a_lock_that_is_interrupted_as_it_is_granted_is_freed(self):
    self.interrupt_before_answer("Transact", lambda db: db.lock("job", ttl=3600))
    harness.wait_until_none(lambda: self.db.get("job"))

  def test_a_lock_counts_the_time_for_which_the_machine_was_suspended(self):
    asked, awaited = self.db.lock("asked", ttl=3600), self.db.lock("awaited", ttl=3600)
    lost = awaited.lost
    read = time.clock_gettime

    def read_after_waking(clock):
      return read(clock) + (3600 if clock == time.CLOCK_BOOTTIME else 0)

    with mock.patch("time.clock_gettime", read_after_waking):
      self.assertFalse(asked.held)
      self.assertTrue(lost.wait(SECONDS_MAX))

  def test_put_many_writes_before_its_pairs_have_ended(self):
    def pairs():
      yield from ((f"k{number}", "") for number in range(5_000))
      self.assertIsNotNone(self.db.get("k0"))

    self.assertEqual(self.db.put_many(pairs()), 5_000)

  def test_a_watch_that_is_dropped_ends_at_the_node(self):
    for _ in self.db.watch(progress=True):
      self.assertEqual(self.node.report().replication.watcher_count, 1)
      break
    harness.wait_until_none(lambda: self.node.report().replication.watcher_count)

  def test_connections_that_were_replaced_are_closed(self):
    def descriptor_count():
      gc.collect()
      return len(os.listdir("/proc/self/fd"))

    self.db.get("k")
    before = descriptor_count()
    for _ in range(5):
      self.node.kill()
      self.node.start()
      self.db.get("k")
    harness.wait_until(lambda: descriptor_count() <= before + 1, SECONDS_MAX, "they are closed")

  def test_a_name_is_looked_up_again_and_its_connection_kept_if_that_fails(self):
    port = self.node.endpoint.rpartition(":")[2]
    db = self.enterContext(slipstream_kv.Client(f"kv.test:{port}", timeout=SECONDS_MAX))
    clock = self.enterContext(mock.patch("slipstream_kv._connections.time")).monotonic
    look_up = self.enterContext(mock.patch("slipstream_kv._blocking.BlockingRuntime.resolve"))
    look_up.side_effect = [["127.0.0.1"], OSError(), ["127.0.0.1"]]
    for clock.return_value, count in ((0, 1), (9, 1), (10, 2), (19, 2), (20, 3)):
      self.assertIsNone(db.get("k"))
      self.assertEqual(look_up.call_count, count)
    clock.return_value, look_up.side_effect, look_up.return_value = 30, None, ["127.0.0.2"]
    self.assertRaises(slipstream_kv.Unavailable, db.get, "k", timeout=0.5)

  def test_no_call_takes_an_argument_that_it_does_not_know(self):
    for client in (slipstream_kv.Client, slipstream_kv.AsyncClient):
      for name, method in inspect.getmembers(client, inspect.isfunction):
        if name == "__init__" or not name.startswith("_"):
          kinds = {parameter.kind for parameter in inspect.signature(method).parameters.values()}
          self.assertFalse(kinds & {inspect.Parameter.VAR_KEYWORD,
                                    inspect.Parameter.VAR_POSITIONAL}, name)
    self.assertRaisesRegex(TypeError, "ttlMs", self.db.put, "k", "v", ttlMs=60_000)

  def test_it_warns_of_parameters_in_an_endpoint(self):
    with self.assertWarnsRegex(UserWarning, "level=quorum") as warned:
      db = self.enterContext(slipstream_kv.Client(f"{self.node.endpoint}?level=quorum"))
    self.assertEqual(os.path.basename(warned.filename), os.path.basename(__file__))
    self.assertIsNone(db.get("k", timeout=SECONDS_MAX))

  def test_it_warns_of_what_is_no_endpoint_or_no_flag(self):
    for endpoint in ("n1", "http://n1:7400"):
      self.assertWarnsRegex(UserWarning, "HOST:PORT", slipstream_kv.Client, endpoint)
    self.assertWarnsRegex(UserWarning, "attribute token", slipstream_kv.Client, "n1:7400",
                          session_token="s1")

  def test_it_refuses_a_record_or_a_text_for_a_pair(self):
    for pairs in ([{"key": "a", "value": "1"}], ("US", "DE")):
      self.assertRaisesRegex(TypeError, "a pair is", self.db.put_many, pairs)
    self.assertEqual(self.db.put_many([["a", "1"]]), 1)

  def test_an_error_can_be_sent_to_another_process(self):
    with self.assertRaises(slipstream_kv.Error) as raised:
      self.db.get("")
    self.assertEqual(vars(pickle.loads(pickle.dumps(raised.exception))), vars(raised.exception))


if __name__ == "__main__":
  nodes.main()
