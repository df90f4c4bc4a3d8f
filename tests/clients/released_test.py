#!/usr/bin/python3
"""The libraries work with nodes of 0.2.0, and say so where those cannot do a call."""

from tests import harness
from tests.clients import scenario
from tests.harness import cluster


class ReleasedTest(scenario.DriverTestCase):

  def test_what_the_release_has_works_and_the_rest_is_refused(self):
    n1, _, _ = self.start_cluster()
    db = self.client(*self.nodes, level="quorum")
    db.watch(name="w", key="k", present=True)
    db.put_many(pairs=[["a", "1"], ["b", "2"]], ttl=3600)
    db.transact(expect={"a": "1"}, write={"a": None})
    for op, fields in (("incr", {"key": "n"}), ("touch", {"key": "b", "ttl": 1}),
                       ("put", {"key": "n", "value": "", "level": "serial"}),
                       ("compare_and_set", {"key": "n", "expected": None, "value": ""}),
                       ("lock", {"name": "n"}), ("watch", {"name": "x", "expiry": True})):
      with self.subTest(op), self.assert_fails("Unavailable", "SERVER_OLD"):
        getattr(db, op)(**fields)
    n1.kill()
    db.put(key="k", value="v")
    self.assertEqual([item["key"] for item in db.scan()], ["b", "k"])
    self.assertEqual(db.watch_next(name="w")["value"], "v")

  def test_a_client_finds_the_new_node_and_serial_works_once_the_upgrade_is_over(self):
    self.start_cluster(programs=(self.program, self.program, harness.SLIPSTREAMD))
    db = self.client(*self.nodes)
    self.assertEqual(db.incr(key="n", level="quorum"), "1")
    with self.assertRaises(scenario.Failure) as raised:
      db.incr(key="n")
    self.assertEqual(raised.exception.kind, "Unavailable")
    self.assertIn(raised.exception.reason, ("MEMBER_OLD", "SERVER_OLD"))
    for node in self.nodes[:2]:
      node.stop()
      node.program = (*node.program[:-1], harness.SLIPSTREAMD)
      self.restart(node)
      self.assertEqual(db.value_of("n"), "1")
    cluster.wait_for_outcome("OK", self.nodes[0].get, b"n", level="LEVEL_SERIAL")
    self.assertEqual(db.incr(key="n"), "2")


if __name__ == "__main__":
  scenario.main()
