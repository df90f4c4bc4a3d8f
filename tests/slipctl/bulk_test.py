#!/usr/bin/python3
"""Imports, range deletes and counters lose nothing unsaid."""

import json
import time

from tests import harness
from tests.harness import cluster
from tests.harness.proxy import Proxy

ROWS = b"".join(b"row/%d\t%d\n" % (number % 5000, number) for number in range(10_000))


class BulkTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    self.node = cluster.Node(self.path("node"))
    self.addCleanup(self.node.discard)
    self.node.start()

  def run_ok(self, *words: str, endpoint: str = "", stdin: bytes = b"") -> harness.Result:
    result = harness.slipctl(*words, "--timeout=30s", endpoint=endpoint or self.node.endpoint,
                             stdin=stdin)
    self.assertEqual(result.code, 0, result)
    return result

  def proxy(self) -> Proxy:
    proxy = Proxy(self.node.endpoint)
    self.addCleanup(proxy.close)
    return proxy

  def test_an_import_and_a_range_delete_go_on_when_their_node_fails_midway(self):
    for method, words, left in (("Pipeline", ("import",), 5000),
                                ("DeleteRange", ("delete", "--prefix=row/", "--yes"), 0)):
      proxy = self.proxy()
      answers = []

      def fail_midway(answer: bytes) -> bytes:
        answers.append(answer)
        if len(answers) > (method == "Pipeline"):
          raise RuntimeError("the node has gone")
        return answer

      proxy.rewrites[method] = fail_midway
      self.run_ok(*words, endpoint=f"{proxy.endpoint},{self.node.endpoint}", stdin=ROWS)
      self.assertTrue(answers)
      self.assertEqual(self.run_ok("count", "-o", "raw").text, f"{left}\n")
      if left:
        items = self.node.multi_get([b"row/%d" % number for number in range(0, 5000, 7)]).items
        self.assertEqual([int(item.value) for item in items], list(range(5000, 10_000, 7)))

  def test_an_import_keeps_the_moment_of_expiry(self):
    moment = int(time.time() + 600) * 1000 + 123
    line = json.dumps({"key": "session", "value": "ada", "expires_at_ms": moment})
    self.run_ok("import", stdin=line.encode())
    self.assertEqual(self.node.get(b"session").expires_at_ms, moment)

  def test_an_import_tells_of_a_title_above_a_heading(self):
    table = b"Prices 2027;\nArticle;Cost\nA1;10\nA2;20\n"
    for flags in ((), ("--heading",)):
      self.assertIn("line 2 is taken for a key, but may be a heading below a title",
                    self.run_ok("import", *flags, stdin=table).error)
    named = harness.slipctl("import", "--heading", stdin=b"Prices,\nkey,value\na,1\n",
                            endpoint=self.node.endpoint)
    self.assertIn("--from-line=2", named.error)

  def test_an_import_tells_of_a_column_that_was_meant_to_do_something(self):
    self.assertIn('column "ttl"', self.run_ok("import", stdin=b"key,value,TTL\na,1,60\n").error)

  def test_incr_warns_only_where_counts_can_be_lost_by_its_default(self):
    self.assertEqual(self.run_ok("incr", "n").error, "")
    member = self.await_votes(self.cluster(2))[0].endpoint
    self.assertIn("--level serial", self.run_ok("incr", "n", endpoint=member).error)
    for level in ("one", "serial"):
      self.assertEqual(self.run_ok("incr", "n", f"--level={level}", endpoint=member).error, "")


if __name__ == "__main__":
  harness.main()
