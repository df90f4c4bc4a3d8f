#!/usr/bin/python3
"""Nodes and edges of the last release run beside those of this tree, and are upgraded one by one.

`tools/test.sh --all --stage=upgrade` gets that release's daemon, and runs this.
"""

import argparse
import contextlib
import itertools
import os
import shutil
import ssl
from pathlib import Path

from tests import harness
from tests.faults import redis_load
from tests.faults.bulk_load import BulkLoad
from tests.faults.load import UNKNOWN_AT_STOP, PatientLoad, SessionLoad
from tests.faults.serial_load import SerialLoad
from tests.harness import cluster, edges, ports
from tests.harness.cluster import kv, wait_for_outcome

# A node's Redis port has the number of its gRPC port, at this address of the loopback.
REDIS_HOST = "127.0.0.2"


class Sessions(SessionLoad):
  tolerated = UNKNOWN_AT_STOP


class SerialCalls(SerialLoad):
  tolerated = UNKNOWN_AT_STOP


class UpgradeTestCase(edges.MirrorTestCase):

  def cert(self, *arguments):
    done = harness.slipctl("cert", *arguments, "--ca-dir", self.path("ca"))
    self.assertEqual(done.code, 0, done)

  def start_with_certificates(self, flags_of=lambda endpoint: ()):
    """Returns three released nodes that vote."""
    self.cert("init")
    self.cert("client", "app", "--role", "admin", "--out", self.path("app"))
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    nodes = []
    for name, endpoint in zip(("n1", "n2", "n3"), endpoints):
      certificates = self.path(f"tls-{name}")
      self.cert("node", name, "--host", f"127.0.0.1,{REDIS_HOST}", "--out", certificates)
      node = cluster.SecureNode(self.path(name), self.path("app"), name=name, listen=endpoint,
                                peers=",".join(endpoints),
                                flags=(*cluster.FLAGS, f"--tls-dir={certificates}",
                                       *flags_of(endpoint)))
      self.addCleanup(node.discard)
      node.program = (released,)
      nodes.append(node.start())
    cluster.wait_for_votes(nodes)
    return nodes

  def restart(self, node, program: tuple = cluster.Node.program):
    self.assertEqual(node.stop(), 0)
    node.program = program
    node.start()

  def upgrade(self, node, nodes, load):
    """No call may fail but those to `node`, until it counts again."""
    others = [other for other in nodes if other is not node]
    version = node.report().program_version
    load.wait_for_progress(nodes, 20)
    self.assertEqual(load.take_errors(nodes), [], f"before {node.name}")
    self.assertEqual(node.stop(), 0)
    load.wait_for_progress(others, 20)
    node.program = cluster.Node.program
    node.start()
    self.assertNotEqual(node.report().program_version, version)
    self.wait_until_converged(node)
    load.wait_for_progress(nodes, 2)
    load.take_errors([node])
    self.assertEqual(load.take_errors(others), [], f"while {node.name} restarts")

  def upgrade_under_load(self, nodes, after_each=lambda node: None) -> PatientLoad:
    """Returns the load, for assert_nothing_is_lost. That takes a cluster to which nobody writes."""
    cluster.wait_for_roles(nodes, n1="voter", n2="voter", n3="voter")
    with PatientLoad(nodes) as load, Sessions(nodes) as sessions, SerialCalls(nodes) as serial:
      serial.wait_for_progress(nodes, 20)
      for node in nodes:
        self.upgrade(node, nodes, load)
        sessions.wait_for_progress(nodes, 20)
        serial.wait_for_progress(nodes, 20)
        after_each(node)
      self.assertEqual(load.take_errors(nodes), [])
    serial.read_all(nodes[0])
    self.assertEqual(serial.findings(), {})
    return load

  def wait_until_converged(self, node):
    done = node.slipctl("wait", "--converged", f"--timeout={cluster.SECONDS_MAX}s")
    self.assertEqual(done.code, 0, done)

  def assert_nothing_is_lost(self, nodes, load):
    for node in nodes:
      load.check_all(node)
    cluster.wait_for_agreement(nodes[0])
    self.assert_no_faults(nodes)


