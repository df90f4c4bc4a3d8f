"""An operator who does what `slipctl status` advises at the hub, and nothing else."""

import re
import shutil
from datetime import datetime
from pathlib import Path
from typing import List, Optional

from tests.faults.table.client import refusal_of
from tests.faults.table.machine import Machine, wait_until_none
from tests.faults.table.sites import SECONDS_MAX, Site, Struck
from tests.faults.table.till import SET_ASIDE
from tests.faults.table.workload import PRECIOUS, Workload
from tests.harness import edges
from tests.harness.cluster import kv

_NOTICE = "This notice ends by itself after a day."


class Operator:
  """Each method of ADVICE gets the machine that is meant, and returns whether it did anything."""

  def __init__(self, site: Site, workload: Workload):
    self._site, self._workload = site, workload
    self.deeds: List[str] = []
    self.commands_at_edge: List[str] = []
    self.has_seen_a_notice = False  # One that asks for nothing, and ends after a day.

  def follow_advice(self, seconds: float):
    """Returns when no machine has anything to do. It asks again after each kind of deed.

    A deed takes time too, so each that is new starts the wait over. One that is repeated does not.
    """
    known_deeds = set(self.deeds)

    def tasks_without_a_new_deed() -> str:
      tasks = self._act()
      return tasks if set(self.deeds) == known_deeds else ""

    wait_until_none(tasks_without_a_new_deed, seconds)
    if set(self.deeds) != known_deeds:
      self.follow_advice(seconds)

  def end_accident(self):
    """Does what an operator would who knew the cause."""
    for machine in self._site.struck:
      for deed in (self.set_clocks, self.give_room, self.renew_certificate, self.start):
        deed(machine)

  def _act(self) -> str:
    all_tasks = self._site.tasks_at_the_hub()
    tasks = [(machine, task) for machine, task in all_tasks if _NOTICE not in task]
    self.has_seen_a_notice |= tasks != all_tasks
    for pattern, deed in ADVICE:
      meant = {}
      for speaker, task in tasks:
        if match := re.search(pattern, task):
          words = match.groupdict()
          name = words.pop("name", None) or "this node"
          # A node that has just woken may name a member that was removed meanwhile. Nothing can be
          # done about that, so the task must go by itself.
          if name != "this node" and all(each.name != name for each in self._site.machines):
            continue
          meant[speaker if name == "this node" else self._site.named(name), *words.values()] = words
      deed_count = len(self.deeds)
      for (machine, *_), words in meant.items():
        if deed(self, machine, **words):
          self.deeds.append(f"{deed.__name__} at {machine}")
      if len(self.deeds) > deed_count:
        break
    return " | ".join(f"{machine} says: {task}" for machine, task in tasks)

  def _type(self, machine: Machine, *arguments: str):
    if machine is self._site.edge:
      self.commands_at_edge.append(f"slipctl {' '.join(arguments)}")
    machine.type(*arguments)

  def _is_past(self, time: Optional[str]) -> bool:
    return bool(time) and datetime.fromisoformat(f"{time}Z").timestamp() < self._site.clock.now()

  def set_clocks(self, _: Machine) -> bool:
    wrong = [machine for machine in self._site.machines if machine.clock_error_seconds]
    if wrong:
      self._site.set_clock_error(wrong, 0)
    return bool(wrong)

  def give_room(self, machine: Machine) -> bool:
    return machine.disk.give_room()

  def mend_disk(self, machine: Machine) -> bool:
    return machine.disk.mend()

  def renew_certificate(self, machine: Machine) -> bool:
    if not machine.has_short_certificate:
      return False
    self._site.renew_certificate(machine)
    return True

  def start(self, machine: Machine) -> bool:
    if machine.is_frozen:
      machine.thaw()
    elif not machine.is_running and not machine.last_words:
      machine.boot()
    else:
      return False
    return True

  def accept_data_loss(self, machine: Machine) -> bool:
    if machine is self._site.edge:
      self.commands_at_edge.append("slipstreamd --accept-data-loss")
    machine.boot("--accept-data-loss")
    return True

  def accept_loss(self, machine: Machine, loss: str) -> bool:
    """The advice holds only if no copy is left."""
    if self._site.kind != Struck.LONE:
      return False
    self._type(machine, "accept-loss", loss)
    return True

  def give_up_unnamed_keys(self, machine: Machine) -> bool:
    machine.stop()
    (machine.disk.data / "index").unlink(missing_ok=True)
    return self.accept_data_loss(machine)

  def give_up_keys(self, machine: Machine, keys: str) -> bool:
    # The advice holds only for a key that no other member has.
    if machine in self._site.voters and len(self._site.voters) > 1:
      return False
    for key in re.findall(r'"([^"]+)"', keys):
      self._type(machine, "delete", key)
    return True

  def put_again(self, machine: Machine) -> bool:
    """The application knows a damaged key by the error of its reads."""
    client = self._workload.clients[machine]
    keys = [key for key in PRECIOUS if "RECORD_DAMAGED" in refusal_of(client.get, key, "one")]
    for key in keys:
      client.put(key)
    return bool(keys)

  def restart(self, machine: Machine) -> bool:
    if machine is self._site.edge:
      self.commands_at_edge.append("a restart")
    machine.stop()
    machine.boot()
    return True

  def resume_mirror(self, machine: Machine, prefix: str) -> bool:
    """A node may name a stop that has just ended, and another the same one."""
    hub = (self._site.sound_voters or self._site.voters)[0]
    return hub.slipctl("mirror", "resume", prefix, f"--edge={machine.name}", "--prefer=edge",
                       "--yes", f"--timeout={SECONDS_MAX}s").code == 0

  def take_replaced_values(self, machine: Machine, prefix: str) -> bool:
    """The till may replace more meanwhile, so only the keys that were read are deleted."""
    values = edges.values(machine, prefix.encode())
    if prefix.encode() == SET_ASIDE:
      self._workload.till.taken.update(values.values())
    for key in values:
      machine.delete(key, level=kv.LEVEL_ALL)
    return bool(values)

  def apply_again(self, _: Machine) -> bool:
    """The version of any other apply must arrive by itself."""
    folder = self._workload.folder
    return folder.is_in_doubt and not folder.apply()

  def start_over(self, machine: Machine, until: str) -> bool:
    if self._is_past(until) or f"start_over at {machine}" in self.deeds:
      return False
    self._type(machine, "member", "start-over", "--yes")
    return True

  def import_unconfirmed(self, machine: Machine, path: str) -> bool:
    self._type(machine, "import", path)
    Path(path).unlink()
    wait_until_none(lambda: machine.report().collection.unconfirmed_file, SECONDS_MAX)
    return True

  def delete_folder(self, _: Machine, path: str) -> bool:
    if not Path(path).exists():  # The node has yet to notice that it is gone.
      return False
    shutil.rmtree(path)
    return True

  def move_to_new_cluster(self, machine: Machine, until: Optional[str]) -> bool:
    if self._is_past(until) or any(deed.startswith("move_to_new") for deed in self.deeds):
      return False
    site, keys = self._site, str(self._site.folder / "export.jsonl")
    members = [machine] if machine is site.edge else site.voters
    self._type(machine, "export", keys)
    for member in members:
      member.stop()
      member.disk.replace()
    for member in members:
      member.start()
    site.wait_for_votes()
    self._type(machine, "import", keys, "--level=all")
    return True


