"""The routines: what an operator or a timer does during an accident, without knowing of it.

Each is one function, which gets the seconds that it may wait. It fails by an assertion, and yields
in words what has come of it. What follows the yield is done when the accident is over.
"""

from typing import Callable, Iterator, List

from tests.faults.table.commands import AT_A_MAJORITY, Commands
from tests.faults.table.machine import wait_until_none
from tests.faults.table.sites import Site, Struck
from tests.faults.table.workload import Workload

Routine = Callable[[Site, Workload, float], Iterator[str]]

# How long a command waits where it need not succeed at once.
_TRY_SECONDS, _CHANGE_SECONDS = 5, 10


def restart(site: Site, workload: Workload, seconds: float) -> Iterator[str]:
  """A sound voter restarts if the gate allows it. It is the leader, unless that is struck."""
  leader = site.find_leader()
  peer = leader if leader in site.sound_voters else site.sound_voters[0]
  must_pass = not site.is_a_minority_struck
  gate = peer.slipctl("wait", "--converged", f"--timeout={seconds if must_pass else _TRY_SECONDS}s")
  if gate.code:
    assert not must_pass, f"the gate of a sound hub stays shut: {gate.error}"
    yield f"the gate stays shut: {gate.error.strip()}"
    return
  assert (code := peer.stop()) == 0, f"{peer} has ended with {code}"
  first, *then = site.others_than(peer)
  try:
    wait_until_none(lambda: Commands(site, workload).unserved(first, then, AT_A_MAJORITY), seconds)
  except AssertionError as error:
    raise type(error)(f"the gate has let {peer} stop, and {error}") from None
  finally:
    peer.start()
  workload.serve(site.sound_voters, seconds)
  yield f"the gate has let {peer} restart"


def _copy_out(site: Site, command: Callable, seconds: float) -> str:
  """With all endpoints, the struck one first, the command must succeed beside a sound majority."""
  machine = site.struck[0]
  alone = command(machine, seconds=_TRY_SECONDS)
  if site.is_a_minority_struck:
    wait_until_none(lambda: command(machine, site.sound_voters, _TRY_SECONDS), seconds)
  elif site.kind == Struck.ALL:
    command(machine, site.others_than(machine), _TRY_SECONDS)
  return f"at {machine} alone: {alone or 'complete'}"


def backup(site: Site, workload: Workload, seconds: float) -> Iterator[str]:
  yield _copy_out(site, Commands(site, workload).back_up, seconds)


def export(site: Site, workload: Workload, seconds: float) -> Iterator[str]:
  yield _copy_out(site, Commands(site, workload).export, seconds)


def replacement(site: Site, workload: Workload, seconds: float) -> Iterator[str]:
  """A new machine is added, and then a sound voter removed. So a majority is sound throughout.

  A struck voter that answers but cannot catch up may delay that until its accident is over.
  """
  asked = site.sound_voters[0]
  old = next(voter for voter in reversed(site.sound_voters[1:]) if voter is not site.entry)
  new = site.start_newcomer(asked)
  workload.add_client(new)

  def failure(*arguments: str) -> str:
    done = asked.slipctl("member", *arguments, "--yes", f"--timeout={_CHANGE_SECONDS}s")
    return f"member {arguments[0]} has exit code {done.code}: {done.error}" if done.code else ""

  def unfinished() -> str:
    return (failure("add", new.endpoint)
            or (failure("remove", old.name) if old.name in asked.roles() else ""))

  if is_delayed := site.is_a_minority_struck and (words := unfinished()):
    workload.serve(site.sound_voters, seconds)
    yield f"the change waits: {words.splitlines()[-1]}"
  wait_until_none(unfinished, seconds)
  site.swap(old, new)
  workload.serve(site.sound_voters, seconds)
  if not is_delayed:
    yield f"{new} has replaced {old}"


def routines_for(kind: Struck) -> List[Routine]:
  """Two of them need a voter that is not struck."""
  return [backup, export] + ([] if kind in (Struck.LONE, Struck.ALL) else [restart, replacement])