class MixedPairTest(UpgradeTestCase):
  """Two members, one of each version."""

  def test_each_repairs_the_other_after_an_absence_and_after_a_loss(self):
    old, new = self.members([f"127.0.0.1:{port}" for port in harness.free_ports(2)])
    old.program = (released,)
    values = {b"key %d" % number: b"first" for number in range(1000)}
    old.start()
    new.start().kv.BatchWrite(kv.BatchWriteRequest(operations=[
        kv.Operation(kind=kv.OPERATION_KIND_PUT, key=key, value=value)
        for key, value in values.items()]), timeout=cluster.SECONDS_MAX)
    losses = (lambda node: None,
              lambda node: Path(node.directory, "marks").unlink(missing_ok=True),
              lambda node: shutil.rmtree(node.directory))
    cases = itertools.product(losses, ((old, new), (new, old)))
    for number, (lose, (absent, present)) in enumerate(cases):
      cluster.wait_for_agreement(new)
      self.assertEqual(absent.stop(), 0)
      lose(absent)
      changed, deleted = b"key %d" % (2 * number), b"key %d" % (2 * number + 1)
      values.update({changed: b"second", deleted: b""})
      present.put(changed, b"second")
      present.delete(deleted)
      absent.start()
      cluster.wait_for_agreement(new)
      for node in (old, new):
        self.assertEqual([item.value for item in node.multi_get(list(values)).items],
                         list(values.values()), f"{node.name}, case {number}")

  def test_each_version_changes_the_lists_and_sorted_sets_of_the_other(self):
    old, new = nodes = self.members([f"127.0.0.1:{port}" for port in harness.free_ports(2)])
    redis_flags = ("--redis-listen=127.0.0.1:0", "--redis-keys=*=local")
    old.program, new.program = (released, *redis_flags), (*new.program, *redis_flags)
    cluster.wait_for_votes([node.start() for node in nodes])
    pushed = []
    for node in (old, new, old, new):
      with contextlib.closing(ports.Client(ports.port_of(node))) as client:
        harness.wait_until_none(lambda: {client("ping")} - {"+PONG"})
        pushed.append(b"%d" % len(pushed))
        self.assertEqual(client.pipeline(("rpush", "l", pushed[-1]), "lrange l 0 -1",
                                         ("zadd", "z", -len(pushed), pushed[-1]), "zrange z 0 -1"),
                         [len(pushed), pushed, 1, pushed[::-1]], node.name)
      cluster.wait_for_agreement(new)