_NAME = r"(?P<name>this node|\w+)"
_UNTIL = r"takes writes again from (?P<until>\S+ \S+) UTC"
# The words of each advice, and what follows them. The more harmless ones come first.
ADVICE = (
    (r"[Ss]et (the wrong one|it|them|this clock|the clocks of all members) right|never set; set it",
     Operator.set_clocks),
    (r"compare their clocks", Operator.set_clocks),
    (rf"[Tt]he disk of {_NAME} is (nearly )?full; give it room", Operator.give_room),
    (r"This node's disk is nearly full", Operator.give_room),
    (rf"The disk is nearly full at the edge {_NAME}\. Give it room", Operator.give_room),
    (rf"The certificate has ended at the edge {_NAME}\. Copy a new", Operator.renew_certificate),
    (rf"The hub does not hear from the edge {_NAME}", Operator.start),
    (rf"[Tt]he disk of {_NAME} reports errors.*mend", Operator.mend_disk),
    (r"this node's records are missing.*mend the disk first", Operator.mend_disk),
    (rf"the certificate of {_NAME} .*slipctl cert renew", Operator.renew_certificate),
    (r"This node's certificate .*slipctl cert renew|cannot reach .* its certificate expired",
     Operator.renew_certificate),
    (r"^(?P<name>\w+) \(\S+\) has (not|never) answered.*Start it", Operator.start),
    (r"Damaged: (?P<keys>.*?)\. If .*give it up with slipctl delete", Operator.give_up_keys),
    (r"Nobody else has a copy: .* or put the values again", Operator.put_again),
    (r"`slipctl accept-loss (?P<loss>\w+)`", Operator.accept_loss),
    (r"cannot even be named, stop the node, remove the file index", Operator.give_up_unnamed_keys),
    (r"--accept-data-loss", Operator.accept_data_loss),
    (r"restart this node to end this notice", Operator.restart),
    (r'of "(?P<prefix>[^"]+)" is stopped.*slipctl mirror resume --edge (?P<name>\w+)',
     Operator.resume_mirror),
    (r'has set aside .* slipctl scan "(?P<prefix>[^"]+)" at the hub, and delete',
     Operator.take_replaced_values),
    (r"The present version of .* does not run yet", Operator.apply_again),
    (rf"{_UNTIL}.*at once after `slipctl member start-over`", Operator.start_over),
    (r"slipctl import (?P<path>\S+) if they are wanted", Operator.import_unconfirmed),
    (r"has set data aside .* in (?P<path>\S+); take", Operator.delete_folder),
    (rf"({_UNTIL}.*)?`slipctl export`, and import them into a new cluster",
     Operator.move_to_new_cluster),
)
