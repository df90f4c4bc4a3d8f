#!/usr/bin/python3
"""Ranges of keys in slipctl: scan, count, export and delete."""

import json
import os
import pty
import select
import signal
import struct
import subprocess
import threading

import grpc

from tests import harness
from tests.harness import fake_node, read_until, slipctl
from tests.integration.slipctl_test import ERROR, OK, TIMEOUT, UNREACHABLE, USAGE, SlipctlTest

# In byte order.
KEYS = ["Z", "a", "a\tb", "a/1", "a/10", "a/2", "a0", "b", "é"]


class RangeTest(SlipctlTest):
  """A node with KEYS, each with its place among them as the value."""

  def setUp(self):
    super().setUp()
    lines = "".join(json.dumps({"key": key, "value": str(i)}) + "\n" for i, key in enumerate(KEYS))
    self.assertEqual(self.slipctl("import", stdin=lines.encode()).code, OK)

  def listed(self, *arguments, **options) -> list:
    """Returns the keys that a scan lists, without a word on standard error."""
    options.setdefault("endpoint", self.node.endpoint)
    result = slipctl("scan", "--keys-only", *arguments, "-o", "json", **options)
    self.assertEqual((result.code, result.error), (OK, ""))
    return [json.loads(line)["key"] for line in result.text.splitlines()]

  def without_index(self) -> fake_node.FakeNode:
    """Returns the test's node as one whose index of keys is empty."""
    fake = fake_node.FakeNode({
        fake_node.ADMIN + "Status": lambda _request, _context: b"",
        **{method: fake_node.forward(self.node.endpoint, method)
           for method in (fake_node.KV + "Scan", fake_node.KV + "List")}})
    self.addCleanup(fake.stop)
    return fake


class ScanTest(RangeTest):

  def test_lists_in_byte_order(self):
    self.assertEqual(self.listed(), KEYS)
    self.assertEqual(self.listed("--reverse"), KEYS[::-1])
    self.assertEqual(self.slipctl("scan").text.splitlines()[:3], ["Z\t0", "a\t1", "a\\tb\t2"])
    self.assertEqual(self.slipctl("keys", "a/").text, "a/1\na/10\na/2\n")

  def test_lists_what_meets_all_conditions(self):
    for arguments, keys in ((["a/"], KEYS[3:6]),
                            (["--prefix", "a/"], KEYS[3:6]),
                            (["--prefix="], KEYS),
                            (["--from", "a/10"], KEYS[4:]),
                            (["--to", "a/10"], KEYS[:4]),
                            (["--from", "a0", "--to", "a0"], []),
                            (["a", "--from", "a/10", "--to", "a0"], KEYS[4:6]),
                            (["a", "--to", "a/2", "--reverse"], KEYS[4:0:-1]),
                            (["a/", "--reverse", "--limit", "2"], KEYS[5:3:-1]),
                            (["none"], [])):
      self.assertEqual(self.listed(*arguments), keys, arguments)

  def test_lists_by_hash_when_told_to(self):
    self.assertEqual(sorted(self.listed("--order=hash")), KEYS)
    self.assertEqual(sorted(self.listed("a/", "--order=hash")), KEYS[3:6])
    self.assertNotEqual(self.listed("--order=hash"), KEYS)

  def test_lists_more_than_a_page(self):
    lines = "".join(f"many/{i:04}\t{'x' * 1000}\n" for i in range(3000))
    self.assertEqual(self.slipctl("import", stdin=lines.encode()).code, OK)
    self.assertEqual(self.slipctl("scan", "many/", "-o", "raw").text, lines)
    limited = self.slipctl("scan", "many/", "--limit", "2500", "--reverse", "-o", "raw")
    self.assertEqual(limited.text.splitlines(), lines.splitlines()[:499:-1])

  def test_refuses_what_contradicts_itself(self):
    for arguments, words in ((["a", "--prefix", "b"], "give either PREFIX or --prefix"),
                             (["--from", "b", "--to", "a\n"],
                              '--from "b" is greater than --to "a\\n"'),
                             (["--from="], "--from: the value is empty; is a variable unset?"),
                             (["--order=size"], '"size" is not an order; write key or hash'),
                             (["--order=hash", "--reverse"], "not --order=hash"),
                             (["--order=hash", "--to", "b"], "not --order=hash")):
      result = self.slipctl("scan", *arguments)
      self.assertEqual((result.code, result.text), (USAGE, ""), arguments)
      self.assertIn(words, result.error)

  def test_asks_for_no_more_than_it_prints(self):
    requests = []

    def answer(request, _context):
      requests.append(request)
      yield b""

    fake = fake_node.FakeNode({fake_node.KV + "List": answer})
    self.addCleanup(fake.stop)
    # ListRequest.detail behind an empty range: keys, versions, values.
    for arguments, detail in ((["--keys-only"], 1), (["--keys-only", "-o", "raw"], 1),
                              (["--keys-only", "-o", "json"], 2), (["-o", "json"], 3), ([], 3)):
      self.assertEqual(slipctl("scan", *arguments, endpoint=fake.endpoint).code, OK)
      self.assertEqual(requests.pop(), b"\x0a\x00\x20" + bytes([detail]), arguments)