class ClusterTest(UpgradeTestCase):

  def test_every_level_and_the_redis_port_are_served_throughout(self):
    added = harness.slipctl("user", "add", "web", "--write=redis/0/",
                            f"--users-file={self.path('users')}")
    self.assertEqual(added.code, 0, added)
    nodes = self.start_with_certificates(lambda endpoint: (
        f"--redis-listen={REDIS_HOST}:{endpoint.split(':')[1]}", redis_load.RULES,
        f"--redis-users={self.path('users')}"))
    tls = ssl.create_default_context(cafile=self.path("app/ca.crt"))

    def assert_only_its_client_has_failed(node):
      redis.wait_for_progress(nodes, 5)
      redis.take_errors([node])
      self.assertEqual(redis.take_errors(nodes), [], f"while {node.name} restarts")
      with contextlib.closing(redis.connect(node)) as client:
        harness.wait_until_none(lambda: {client("zadd", node.name, 1, "a")} - {1})

    with redis_load.RedisLoad(nodes, tls, added.text.strip()) as redis:
      redis.wait_for_progress(nodes, 5)
      self.assertEqual(redis.take_errors(nodes), [])
      load = self.upgrade_under_load(nodes, assert_only_its_client_has_failed)
    self.assertEqual(redis.take_errors(nodes), [])
    self.assert_nothing_is_lost(nodes, load)
    for node in nodes:
      redis.check_all(node)

  def test_a_limited_client_gets_no_more_than_its_grants_at_either_version(self):
    nodes = self.start_with_certificates()
    self.cert("client", "shop", "--write=shop/", "--out", self.path("shop"))
    with PatientLoad(nodes) as load:
      self.upgrade(nodes[0], nodes, load)
    taken = [(node.name, key) for node in nodes[:2] for key in ("shop/a", "billing/a")
             if harness.slipctl("put", key, "1", endpoint=node.endpoint,
                                SLIPCTL_TLS_DIR=self.path("shop")).code == 0]
    self.assertEqual(taken, [("n1", "shop/a"), ("n2", "shop/a")])

  def test_an_upgraded_cluster_goes_back_node_by_node(self):
    nodes = self.start_with_certificates()
    with PatientLoad(nodes) as load:
      for program, node in itertools.product((cluster.Node.program, (released,)), nodes):
        self.restart(node, program)
        cluster.wait_for_votes(nodes)
        load.wait_for_progress(nodes, 20)
    self.assert_nothing_is_lost(nodes, load)

  def test_watches_and_scans_move_between_the_versions_and_know_their_keys(self):
    first, *others = nodes = self.start_with_certificates()
    cluster.wait_for_roles(nodes, n1="voter", n2="voter", n3="voter")
    for key in (b"app/a", b"app/b", b"other"):
      first.put(key, level=kv.LEVEL_ALL)

    def watch(node, prefix: bytes, token: str = "") -> str:
      call = node.kv.Watch(kv.WatchRequest(range=kv.KeyRange(prefix=prefix), token=token),
                           timeout=cluster.SECONDS_MAX)
      self.addCleanup(call.cancel)
      return next(call).token

    def scan(node, token: bytes = b"") -> list:
      return list(node.kv.Scan(kv.ScanRequest(prefix=b"app/", page_size=1, page_token=token),
                               timeout=cluster.SECONDS_MAX))

    released_token = watch(first, b"app/")
    for node in nodes:
      for source, target in itertools.permutations(nodes, 2):
        watch(target, b"app/", watch(source, b"app/"))
        self.assertEqual(len(scan(target, scan(source)[-1].next_page_token)[-1].items), 1)
      self.restart(node)
      cluster.wait_for_votes(nodes)
    watch(first, b"app/", released_token)
    wait_for_outcome("TOKEN_TOO_OLD", lambda: watch(others[0], b"", watch(first, b"app/")))

  def test_a_bulk_load_goes_on_while_each_node_is_upgraded(self):
    nodes = self.start_with_certificates()
    expected = []
    for node, writer in zip(nodes, nodes[1:] + nodes[:1]):
      with BulkLoad(writer, prefix=node.name) as load:
        load.wait_for_progress()
        self.assertEqual(node.stop(), 0)
        load.wait_for_progress()
        node.program = cluster.Node.program
        node.start()
        cluster.wait_for_votes(nodes)
        load.wait_for_progress()
      expected += load.lines()
      self.wait_until_converged(node)
    cluster.wait_for_agreement(nodes[0])
    for node in nodes:
      exported = node.slipctl("export", "--format=tsv")
      self.assertEqual(exported.code, 0, node.name)
      self.assertTrue(sorted(exported.text.splitlines()) == sorted(expected), node.name)
    self.assert_no_faults(nodes)

  def test_its_snapshot_is_listed_exported_and_reverted_to(self):
    def run(*arguments) -> harness.Result:
      done = harness.slipctl(*arguments, f"--timeout={cluster.SECONDS_MAX}s",
                             endpoint=nodes[0].endpoint)
      self.assertEqual(done.code, 0, done)
      return done

    def delete_some():
      for key in list(values)[::2]:
        nodes[0].delete(key)

    nodes = self.start_three(released)
    values = {b"key %02d" % number: b"value %d" % number for number in range(20)}
    for key, value in values.items():
      nodes[0].put(key, value)
    snapshot = run("snapshot", "save", self.path("backup"), "-o", "raw").text.strip()
    self.assertEqual(run("snapshot", "list", self.path("backup"), "-o", "raw").text.strip(),
                     snapshot)
    self.assertEqual(run("export", "--snapshot", snapshot, "--format=tsv").out,
                     b"".join(b"%s\t%s\n" % pair for pair in values.items()))
    revert = ("snapshot", "revert", snapshot, "--yes", "-o", "json", "--undo-file")
    delete_some()
    cluster.wait_for_votes(nodes)
    self.assertEqual(run(*revert, self.path("undo at old")).json["put_back"], 10)
    delete_some()
    for node in nodes:
      self.restart(node)
    cluster.wait_for_roles(nodes, n1="voter", n2="voter", n3="voter")
    cluster.wait_for_votes(nodes)
    self.assertEqual(run(*revert, self.path("undo"), "--level=all").json["put_back"], 10)
    for node in nodes:
      self.assertEqual([item.value for item in node.multi_get(list(values)).items],
                       list(values.values()))


