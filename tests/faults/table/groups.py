"""Accidents at the active node of a Redis group. Each Redis client asks its machine for that."""

from typing import Iterator, Set

from tests.faults.table.accidents import Accident
from tests.faults.table.judge import Strike
from tests.faults.table.machine import Machine, wait_until_none
from tests.faults.table.sites import SECONDS_MAX, Needs, Site
from tests.faults.table.workload import Workload


def _active_names(machine: Machine) -> Set[str]:
  return {node.name.decode() for node in machine.report().redis.group_nodes if node.is_active}


def in_a_group(blow: Accident) -> Accident:
  def accident(site: Site, workload: Workload) -> Iterator[Strike]:
    def all_name_one_node(seconds: float):
      def disagreement() -> list:
        views = [_active_names(voter) for voter in site.voters]
        return [] if all(len(view) == 1 and view == views[0] for view in views) else views

      wait_until_none(disagreement, seconds)

    wait_until_none(lambda: site.entry.slipctl("failover", f"--to={site.entry.name}").error,
                    SECONDS_MAX)
    workload.settle()
    steps = blow(site, workload)
    strike = next(steps)
    yield strike._replace(afterwards=[all_name_one_node, *strike.afterwards])
    next(steps, None)

  accident.__name__ = blow.__name__ + "_in_a_group"
  accident.__wrapped__ = blow
  accident.needs = getattr(blow, "needs", Needs())._replace(has_group=True)
  return accident
