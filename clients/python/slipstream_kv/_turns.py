"""Which endpoint a call asks next, and when: docs/internals/clients.md."""

import collections
import math
import random
from collections.abc import Iterator


def pauses(seconds_max: float) -> Iterator[float]:
  """Yields ever longer pauses, with jitter so that clients do not return all at once."""
  seconds = 0.05
  while True:
    yield seconds * random.uniform(0.5, 1)
    seconds = min(2 * seconds, seconds_max)


class Turns:
  """The turns of the endpoints in one call. Moments are those of the monotonic clock.

  Attributes:
    head_start: How long an endpoint has before the next is asked too. Even behind silent ones, the
      last has a third of the timeout.
  """

  def __init__(self, first: int, count: int, timeout: float) -> None:
    self.head_start = timeout / max(2, 1.5 * (count - 1))
    self._due_at = dict.fromkeys([*range(first, count), *range(first)], 0.0)  # Of those that wait.
    self._pauses: dict[int, Iterator[float]] = collections.defaultdict(lambda: pauses(1.0))
    self._latest = first
    self._held_until = 0.0

  def next_at(self) -> float:
    """Returns when the next turn is due; infinity if no endpoint waits for one."""
    return max(self._held_until, min(self._due_at.values(), default=math.inf))

  def take(self, now: float) -> int:
    """Returns the endpoint whose turn is next."""
    self._latest = min(self._due_at, key=self._due_at.__getitem__)
    del self._due_at[self._latest]
    self._held_until = now + self.head_start
    return self._latest

  def end(self, index: int, now: float, *, may_pass: bool) -> None:
    """Notes a failure. If that may pass, the endpoint gets another turn after a pause."""
    if index == self._latest:
      self._held_until = now
    if may_pass:
      self._due_at[index] = now + next(self._pauses[index])

  def put_off(self, index: int, until: float) -> None:
    """Gives back a turn that could not be used."""
    self._due_at[index], self._held_until = -math.inf, until