class MirrorsTest(UpgradeTestCase):

  def test_a_hub_and_then_its_edge_are_upgraded_under_load_and_lose_nothing(self):
    hub = self.start_with_certificates()
    # A load writes keys that begin with the name of their node.
    edge = self.edge_of(hub, "shop", downloads=("config/", *(f"{node.name}/" for node in hub)))
    edge.program = (released,)
    edge.start()

    def assert_keys_cross(node, name: str):
      for source, target, key in ((node, edge, f"config/{name}"), (edge, node, f"shop/{name}")):
        source.put(key.encode(), level=kv.LEVEL_QUORUM)
        wait_for_outcome("OK", target.get, key.encode())

    def after_each(node):
      edge_load.wait_for_progress([edge], 20)
      self.assertEqual(edge_load.take_errors([edge]), [], f"while {node.name} restarts")
      assert_keys_cross(node, node.name)
      if node is hub[-1]:
        self.upgrade(edge, [edge], edge_load)
        assert_keys_cross(node, edge.name)

    self.assert_mirrored(edge, hub[0])
    with PatientLoad([edge]) as edge_load:
      hub_load = self.upgrade_under_load(hub, after_each)
    self.assertEqual(edge_load.take_errors([edge]), [])
    cluster.wait_for_agreement(hub[0])
    self.assert_mirrored(edge, hub[0])
    for load in (hub_load, edge_load):
      load.check_all(edge)
      self.assert_nothing_is_lost(hub, load)

  def test_edges_of_both_versions_follow_a_hub_through_its_upgrade(self):
    hub = self.start_with_certificates()
    old, new = self.edge_of(hub, "old"), self.edge_of(hub, "new")
    old.program = (released,)
    shops = [old.start(), new.start()]
    written = {}
    self.write_round(hub[0], shops, written)
    self.assert_copies(hub[0], shops, written)
    for node, other in zip(hub, [*hub[1:], hub[0]]):
      self.assertEqual(node.stop(), 0)
      self.write_round(other, shops, written)
      node.program = cluster.Node.program
      node.start()
      cluster.wait_for_votes(hub)
      self.assert_copies(node, shops, written)
    # No node of the old hub is left to have copied these.
    self.write_round(hub[0], shops, written)
    self.assert_copies(hub[0], shops, written)
    harness.wait_until_none(lambda: [
        edge for edge in self.ctl(hub[0], "mirror", "list", "-o", "json").json["edges"]
        if not edge["certificate_expires_at_ms"]])
    self.assertEqual(old.stop(), 0)
    self.write_round(hub[0], [new], written)
    old.program = cluster.Node.program
    self.write_round(hub[0], [old.start()], written)
    self.assert_copies(hub[0], shops, written)
    self.assert_no_faults(hub)

  def test_an_edge_is_upgraded_before_its_hub_with_uploads_that_wait(self):
    hub = self.start_with_certificates()
    edge = self.edge_of(hub, "shop")
    edge.program = (released,)
    written = {}
    self.write_round(hub[0], [edge.start()], written)
    self.assert_copies(hub[0], [edge], written)
    # Without a majority the hub takes no upload.
    for node in hub[1:]:
      self.assertEqual(node.stop(), 0)
    self.write_round(hub[0], [edge], written, level=kv.LEVEL_ONE)
    self.assertEqual(edge.stop(), 0)
    self.assertNotEqual(edges.values(hub[0], b"shop/"), written[b"shop/"])
    for node in hub[1:]:
      node.start()
    cluster.wait_for_votes(hub)
    cluster.wait_for_agreement(hub[0])
    edge.program = cluster.Node.program
    self.assert_copies(hub[0], [edge.start()], written)

  def test_a_new_disk_is_resumed_between_an_edge_and_a_hub_of_different_versions(self):
    hub = self.start_with_certificates()
    for name, program in (("new", cluster.Node.program), ("old", (released,))):
      edge = self.edge_of(hub, name)
      edge.program = program
      key, other = (f"{name}/{each}".encode() for each in ("conflict", "other"))
      edges.put_all(edge.start(), {key: b"first disk", other: b"first disk"})
      self.assert_mirrored(edge, hub[0])
      edge.kill()
      shutil.rmtree(edge.directory)
      for node in hub:
        self.assertEqual(node.stop(), 0)
      wait_for_outcome("OK", edge.start().put, key, b"second disk")
      for node in hub:
        node.program = (released,) if name == "new" else cluster.Node.program
        node.start()
      cluster.wait_for_votes(hub)
      edges.wait_for_problem(edge, f"{name}/".encode(), "this disk is new")
      self.ctl(edge, "mirror", "resume")
      self.assert_mirrored(edge, hub[0])
      self.assertEqual(edges.values(hub[0], f"{name}/".encode()),
                       {key: b"first disk", other: b"first disk"})
      self.assertEqual(list(edges.values(hub[0], f"mirror:{name}/,replaced:".encode()).values()),
                       [b"second disk"])

  def test_a_kept_upload_loses_nothing_while_its_edge_and_its_hub_are_upgraded(self):
    hub = self.start_with_certificates()
    edge = self.edge_of(hub, "shop", "--keep")
    edge.program = (released,)
    history = {}

    def upload_and_delete():
      key = b"shop/%d" % len(history)
      history[key] = key
      edge.put(key, key)
      self.ctl(edge, "wait", "--mirrored")
      edge.delete(key)

    edge.start()
    upload_and_delete()
    for node in (hub[0], edge, *hub[1:]):
      self.restart(node)
      cluster.wait_for_votes(hub)
      upload_and_delete()
    self.ctl(edge, "wait", "--mirrored")
    cluster.wait_for_agreement(hub[0])
    self.assertEqual(edges.values(hub[0], b"shop/"), history)

  def edge_of(self, hub, name: str, *upload_flags: str, downloads=("config/",)) -> cluster.Node:
    """Returns an edge that uploads NAME/, which is allowed at the hub and not started yet."""
    prefixes = (*(f"--download={prefix}" for prefix in downloads), f"--upload={name}/")
    self.ctl(hub[0], "mirror", "add", *prefixes, *upload_flags)
    self.cert("client", name, *prefixes, "--out", self.path(f"tls-{name}"))
    edge = cluster.Node(self.path(name), name=name, flags=(
        "--hub=" + ",".join(node.endpoint for node in hub),
        f"--hub-tls-dir={self.path(f'tls-{name}')}", *prefixes))
    self.addCleanup(edge.discard)
    return edge

  @staticmethod
  def write_round(hub_node, shops, written: dict, level: int = kv.LEVEL_QUORUM):
    """Each owner adds two keys, replaces one and deletes one. `written` has them by prefix."""
    owners = {b"config/": hub_node, **{f"{edge.name}/".encode(): edge for edge in shops}}
    for prefix, owner in owners.items():
      keys = written.setdefault(prefix, {})
      value = b"%d" % len(keys)
      if keys:
        deleted, _ = keys.popitem()
        owner.delete(deleted, level=level)
      for key in (prefix + b"replaced", prefix + b"kept " + value, prefix + b"doomed " + value):
        owner.put(key, value, level=level)
        keys[key] = value

  def assert_copies(self, hub_node, shops, written: dict):
    for edge in shops:
      self.assert_mirrored(edge, hub_node)
      for prefix in (b"config/", f"{edge.name}/".encode()):
        self.assertEqual(edges.values(edge, prefix), written[prefix], edge.name)


if __name__ == "__main__":
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("--released", required=True, help="the slipstreamd to upgrade from")
  released = os.path.join(os.environ.get("BUILD_WORKING_DIRECTORY", os.getcwd()),
                          cluster.take_flags(parser).released)
  harness.main()