class CountTest(RangeTest):

  def test_counts_the_keys_of_a_range(self):
    for arguments, count in (([], 9), (["a/"], 3), (["--prefix", "a/"], 3), (["none"], 0),
                             (["--from", "a0"], 3), (["a", "--to", "a/2"], 4)):
      result = self.slipctl("count", *arguments)
      self.assertEqual((result.code, result.text, result.error), (OK, f"{count}\n", ""), arguments)
    self.assertEqual(self.slipctl("count", "-o", "json").text, '{"keys":9}\n')
    self.assertEqual(self.slipctl("count", "-o", "raw").text, "9\n")

  def test_waits_no_longer_than_told(self):
    fake = fake_node.FakeNode({})
    self.addCleanup(fake.stop)
    fake.add(fake_node.KV + "Count", fake.silence)
    result = slipctl("count", "--timeout", "1s", endpoint=fake.endpoint)
    self.assertEqual((result.code, result.text), (TIMEOUT, ""))


class ExportTest(RangeTest):

  def test_writes_a_range_in_byte_order(self):
    result = self.slipctl("export", "--prefix", "a", "--from", "a/10", "--to", "b")
    self.assertEqual((result.code, result.error), (OK, ""))
    self.assertEqual([json.loads(line)["key"] for line in result.text.splitlines()], KEYS[4:7])
    self.assertEqual(self.slipctl("export").out, self.slipctl("scan", "-o", "json").out)

  def test_writes_by_hash_where_a_list_is_a_search(self):
    in_order = self.slipctl("scan", "-o", "json").text
    by_hash = self.slipctl("scan", "-o", "json", "--order=hash").text
    node = self.without_index()
    told = (f"slipctl: {node.endpoint} has no whole index of keys: it reads through all keys, and "
            "lists them in the order of SHA-256(key)\n")
    for share, arguments, text, error in ((0, [], by_hash, told),
                                          (0.99, ["--prefix="], by_hash, told),
                                          (0.99, ["--from", KEYS[0]], in_order, ""),
                                          (0.99, ["--to", "\U0010ffff"], in_order, ""),
                                          (1, [], in_order, "")):
      # StatusResponse.key_index_share.
      status = b"\xe9\x04" + struct.pack("<d", share)
      node.add(fake_node.ADMIN + "Status", lambda _request, _context, status=status: status)
      result = slipctl("export", *arguments, endpoint=node.endpoint)
      self.assertEqual((result.code, result.text, result.error), (OK, text, error), share)

  def test_an_interrupt_ends_a_search_that_finds_nothing(self):
    asked = threading.Event()

    def search(_request, context):
      while context.is_active():
        yield b"\x12\x01x"  # ScanResponse.next_page_token, and no items.
        asked.set()

    node = self.without_index()
    node.add(fake_node.KV + "Scan", search)
    with subprocess.Popen([harness.SLIPCTL, "export", self.path("file")], stderr=subprocess.PIPE,
                          env=harness.environment(SLIPCTL_ENDPOINT=node.endpoint)) as process:
      self.addCleanup(process.kill)
      self.assertTrue(asked.wait(20))
      process.send_signal(signal.SIGINT)
      _, error = process.communicate(timeout=60)
    self.assertEqual(process.returncode, -signal.SIGINT)
    self.assertIn(f"slipctl: interrupted; {self.path('file')} was not written\n", error.decode())


