#!/usr/bin/python3
"""Nothing that a user gives to slipctl or slipstreamd is dropped without a word."""

import http.client
import time

from tests import harness

USAGE = 2


class SlipctlTest(harness.TestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon(flags=("--admin-listen=127.0.0.1:0",)).start()

  def slipctl(self, *arguments, **more):
    return harness.slipctl("--timeout=20s", *arguments, endpoint=self.node.endpoint, **more)

  def test_a_line_of_which_a_part_would_be_lost_does_nothing(self):
    for key in ("a/1", "b/1"):
      self.slipctl("put", key, "old")
    before = self.node.root()
    version = "0000000000000001-0000000000000001"
    for line, words in (
        ("delete --prefix a/ --prefix b/ --yes", '--prefix is given twice, as "a/" and as "b/"'),
        ("put a/1 new --level all --level one", "--level is given twice"),
        ("put a/1 new --ttl=1h --ttl=1s", "--ttl is given twice"),
        ("put a/1 new --if-absent --if-absent=false", "--if-absent is given twice"),
        (f"cert node n1 --ca-dir {self.path('ca')} --out {self.path('n1')} --host a --host b",
         "a list is one value with commas"),
        ("scan --prefix --keys-only", '"--keys-only" is the next flag'),
        ("count --prefix --output=json", '"--output=json" is the next flag'),
        ("count ++", "write -- before it"),
        (f"put a/1 new --version {version}", "--version is not a flag of this command"),
        ("export --format csv -o json", "either -o json or --format csv"),
        ("import --from-line -1", "lines are counted from 1"),
        ("import --separator=", "is a variable unset?"),
    ):
      with self.subTest(line):
        result = self.slipctl(*line.split(), stdin=b"a/1,new\n")
        self.assertEqual((result.code, result.out), (USAGE, b""), result)
        self.assertIn(words, result.error)
    self.assertEqual(self.node.root(), before)

  def test_a_line_that_loses_nothing_is_taken_without_a_word(self):
    for line, text in (
        ("put --level one --level=one -o raw -o raw -- --yes ++", None),
        ("scan --prefix=--yes --keys-only --keys-only", "--yes\n"),
        ("count --prefix --y", "1\n"),
        ("count --prefix ++", "0\n"),
        ("count --prefix -h", "0\n"),
        ("count -- ++", "0\n"),
    ):
      with self.subTest(line):
        result = self.slipctl(*line.split())
        self.assertEqual((result.code, result.error), (0, ""))
        if text is not None:
          self.assertEqual(result.text, text)

  def test_the_number_of_a_line_is_decimal(self):
    lines = "".join(f"key{number}\tvalue\n" for number in range(1, 11)).encode()
    self.slipctl("import", "--from-line", "010", stdin=lines)
    self.assertEqual(self.slipctl("scan", "--keys-only").text, "key10\n")

  def test_the_caller_of_a_wrapper_may_override_its_endpoint_and_is_told(self):
    other = self.daemon("other").start()
    result = self.slipctl("--endpoint", other.endpoint, "put", "key", "value",
                          "--endpoint", self.node.endpoint)
    self.assertRegex(result.error, "^slipctl: --endpoint is given twice.*commas.*last one counts")
    self.assertEqual(self.slipctl("get", "key").text, "value\n")

  def test_a_variable_that_has_no_effect_is_named(self):
    for name, advice in (("SLIPCTL_TLSDIR", "did you mean SLIPCTL_TLS_DIR?"),
                         ("SLIPCTL_TOKEN_FILE", "give --token-file")):
      result = self.slipctl("count", **{name: "x"})
      self.assertEqual(result[:3],
                       (0, b"0\n", f"slipctl: the variable {name} has no effect; {advice}\n"))
    for name in ("SLIPCTL_ENDPOINTS", "SLIPSTREAM_ENDPOINT"):
      result = harness.slipctl("inspect", self.node.directory, **{name: self.node.endpoint})
      self.assertIn(f"{name} has no effect; did you mean SLIPCTL_ENDPOINT?", result.error)

  def test_the_variables_of_scripts_and_of_a_watch_are_passed_over(self):
    names = "BIN TIMEOUT ENDPOINTS KEY KEY_ENCODING EVENT VERSION EXPIRES_AT_MS".split()
    result = self.slipctl("put", "key", "value", **{f"SLIPCTL_{name}": "x" for name in names})
    self.assertEqual((result.code, result.error), (0, ""))

  def test_takes_the_times_to_live_that_the_node_takes(self):
    connection = http.client.HTTPConnection(self.node.admin(), timeout=60)
    self.addCleanup(connection.close)
    for ttl, status, code in (("3650d", 200, 0), ("3650d1ms", 400, USAGE)):
      self.assertEqual(harness.ask(connection, "PUT", f"/v1/kv/k?ttl={ttl}", b"v").status, status)
      self.assertEqual(self.slipctl("put", "key", "value", "--ttl", ttl).code, code)
    left = self.slipctl("get", "key", "-o", "json").json["expires_at_ms"] / 1000 - time.time()
    self.assertEqual(round(left / 86400), 3650)


class SlipstreamdTest(harness.TestCase):

  def check(self, *flags):
    return harness.run([harness.SLIPSTREAMD, "config", "check", *flags])

  def test_a_flag_with_two_values_is_refused(self):
    for flag, values in (("--peers", ("a:1", "b:1")), ("--accept-data-loss", ("false", "true"))):
      result = self.check(*(f"{flag}={value}" for value in values))
      self.assertEqual(result.code, USAGE, result)
      self.assertIn(f"{flag} is given twice", result.error)
    self.assertEqual(self.check("--accept-data-loss", "--accept-data-loss").code, 0)

  def test_a_list_is_refused_for_an_option_that_takes_one_value(self):
    with open(self.path("node.toml"), "w", encoding="utf-8") as file:
      file.write('peers = ["a:1", "b:1"]\ndata-dir = ["/a", "/b"]\n')
    result = self.check(f"--config={self.path('node.toml')}")
    self.assertEqual(result.code, USAGE, result)
    self.assertIn("node.toml:2: data-dir: takes one value, not a list", result.error)
    self.assertNotIn("peers", result.error)

  def test_a_flag_at_the_prompt_of_the_demo_is_not_stored(self):
    result = harness.run([harness.SLIPSTREAMD, "demo"], stdin=b"put color red --ttl 10s\n",
                         TMPDIR=self.directory)
    self.assertEqual(result.code, 1, result)
    self.assertIn("the demo takes no flags, such as --ttl", result.error)


if __name__ == "__main__":
  harness.main()
