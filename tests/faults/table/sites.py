"""The site of a cell: a hub of one or three voters with certificates, and one edge."""

import concurrent.futures
import contextlib
import enum
from pathlib import Path
from typing import Dict, Iterator, List, NamedTuple, Optional, Tuple

from tests import harness
from tests.faults.table.machine import (DEFAULT_GOSSIP_SECONDS, GROUP_FLAG, HASTY_FLAGS,
                                        HASTY_GOSSIP_SECONDS, Clock, Machine, wait_until_none)
from tests.faults.table.name_server import NameServer
from tests.harness import cluster
from tests.harness.cluster import kv
from tests.harness.ports import RULES
from tests.harness.relay import Relay

DOWNLOAD, FOLDER, UPLOAD, TILL = b"price/", b"config/", b"sale/", b"till/"
HOUR, DAY = 3600, 24 * 3600
SECONDS_MAX = 2 * cluster.SECONDS_MAX
_CERTIFICATE_SECONDS = 1000 * DAY
_SPARE = "n4"
_PREFIXES = (f"--download={DOWNLOAD.decode()}", f"--download={FOLDER.decode()}",
             f"--upload={UPLOAD.decode()}")
_TILL_FLAG = f"--upload={TILL.decode()}"


class Struck(enum.Enum):
  """Whom an accident strikes. The edge uses a struck node of the hub at first."""
  LONE = "a lone node, which is the hub"
  VOTER = "a voter that does not lead"
  LEADER = "the leader"
  EDGE = "the edge"
  ALL = "all three voters"


class Needs(NamedTuple):
  """What an accident needs of the site."""
  flags: tuple = ()  # Of all daemons.
  disk_bytes: Optional[int] = None  # Of the struck machines.
  has_real_disks: bool = False  # They are read past the page cache, but take longer.
  has_links: bool = False  # The voters reach each other through relays.
  has_names: bool = False  # The voters know each other by name, and each has a name server.
  has_till: bool = False  # The edge uploads TILL too.
  keeps: bool = False  # The hub keeps the history of that.
  has_group: bool = False  # The voters are one Redis group.
  has_sites: bool = False  # Each voter is a Redis group of its own.
  has_defaults: bool = False  # The daemons have default settings, and there is no edge.


def _tasks_of(machines: List[Machine]) -> List[Tuple[Machine, str]]:
  """An edge that is away is only a remark, but this site's is meant to run."""
  awake = [machine for machine in machines if not machine.is_frozen]
  with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
    findings = pool.map(Machine.findings, awake)
  return [(machine, task) for machine, (tasks, remarks) in zip(awake, findings)
          for task in tasks + [remark for remark in remarks if "not hear from the edge" in remark]]


