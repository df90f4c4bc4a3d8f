#!/usr/bin/python3
"""slipctl import and export against a real node: files as people bring them, and bad ends."""

import base64
import json
import os
import re
import select
import shlex
import signal
import subprocess

from tests import harness
from tests.harness import read_until, slipctl
from tests.integration.slipctl_test import (ERROR, OK, UNREACHABLE, USAGE, VALUE_BYTES_MAX,
                                            SlipctlTest)


class ImportTest(SlipctlTest):

  def test_stores_lines_and_counts_them(self):
    lines = "".join(f"k{i}\tv{i}\n" for i in range(3000))
    result = self.slipctl("import", "-", stdin=lines.encode())
    self.assertEqual((result.code, result.error), (OK, ""))
    self.assertRegex(result.text, r"^stored 3,000 keys \(.* KiB\) in .*s\n$")
    self.assertEqual(self.slipctl("get", "k2999", "-o", "raw").out, b"v2999")
    self.assertEqual(self.node.status()["key_count"], 3000)

  def test_reads_a_file_and_counts_in_json(self):
    path = self.path("lines")
    with open(path, "wb") as file:
      file.write(b"a\t1\nb\t2")
    result = self.slipctl("import", path, "-o", "json")
    self.assertEqual(result.code, OK)
    self.assertRegex(result.text, r'^{"put":2,"deleted":0,"bytes":4,"elapsed_ms":\d+}\n$')
    self.assertEqual(self.slipctl("get", "b").out, b"2\n")

  def test_deletes_keys(self):
    self.slipctl("import", stdin=b"a\t1\nb\t2\nc\t3\n")
    result = self.slipctl("import", "--delete", "-o", "json", stdin=b"a\nb\nnone\n")
    self.assertEqual(result.json["deleted"], 3)
    self.assertEqual(self.slipctl("scan", "--keys-only").text, "c\n")

  def test_takes_no_input_for_no_keys(self):
    self.assertRegex(self.slipctl("import", stdin=b"").text, "^stored 0 keys ")

  def test_reads_what_spreadsheets_save(self):
    path = self.path("keys.csv")
    text = 'key;value\r\nprice;1,50\r\nnote;"line 1\nsay ""hi"""\r\n;\r\n'
    for encoding in ("utf-8-sig", "utf-16"):
      with open(path, "wb") as file:
        file.write(text.encode(encoding))
      result = self.slipctl("import", path)
      self.assertEqual((result.code, result.error), (OK, ""))
      self.assertRegex(result.text, r'^stored 2 keys \(.*\) in .*s, read as CSV with ";"\n$')
      self.assertEqual(self.slipctl("get", "price", "-o", "raw").out, b"1,50")
      self.assertEqual(self.slipctl("get", "note", "-o", "raw").out, b'line 1\nsay "hi"')
      self.assertEqual(self.node.status()["key_count"], 2)

  def test_moves_in_from_other_stores_and_names_the_form(self):
    files = [
        ("consul", "an export of Consul", "1 key has flags",
         b'[{"key":"k","flags":7,"value":"eWVz"}]'),
        ("etcd", "an export of etcd", "1 key has a lease.*\n.*etcd had more keys",
         b'{"kvs":[{"key":"aw==","mod_revision":2,"value":"eWVz","lease":5}],"more":true}'),
        ("json", "a JSON object", "^$", b'{"k": "yes"}'),
        ("env", "a .env file", "^$", b"export k='yes'"),
        ("properties", "a .properties file", "^$", b"! one\nk = y\\\n  es"),
    ]
    for name, form, remarks, text in files:
      result = self.slipctl("import", "--key-prefix", f"{name}/", stdin=text)
      self.assertRegex(result.text, f"^stored 1 key .*, read as {form}\n$")
      self.assertRegex(result.error, remarks)
      self.assertEqual(self.slipctl("get", f"{name}/k").text, "yes\n")
      result = self.slipctl("import", "--key-prefix", f"{name}/", "--delete", f"--format={name}",
                            "-o", "json", stdin=text)
      self.assertEqual((result.json["deleted"], result.json["format"]), (1, name))
    self.assertEqual(self.slipctl("scan").text, "")

  def test_says_what_it_makes_of_a_heading(self):
    result = self.slipctl("import", stdin=b"Name,Code\nChile,CL\n")
    self.assertIn('line 1 is left out as a heading: "Name,Code"; --no-heading', result.error)
    result = self.slipctl("import", stdin=b"Peru,PE\nMali,ML\n")
    self.assertIn('line 1 is taken for a key, but may be a heading: "Peru,PE"', result.error)
    result = self.slipctl("import", "--heading", "--key-column=2", stdin=b"Land,Wahl\nTogo,TG\n")
    self.assertEqual((result.code, result.error), (OK, ""))
    self.assertEqual(self.slipctl("scan").text, "Chile\tCL\nMali\tML\nPeru\tPE\nTG\tTogo\n")

  def test_counts_deletes_apart(self):
    lines = b'{"key":"a","value":"1"}\n{"key":"b","value":"2"}\n{"key":"a","delete":true}\n'
    self.assertRegex(self.slipctl("import", stdin=lines).text, "^stored 2 keys and deleted 1 key ")
    result = self.slipctl("import", "-o", "json", stdin=lines)
    self.assertEqual((result.json["put"], result.json["deleted"]), (2, 1))
    self.assertEqual(self.slipctl("scan").text, "b\t2\n")

  def test_goes_on_with_the_flags_that_it_names(self):
    long = "x" * (VALUE_BYTES_MAX + 1)
    for text, flags, rest in (
        (f'{{"a":1,"b":"{long}","c":3}}', [], "--from-entry=2"),
        (f"h,h\na,1\nb,{long}\nc,3\n", ["--heading"], "--separator=',' --no-heading --from-line=3"),
    ):
      result = self.slipctl("import", *flags, stdin=text.encode())
      self.assertIn(f"are done (1 key); add {rest} to go on", result.error)
      result = self.slipctl("import", *flags, *shlex.split(rest), "-o", "json",
                            stdin=text.replace(long, "2").encode())
      self.assertEqual((result.code, result.json["put"]), (OK, 2))

  def test_writes_nothing_if_a_line_is_wrong(self):
    lines = b"a\t1\nb\t2\nwrong\nc\t3\n"
    path = self.path("lines")
    with open(path, "wb") as file:
      file.write(lines)
    for file, name in (("-", "standard input"), (path, path)):
      result = self.slipctl("import", file, stdin=lines)
      self.assertEqual((result.code, result.text), (ERROR, ""))
      self.assertEqual(result.error, f'slipctl: {name}: line 3 has no TAB between key and value: '
                       '"wrong"; nothing was done\n')
    self.assertEqual(self.node.status()["key_count"], 0)

  def test_keeps_going_if_it_is_told_to(self):
    lines = b"a\t1\nwrong\nb\t" + b"x" * (VALUE_BYTES_MAX + 1) + b"\nc\t3\n"
    result = self.slipctl("import", "--keep-going", "-o", "json", stdin=lines)
    self.assertEqual((result.code, result.json["put"], result.json["left_out"]), (ERROR, 2, 2))
    self.assertIn("standard input: line 2 has no TAB", result.error)
    self.assertIn("standard input: line 3 was refused: value of ", result.error)
    self.assertEqual(sorted(self.slipctl("scan").text.splitlines()), ["a\t1", "c\t3"])

  def test_says_how_to_go_on_behind_the_line_that_the_node_refuses(self):
    lines = b"".join(b"k%d\tv\n" % i for i in range(1000))
    lines += b"\nlong\t" + b"x" * (VALUE_BYTES_MAX + 1) + b"\nlast\t1\n"
    result = self.slipctl("import", stdin=lines)
    self.assertEqual(result.code, ERROR)
    self.assertRegex(result.error, r"^slipctl: standard input: line 1,002 was refused: .*; all "
                     r"lines before 1,002 are done \(1,000 keys\); add --from-line=1002 to go on "
                     r"from there \(VALUE_SIZE\)\n$")
    result = self.slipctl("import", "--from-line=1003", "-o", "json", stdin=lines)
    self.assertEqual((result.code, result.json["put"]), (OK, 1))

  def test_checks_a_long_pipe_as_it_comes(self):
    line = b"x" * VALUE_BYTES_MAX + b"\n"
    lines = b"".join(b"k%d\t%s" % (i, line) for i in range(66)) + b"wrong\n"
    result = self.slipctl("import", "--timeout", "30s", stdin=lines)
    self.assertEqual(result.code, ERROR)
    self.assertIn("line 67 has no TAB", result.error)
    self.assertIn("all lines before 67 are done (66 keys)", result.error)

  def test_refuses_options_that_are_none(self):
    for arguments in (["--format=xml"], ["--encoding=latin"], ["--separator=x"], ["--from-line=0"],
                      ["--format=tsv", "--separator=,"], ["--from-entry=0"], ["--key-prefix="],
                      ["--format=env", "--key-column=1"], ["--format=tsv", "--heading"]):
      result = self.slipctl("import", *arguments, stdin=b"a\t1\n")
      self.assertEqual((result.code, result.text), (USAGE, ""), arguments)
      self.assertIn(arguments[-1].split("=")[0], result.error)

  def test_takes_the_greatest_value(self):
    lines = b"a\t" + b"x" * VALUE_BYTES_MAX + b"\nb\ty\n"
    self.assertEqual(self.slipctl("import", stdin=lines).code, OK)
    self.assertEqual(self.node.status()["key_count"], 2)


