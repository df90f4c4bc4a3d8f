#!/usr/bin/python3
"""The plain users' judge allows for what users accept, and for no more."""

import math
import unittest

from tests import harness
from tests.faults.table.ledger import Ledger, Read, Timeline, Trouble

LAG = 5


class LedgerTest(unittest.TestCase):
  """The key has the value "old" everywhere, until n1 acknowledges "new" at the time 100."""

  def setUp(self):
    self.timeline = Timeline(LAG)
    self.ledger = Ledger(self.timeline)
    self.ledger.note_stock("a/key", "old")
    self.write("a/key", "new", 100)

  def write(self, key: str, value, at: float, is_acknowledged: bool = True):
    write = self.ledger.begin(key, value, "n1")
    write.began_at, write.acknowledged_at = at, at if is_acknowledged else math.inf

  def may_give(self, value, at: float, node: str = "n2", **options) -> bool:
    found = {} if value is None else {"a/key": value}
    return not self.ledger.fault(Read(node, "a/key", False, found, at, at), **options)

  def assert_due_at(self, time: float, node: str = "n2"):
    self.assertTrue(self.may_give("old", time - 0.1, node))
    self.assertFalse(self.may_give("old", time, node))
    self.assertTrue(self.may_give("new", time, node))

  def test_a_write_is_due_after_the_lag(self):
    self.assert_due_at(100 + LAG)

  def test_a_value_that_was_not_written_yet_is_wrong(self):
    self.assertFalse(self.may_give("new", 99))

  def test_a_reader_that_was_away_or_is_slow_has_no_excuse(self):
    self.timeline.note("n2", Trouble.AWAY, 90, 104)
    self.timeline.note("n2", Trouble.SLOW, 104, 200)
    self.assert_due_at(100 + LAG)

  def test_a_reader_that_is_cut_off_may_miss_only_the_writes_since(self):
    self.timeline.note("n2", Trouble.CUT_OFF, 101, 120)
    self.assertFalse(self.may_give(None, 110))
    self.timeline.note("n2", Trouble.SLOW, 120, 200)
    self.assertTrue(self.may_give("old", 120 + LAG))
    self.assertFalse(self.may_give("old", 120.1 + LAG))

  def test_a_later_cut_excuses_nothing(self):
    self.timeline.note("n2", Trouble.CUT_OFF, 100 + LAG, 120)
    self.assertFalse(self.may_give("old", 110))

  def test_a_write_is_on_its_way_while_its_node_is_in_trouble(self):
    self.timeline.note("n1", Trouble.AWAY, 101, 110)
    self.timeline.note("n1", Trouble.SLOW, 112, 120)
    self.assert_due_at(120 + LAG)
    self.assert_due_at(100 + LAG, "n1")

  def test_in_the_end_no_trouble_excuses_a_loss(self):
    self.timeline.note("n1", Trouble.AWAY, 101, 110)
    self.assertFalse(self.may_give("old", 110, is_all_due=True))

  def test_an_unknown_outcome_may_take_effect_or_not(self):
    self.write("a/key", None, 101, is_acknowledged=False)
    self.assertEqual([self.may_give(value, 200) for value in ("old", "new", None)],
                     [False, True, True])

  def test_a_range_has_each_key_that_is_due_and_none_that_nobody_wrote(self):
    self.write("a/later", "1", 108)
    self.write("b/key", "1", 90)

    def is_right(found) -> bool:
      return not self.ledger.fault(Read("n2", "a/", True, found, 110, 110))

    self.assertEqual([is_right(count) for count in range(4)], [False, True, True, False])
    self.assertTrue(is_right({"a/key": "new"}))
    self.assertFalse(is_right({"a/later": "1"}))
    self.assertFalse(is_right({"a/key": "new", "a/other": "1"}))


if __name__ == "__main__":
  harness.main()