class DeleteRangeTest(RangeTest):

  def plan(self, keys: str) -> str:
    return f"slipctl: {keys} will be deleted on {self.node.endpoint} and its peers."

  def answer(self, text: bytes, *arguments) -> tuple:
    """Deletes at a terminal where somebody types `text`; returns the exit code, what was printed,
    and what the terminal has shown, up to the end of the question and after it."""
    main, terminal = pty.openpty()
    self.addCleanup(os.close, main)
    with subprocess.Popen([harness.SLIPCTL, "delete", *arguments], stdin=terminal, stderr=terminal,
                          stdout=subprocess.PIPE, env=harness.environment(
                              SLIPCTL_ENDPOINT=self.node.endpoint)) as process:
      self.addCleanup(process.kill)
      shown = read_until(main, b"[y/N] ")
      os.write(main, text)
      out, _ = process.communicate(timeout=60)
    # What is typed is shown by the terminal. It ends lines with CR LF.
    rest = b""
    while select.select([main], [], [], 0)[0]:
      rest += os.read(main, 1000)
    os.close(terminal)
    return process.returncode, out.decode(), shown, rest.decode()

  def test_asks_at_a_terminal(self):
    code, out, shown, rest = self.answer(b"n\n", "--prefix", "a/")
    self.assertEqual(shown, self.plan('3 keys that begin with "a/"') + " Go on? [y/N] ")
    self.assertEqual((code, out), (ERROR, ""))
    self.assertIn("slipctl: nothing was deleted", rest)
    self.assertEqual(self.listed(), KEYS)
    code, out, _, _ = self.answer(b"y\n", "--prefix", "a/")
    self.assertEqual((code, out), (OK, "deleted 3 keys\n"))
    self.assertEqual(self.listed(), KEYS[:3] + KEYS[6:])

  def test_deletes_without_a_question_if_told_to(self):
    result = self.slipctl("delete", "--from", "a\t", "--to", "a/2", "--yes")
    self.assertEqual((result.code, result.text), (OK, "deleted 3 keys\n"))
    self.assertEqual(result.error, self.plan('3 keys from "a\\t" on, below "a/2"') + "\n")
    self.assertEqual(self.listed(), KEYS[:2] + KEYS[5:])
    result = self.slipctl("delete", "--prefix", "a", "--yes", "-o", "json")
    self.assertEqual((result.code, result.text), (OK, '{"deleted":3}\n'))
    self.assertEqual(self.slipctl("delete", "--prefix", "b", "--yes", "-o", "raw").text, "1\n")
    result = self.slipctl("delete", "--prefix", "a", "--yes")
    self.assertEqual((result.code, result.text, result.error), (OK, "deleted 0 keys\n", ""))
    self.assertEqual(self.listed(), ["Z", "é"])

  def test_refuses_where_nobody_can_be_asked(self):
    result = self.slipctl("delete", "--prefix", "a/")
    self.assertEqual((result.code, result.text), (USAGE, ""))
    self.assertIn("is not a terminal; --yes skips the confirmation", result.error)
    self.assertEqual(self.listed(), KEYS)

  def test_refuses_what_is_no_range(self):
    for arguments, words in ((["--yes"], "KEY is required; for many keys: --prefix, --from, --to"),
                             (["--yes", "--prefix="], "--prefix: the value is empty"),
                             (["--yes", "--prefix=", "--to", "b"], "--prefix: the value is empty"),
                             (["--yes", "--from", "a", "--to="], "--to: the value is empty"),
                             (["--yes", "--from", "--timeout=5s"], '"--timeout=5s" is the next'),
                             (["--yes", "--to", "--timeout=5s"], '"--timeout=5s" is the next'),
                             (["--yes", "a", "--prefix", "a"], "give either KEY, or --prefix"),
                             (["--yes", "--to", "b", "--if-version", "1"], "with KEY alone")):
      result = self.slipctl("delete", *arguments)
      self.assertEqual((result.code, result.text), (USAGE, ""), arguments)
      self.assertIn(words, result.error)
    self.assertEqual(self.listed(), KEYS)

  def test_waits_for_the_count_as_long_as_told(self):
    waits = []

    def count(_request, context):
      waits.append(context.time_remaining())
      return b""

    def delete(_request, _context):
      yield b""

    fake = fake_node.FakeNode({fake_node.KV + "Count": count, fake_node.KV + "DeleteRange": delete})
    self.addCleanup(fake.stop)
    for arguments, seconds in (([], 600), (["--timeout", "20s"], 20)):
      result = slipctl("delete", "--prefix", "a", "--yes", *arguments, endpoint=fake.endpoint)
      self.assertEqual((result.code, result.text), (OK, "deleted 0 keys\n"))
      self.assertAlmostEqual(waits.pop(), seconds, delta=10)