class EndedImportTest(harness.TestCase):
  """Imports that end in the middle. They read from a pipe that the test writes to meanwhile."""

  LINES = [b"k%d\t%s\n" % (i, b"x" * 100) for i in range(1, 30_001)]

  def setUp(self):
    super().setUp()
    self.node = self.daemon().start()

  def start(self, **options) -> subprocess.Popen:
    """Returns an import that has stored 7 groups of 1,000 lines, and waits for the 8th."""
    process = subprocess.Popen([harness.SLIPCTL, "import", "--keep-going"], stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, env=harness.environment(
                                   SLIPCTL_ENDPOINT=self.node.endpoint),
                               **{"stderr": subprocess.PIPE, **options})
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    process.stdin.write(b"".join(self.LINES[:7500]))
    process.stdin.flush()
    harness.wait_until(lambda: self.node.status()["key_count"] == 7000, 20, "7 groups")
    return process

  def test_an_interrupt_says_how_to_go_on(self):
    process = self.start()
    process.send_signal(signal.SIGINT)
    out, error = process.communicate(b"".join(self.LINES[7500:]), timeout=60)
    self.assertEqual((process.returncode, out), (-signal.SIGINT, b""))
    # The 8th group is stored if its reading had begun.
    done = self.node.status()["key_count"]
    self.assertIn(done, (7000, 8000))
    self.assertEqual(error.decode(),
                     f"slipctl: interrupted; all lines before {done + 1:,} are done ({done:,} keys)"
                     f"; add --from-line={done + 1} to go on from there\n")

  def test_a_node_that_dies_has_all_lines_that_are_called_done(self):
    process = self.start()
    self.node.kill()
    out, error = process.communicate(b"".join(self.LINES[7500:]), timeout=60)
    self.assertEqual((process.returncode, out), (UNREACHABLE, b""))
    match = re.search(r"lost the connection to .* add --from-line=(\d+) to go on", error.decode())
    self.assertTrue(match, error)
    next_line = int(match.group(1))
    self.node.start()
    # The window had room for an 8th group only after two answers.
    self.assertGreaterEqual(next_line, 2001)
    self.assertGreaterEqual(self.node.status()["key_count"], next_line - 1)

  def test_shows_progress_on_a_terminal(self):
    terminal, side = os.openpty()
    self.addCleanup(os.close, terminal)
    process = self.start(stderr=side)
    os.close(side)
    lines = iter(self.LINES[7500:])

    def shown() -> bool:
      process.stdin.write(b"".join(next(lines) for _ in range(10)))
      process.stdin.flush()
      return bool(select.select([terminal], [], [], 0)[0])

    harness.wait_until(shown, 20, "a line of progress")
    self.assertRegex(read_until(terminal, b"iB/s"), r"^\r\x1b\[Kstored [\d,]+ keys, .*iB/s")
    process.communicate(timeout=60)
    self.assertEqual(process.returncode, OK)


