#!/usr/bin/python3
"""A library does with each error what verdicts.tsv says."""

from pathlib import Path
from typing import Iterator, NamedTuple, Optional

import grpc

from tests.clients import scenario
from tests.harness.nodes import SECONDS_MAX
from tests.harness.proxy import Proxy


class Verdict(NamedTuple):
  reason: str
  code: str
  retry_here: bool
  try_next: bool
  may_be_done: bool


def read_verdicts() -> Iterator[Verdict]:
  for line in Path(scenario.HERE, "verdicts.tsv").read_text().splitlines():
    if line == "# Of calls that no library makes:":
      return
    if not line.startswith("#"):
      reason, code, *answers = line.split("\t")
      yield Verdict(reason, code, *({"yes": True, "no": False}[answer] for answer in answers))


class VerdictsTest(scenario.DriverTestCase):
  """Two proxies before one node stand for two nodes. The first fails one call."""

  def setUp(self):
    super().setUp()
    node = self.start_node()
    self.first, self.second = Proxy(node.endpoint), Proxy(node.endpoint)
    self.addCleanup(self.first.close)
    self.addCleanup(self.second.close)
    self.db = self.client(node)

  def fail_once(self, verdict: Verdict, method: str, *proxies: Proxy):
    """Gives the driver a new client, whose first call of `method` meets the error."""
    self.db.open(endpoints=[proxy.endpoint for proxy in proxies], timeout=SECONDS_MAX)
    self.first.calls.clear()
    self.second.calls.clear()
    self.first.refusals = {(method, 1): verdict.reason}
    self.first.refusal_code = grpc.StatusCode[verdict.code]
    self.first.sends_reason = verdict.reason not in (verdict.code, "SERVER_OLD")

  def failure_of(self, op: str, **fields) -> Optional[scenario.Failure]:
    try:
      getattr(self.db, op)(**fields)
    except scenario.Failure as failure:
      return failure
    return None

  def test_retry_here(self):
    for verdict in read_verdicts():
      with self.subTest(verdict.reason):
        self.fail_once(verdict, "Put", self.first)
        failure = self.failure_of("put", key="k", value="v")
        self.assertEqual((failure is None, self.first.calls["Put"]),
                         (True, 2) if verdict.retry_here else (False, 1), failure)

  def test_try_next(self):
    for verdict in read_verdicts():
      for method, op, fields in (("Put", "put", {"key": "k", "value": "v"}),
                                 ("Pipeline", "put_many", {"pairs": [["k", "v"]]}),
                                 ("List", "scan", {})):
        with self.subTest(verdict.reason, op=op):
          self.fail_once(verdict, method, self.first, self.second)
          failure = self.failure_of(op, **fields)
          self.assertEqual((failure and failure.reason, self.second.calls[method]),
                           (None, 1) if verdict.try_next else (verdict.reason, 0), failure)

  def test_may_be_done(self):
    for verdict in read_verdicts():
      with self.subTest(verdict.reason):
        self.fail_once(verdict, "Increment", self.first, self.second)
        failure = self.failure_of("incr", key="n")
        self.assertEqual(failure is not None and failure.kind == "OutcomeUnknown",
                         verdict.may_be_done, failure)
        is_sent_again = verdict.try_next and not verdict.may_be_done
        self.assertEqual([proxy.calls["Increment"] for proxy in (self.first, self.second)],
                         [1, int(is_sent_again)])


if __name__ == "__main__":
  scenario.main()