class EndedDeleteTest(harness.TestCase):
  """Deletes of 9 keys that end in the middle."""

  def setUp(self):
    super().setUp()
    self.fake = fake_node.FakeNode({fake_node.KV + "Count": lambda request, context: b"\x08\x09"})
    self.addCleanup(self.fake.stop)

  def start(self, delete, **options) -> subprocess.Popen:
    self.fake.add(fake_node.KV + "DeleteRange", delete)
    process = subprocess.Popen([harness.SLIPCTL, "delete", "--prefix", "a", "--yes"],
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               env=harness.environment(SLIPCTL_ENDPOINT=self.fake.endpoint),
                               **{"stderr": subprocess.PIPE, **options})
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    return process

  def test_an_interrupt_says_how_far_it_came(self):
    asked, interrupted = threading.Event(), threading.Event()

    def delete(_request, context):
      context.add_callback(interrupted.set)
      asked.set()
      interrupted.wait()
      yield b"\x08\x07"
      self.fake.silence(b"", context)

    process = self.start(delete)
    self.assertTrue(asked.wait(20))
    process.send_signal(signal.SIGINT)
    interrupted.set()
    out, error = process.communicate(timeout=60)
    self.assertEqual((process.returncode, out), (-signal.SIGINT, b""))
    self.assertEqual(error.decode().splitlines()[1], "slipctl: interrupted; at least 7 of 9 keys "
                     "are deleted; the same command goes on from there")

  def test_so_does_a_lost_connection(self):
    def delete(_request, context):
      yield b"\x08\x05"
      context.abort(grpc.StatusCode.UNAVAILABLE, "gone")

    process = self.start(delete)
    out, error = process.communicate(timeout=60)
    self.assertEqual((process.returncode, out), (UNREACHABLE, b""))
    self.assertEqual(error.decode().splitlines()[1],
                     f"slipctl: lost the connection to {self.fake.endpoint}; at least 5 of 9 keys "
                     "are deleted; the same command goes on from there")

  def test_a_count_that_two_nodes_have_made_is_called_approximate(self):
    def delete(_request, context):
      yield b"\x08\x05"
      context.abort(grpc.StatusCode.UNAVAILABLE, "gone")

    def delete_again(_request, _context):  # None of those deletes has reached this node.
      yield b"\x08\x09"

    self.fake.add(fake_node.KV + "DeleteRange", delete)
    other = fake_node.FakeNode({fake_node.KV + "DeleteRange": delete_again})
    self.addCleanup(other.stop)
    result = slipctl("delete", "--prefix", "a", "--yes",
                     endpoint=f"{self.fake.endpoint},{other.endpoint}")
    self.assertEqual((result.code, result.text), (OK, f"deleted {5 + 9} keys\n"))
    self.assertEqual(result.error.splitlines()[-1], "slipctl: the count is approximate, as "
                     f"another node took over from {self.fake.endpoint}")

  def test_shows_progress_on_a_terminal(self):
    shown = threading.Event()

    def delete(_request, context):
      context.add_callback(shown.set)
      while not shown.is_set():
        yield b"\x08\x05"

    main, terminal = pty.openpty()
    self.addCleanup(os.close, main)
    process = self.start(delete, stderr=terminal)
    os.close(terminal)
    self.assertIn("\r\x1b[Kdeleted 5 of 9 keys, ", read_until(main, b" left"))
    shown.set()
    out, _ = process.communicate(timeout=60)
    self.assertEqual((process.returncode, out), (OK, b"deleted 5 keys\n"))


class EndpointsTest(RangeTest):
  """Several endpoints, not all of which are nodes, or stay."""

  def leaving(self) -> fake_node.FakeNode:
    """Returns a node that leaves after the first four keys of a list."""
    listing = fake_node.forward(self.node.endpoint, fake_node.KV + "List")

    def answer(request, context):
      # ListRequest.limit = 4: the last one counts.
      yield from listing(request + b"\x18\x04", context)
      context.abort(grpc.StatusCode.UNAVAILABLE, "gone")

    fake = fake_node.FakeNode({fake_node.KV + "List": answer})
    self.addCleanup(fake.stop)
    return fake

  def test_a_list_goes_on_behind_its_last_key(self):
    both = f"{self.leaving().endpoint},{self.node.endpoint}"
    self.assertEqual(self.listed(endpoint=both), KEYS)
    self.assertEqual(self.listed("--reverse", endpoint=both), KEYS[::-1])
    self.assertEqual(self.listed("--limit", "6", endpoint=both), KEYS[:6])

  def test_passes_over_what_does_not_know_the_call(self):
    other = fake_node.FakeNode({})
    self.addCleanup(other.stop)
    self.assertEqual(self.listed(endpoint=f"{other.endpoint},{self.node.endpoint}"), KEYS)
    endpoints = (self.leaving(), other, self.node)
    self.assertEqual(self.listed(endpoint=",".join(node.endpoint for node in endpoints)), KEYS)

  def test_a_scan_by_hash_goes_on_at_the_next_node(self):
    first = self.without_index()
    first.add(fake_node.KV + "Scan",
              fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "in words", "DRAINING"))
    listed = self.listed("--order=hash", endpoint=f"{first.endpoint},{self.node.endpoint}")
    self.assertCountEqual(listed, KEYS)


if __name__ == "__main__":
  harness.main()