class ExportTest(SlipctlTest):

  PAIRS = {b"plain": b"1", b"a\tb": b"line 1\nx\ty", b"\xff\x00": b"\x00\xfe\r", b'"q",': b""}

  def setUp(self):
    super().setUp()
    self.file = self.path("export")

  def put_pairs(self):
    lines = [json.dumps({"key": base64.b64encode(key).decode(), "key_encoding": "base64",
                         "value": base64.b64encode(value).decode(), "encoding": "base64"})
             for key, value in self.PAIRS.items()]
    self.assertEqual(self.slipctl("import", stdin="\n".join(lines).encode()).code, OK)

  def test_writes_what_import_reads_back_exactly(self):
    self.put_pairs()
    self.assertEqual(self.slipctl("put", "session", "x", "--ttl", "1h").code, OK)
    result = self.slipctl("export", self.file)
    self.assertEqual((result.code, result.error), (OK, ""))
    self.assertRegex(result.text, f"^wrote 5 keys \\(.*\\) to {self.file} in .*s\n$")
    other = self.daemon("n2").start()
    result = slipctl("import", self.file, endpoint=other.endpoint)
    self.assertEqual((result.code, result.error), (OK, ""))
    for key, value in self.PAIRS.items():
      if b"\x00" not in key:  # No argument can hold a NUL.
        self.assertEqual(slipctl("get", key, "-o", "raw", endpoint=other.endpoint).out, value)
    listings = []
    for endpoint in (self.node.endpoint, other.endpoint):
      listing = [json.loads(line)
                 for line in slipctl("scan", "-o", "json", endpoint=endpoint).text.splitlines()]
      expiry = [item.pop("expires_at_ms") for item in listing if "expires_at_ms" in item]
      self.assertEqual(len(expiry), 1)
      listings.append(([{**item, "version": ""} for item in listing], expiry[0]))
    self.assertEqual(listings[0][0], listings[1][0])
    self.assertLess(abs(listings[0][1] - listings[1][1]), 60_000)

  def test_writes_to_a_pipe_what_scan_prints(self):
    self.put_pairs()
    result = self.slipctl("export")
    self.assertEqual((result.code, result.error), (OK, ""))
    self.assertEqual(result.out, self.slipctl("scan", "-o", "json").out)

  def test_writes_csv_and_refuses_what_it_cannot_carry(self):
    self.put("a", 'x, "y"\n')
    self.assertEqual(self.slipctl("export", "--format=csv").text, 'key,value\n"a","x, ""y""\n"\n')
    result = self.slipctl("export", "--format=tsv", self.file)
    self.assertEqual((result.code, result.text), (ERROR, ""))
    self.assertIn('key "a" has a TAB or a line break, or its value has', result.error)
    self.assertEqual(sorted(os.listdir(self.directory)), ["n1", "n1.log"])

  def test_replaces_a_file_only_by_force(self):
    self.put("a", "1")
    with open(self.file, "w", encoding="utf-8") as file:
      file.write("old")
    result = self.slipctl("export", self.file)
    self.assertEqual((result.code, result.text, result.error),
                     (ERROR, "", f'slipctl: "{self.file}" is there already; --force replaces it\n'))
    self.assertEqual(self.slipctl("export", self.file, "--force", "-o", "json").json["keys"], 1)
    with open(self.file, encoding="utf-8") as file:
      self.assertEqual(json.loads(file.read())["key"], "a")


if __name__ == "__main__":
  harness.main()