class Site(contextlib.ExitStack):
  """Leaving it ends all that it has started."""

  def __init__(self, folder: Path, kind: Struck, needs: Needs):
    super().__init__()
    self.folder, self.kind, self._needs = folder, kind, needs
    self.keeps = needs.keeps
    self.gossip_seconds = DEFAULT_GOSSIP_SECONDS if needs.has_defaults else HASTY_GOSSIP_SECONDS
    self.edge: Optional[Machine] = None
    self._prefixes = _PREFIXES + (_TILL_FLAG,) * needs.has_till
    self.clock = Clock(str(folder / "true.clock"))
    self.voters: List[Machine] = []
    self.sound_voters: List[Machine] = []
    self.machines: List[Machine] = []
    self._links = {}  # By the names of who calls, and of who is called.
    self.name_servers: Dict[str, NameServer] = {}  # By the name of the voter that asks.

  def start(self):
    names = ["n1"] if self.kind == Struck.LONE else ["n1", "n2", "n3"]
    self._make_certificates(names)
    self._start_hub(names)
    leader = self.find_leader()
    self.entry = leader if self.kind != Struck.VOTER else next(
        voter for voter in self.voters if voter is not leader)
    if not self._needs.has_defaults:
      self._start_edge()
    self.struck = {Struck.EDGE: [self.edge], Struck.ALL: self.voters}.get(self.kind, [self.entry])
    self.sound_voters = [voter for voter in self.voters if voter not in self.struck]
    if self._needs.disk_bytes:
      for machine in self.struck:
        machine.disk.resize(self._needs.disk_bytes)

  @property
  def is_a_minority_struck(self) -> bool:
    """Whether the clients of the struck machine have a sound majority to turn to."""
    return self.kind in (Struck.VOTER, Struck.LEADER)

  def others_than(self, machine: Machine) -> List[Machine]:
    """Returns the further endpoints of a client of `machine`."""
    return [] if machine is self.edge else [each for each in self.voters if each is not machine]

  def named(self, name: str) -> Machine:
    return next(machine for machine in self.machines if machine.name == name)

  def links_of(self, machine: Machine) -> List[Relay]:
    return [link for ends, link in self._links.items() if machine.name in ends]

  def peer_links_of(self, machine: Machine) -> List[Relay]:
    return [link for ends, link in self._links.items()
            if machine.name in ends and "shop" not in ends]

  @contextlib.contextmanager
  def cut_off(self, machine: Machine) -> Iterator[None]:
    """Nothing passes between `machine` and the others meanwhile. Its clients still reach it."""
    for link in self.links_of(machine):
      link.is_open.clear()
    yield
    self.reconnect(machine)

  def reconnect(self, machine: Machine):
    for link in self.links_of(machine):
      link.is_open.set()

  def find_leader(self) -> Machine:
    asked = (self.sound_voters or self.voters)[0]
    cluster.wait_for_outcome("OK", asked.delete, b"none", level=kv.LEVEL_SERIAL)
    return self.named(harness.wait_until(lambda: asked.report().epoch.leader, SECONDS_MAX,
                                         "a voter leads")) if len(self.voters) > 1 else asked

  def start_newcomer(self, member: Machine) -> Machine:
    """Starts the spare machine of the hub, which asks `member` to add it."""
    return self._add_voter(_SPARE, f"--join={member.endpoint}",
                           listen=f"127.0.0.1:{harness.free_ports(1)[0]}")

  def swap(self, old: Machine, new: Machine):
    """Switches a sound voter off for good, and leads the edge to `new` in its place."""
    old.stop()
    self.machines.remove(old)
    for voters in (self.voters, self.sound_voters):
      voters[voters.index(old)] = new
    self._links["shop", old.name].target = new.endpoint

  def tasks(self) -> List[Tuple[Machine, str]]:
    """Returns what is to do by the status of each machine. One may take seconds to answer."""
    return _tasks_of(self.machines)

  def tasks_at_the_hub(self) -> List[Tuple[Machine, str]]:
    return _tasks_of(self.voters)

  def let_time_pass(self, seconds: int):
    """Moves all clocks on, so that nothing has to wait for them or to race them."""
    for clock in (self.clock, *(machine.clock for machine in self.machines)):
      clock.set(clock.offset_seconds + seconds)
    self._wait_for_clocks()

  def set_clock_error(self, machines: List[Machine], seconds: int):
    for machine in machines:
      machine.clock.set(self.clock.offset_seconds + seconds)
    self._wait_for_clocks()

  def offline(self, *arguments: str) -> harness.Result:
    """Runs a command of slipctl that needs no node."""
    done = harness.slipctl(*arguments, **self.clock.variables)
    assert done.code == 0, f"slipctl {' '.join(arguments)}: {done.error}"
    return done

  def renew_certificate(self, machine: Machine, seconds: int = _CERTIFICATE_SECONDS):
    """The machine reads its directory again by itself."""
    self._cert("renew", self._tls(machine.name), f"--valid-for={seconds}s")
    machine.has_short_certificate = seconds < _CERTIFICATE_SECONDS
    machine.certificate_ends_at = self.clock.now() + seconds

  def wait_for_votes(self):
    for voter in self.voters:
      wait_until_none(lambda: {cluster.outcome_of(voter.multi_get, [b"none"], level=kv.LEVEL_ALL)}
                      - {"OK"}, SECONDS_MAX)
    if len(self.voters) > 1:
      wait_until_none(lambda: [voter for voter in self.voters
                               if not voter.knows_all_voters_ready()], SECONDS_MAX)

  def _wait_for_clocks(self):
    wait_until_none(lambda: [machine for machine in self.machines if machine.has_missed_a_jump()],
                    SECONDS_MAX)

  def _tls(self, name: str) -> str:
    return str(self.folder / f"{name}.tls")

  def _cert(self, *arguments: str):
    self.offline("cert", *arguments, f"--ca-dir={self.folder / 'ca'}")

  def _make_certificates(self, names: List[str]):
    # They are old and last long, so that a wrong clock is not also an accident of certificates.
    self.clock.set(-30 * DAY)
    self._certificates_end_at = self.clock.now() + _CERTIFICATE_SECONDS
    self._cert("init")
    for kind, name, *flags in (("client", "admin", "--role=admin"),
                               ("client", "shop", *self._prefixes),
                               *(("node", name, f"--host=127.0.0.1,{name}.test")
                                 for name in (*names, _SPARE))):
      self._cert(kind, name, *flags, f"--valid-for={_CERTIFICATE_SECONDS}s",
                 f"--out={self._tls(name)}")
    self.clock.set(0)

  def _add(self, name: str, client_directory: Optional[str], *flags: str, **options) -> Machine:
    flags = (*(() if self._needs.has_defaults else HASTY_FLAGS), *flags, *self._needs.flags)
    machine = Machine(self.folder, name, client_directory, self.clock, self._needs.has_real_disks,
                      flags, **options)
    machine.certificate_ends_at = self._certificates_end_at
    self.callback(machine.disk.close)
    self.callback(machine.discard)
    self.machines.append(machine)
    machine.clock.set(self.clock.offset_seconds)
    if self._needs.has_names and client_directory:
      server = self.name_servers[name] = NameServer(self.folder, len(self.machines))
      self.callback(server.close)
      machine.program = (*server.prefix, *machine.program)
    return machine.start()

  def _add_voter(self, name: str, *flags: str, **options) -> Machine:
    flags += (GROUP_FLAG,) * self._needs.has_group
    flags += (f"--redis-group={name}",) * self._needs.has_sites
    return self._add(name, self._tls("admin"), f"--tls-dir={self._tls(name)}",
                     "--redis-listen=127.0.0.1:0", RULES, *flags, **options)

  def _link(self, source: str, target: str, endpoint: str) -> str:
    link = self._links[source, target] = Relay(endpoint)
    self.callback(link.close)
    return link.endpoint

  def _start_hub(self, names: List[str]):
    endpoints = {name: f"127.0.0.1:{port}"
                 for name, port in zip(names, harness.free_ports(len(names)))}
    for name in names:
      peers = [self._address(name, other, endpoint)
               for other, endpoint in endpoints.items() if other != name]
      self.voters.append(self._add_voter(name, listen=endpoints[name], peers=",".join(peers)))
    self.wait_for_votes()

  def _address(self, source: str, target: str, endpoint: str) -> str:
    """Returns where the voter `source` calls `target`, which listens at `endpoint`."""
    if self._needs.has_links:
      return self._link(source, target, endpoint)
    return endpoint.replace("127.0.0.1", f"{target}.test") if self._needs.has_names else endpoint

  def _start_edge(self):
    self.entry.type("mirror", "add", *self._prefixes)
    if self.keeps:
      self.entry.type("mirror", "add", _TILL_FLAG, "--keep")
    # Until the edge has chosen one of its addresses, all lead to the same node.
    hub = ",".join(self._link("shop", voter.name, self.entry.endpoint) for voter in self.voters)
    self.edge = self._add("shop", None, f"--hub={hub}", f"--hub-tls-dir={self._tls('shop')}",
                          "--hub-heartbeat=2s", *self._prefixes,
                          listen=f"127.0.0.1:{harness.free_ports(1)[0]}")
    self.edge.type("wait", "--mirrored")
    for voter in self.voters:
      self._links["shop", voter.name].target = voter.endpoint
