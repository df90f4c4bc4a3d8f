#!/usr/bin/python3
"""An operator follows docs/operating.md, security.md and backups.md, while clients use the cluster.

One cluster goes through all procedures. What each has brought about is seen from outside: by the
certificate that a port shows, by who gets in, and by a scrape. After each, no write has failed or
is lost, and the watcher is current. A new procedure gets a method here, or the second test fails.
"""

import contextlib
import http.client
import json
import re
import shutil
import socket
import ssl
import time
from pathlib import Path

from tests import harness
from tests.harness import hosts, manual, network, wait_until
from tests.procedures import clients

GRPC_PORT = 7400
ADMIN_PORT = 7480
SECONDS_MAX = harness.CONVERGE_SECONDS_MAX
SNAPSHOT_OF_THE_PAGE = "backups/slip-20260131T120000Z-0123456789abcdef"

# In the order in which they are gone through, each with the method of ProceduresTest that does so.
PROCEDURES = {
    ("guides/cluster", "Start the cluster"): "start",
    ("operating", "Check the cluster"): "look",
    ("security", "Renew a certificate"): "renew",
    ("security", "Revoke a client"): "revoke_a_client",
    ("security", "Revoke a member"): "revoke_a_member",
    ("security", "Replace the authority"): "replace_the_authority",
    ("operating", "Restart one node after the other"): "restart_in_turn",
    ("operating", "Add a node"): "add_a_node",
    ("operating", "Remove a node"): "remove_a_node",
    ("backups", "Fetch a backup"): "fetch_a_backup",
    ("backups", "Copy a backup to S3"): "copy_to_s3",
    ("backups", "Look into a backup"): "look_into_the_backup",
    ("backups", "Undo a mistake"): "undo_a_mistake",
    ("backups", "Restore a lost cluster"): "restore",
    ("operating", "When an alert fires"): "look_from_a_host",
    ("operating", "Replace a node"): "replace_a_node",
    ("operating", "Add a non-voter"): "add_a_non_voter",
    ("operating", "Go on without a majority"): "go_on_without_a_majority",
}
TYPED_ELSEWHERE = {
    # tests/integration/packages/install_test.py
    ("operating", "Install"), ("backups", "Fetch one every day"),
    # tests/security/page_test.py
    ("security", "Make certificates"), ("security", "The status page in a browser"),
    ("security", "Clients in other languages"),
}


class ProceduresTest(harness.TestCase):

  def test_the_cluster_serves_through_every_procedure(self):
    self.site = hosts.Site(Path(self.directory), ["n1", "n2", "n3", "n4", "n5", "n6"])
    self.addCleanup(self.site.close)
    self.members = ["n1", "n2", "n3"]
    try:
      for (page, heading), method in PROCEDURES.items():
        begin = time.monotonic()
        getattr(self, method)(*manual.steps(page, heading))
        self.assert_all_is_well()
        print(f"{heading}: {time.monotonic() - begin:.1f} s, "
              f"{len(self.writer.acknowledged)} writes so far", flush=True)
    except AssertionError:
      for host in self.site.hosts.values():
        print(f"{host.name}:", *host.log().splitlines()[-20:], sep="\n")
      raise

  def test_no_example_of_the_pages_is_left_out(self):
    sections = {(page, heading) for page in ("operating", "security", "backups")
                for heading in manual.headings_with_examples(page)}
    sections.add(("guides/cluster", "Start the cluster"))
    self.assertEqual(sections, PROCEDURES.keys() | TYPED_ELSEWHERE)

  # What the operator does.

  def follow(self, *steps: manual.Step) -> str:
    """Returns what the last step has printed."""
    for step in steps:
      names = step.host_names(self.members)
      if names:
        said = "".join(self.follow_on(name, step) for name in names)
      else:
        # Nobody is there to be asked.
        asking = r"(?m)^slipctl (member (add|remove|replace)|snapshot revert) .*"
        said = self.site.type(re.sub(asking, r"\g<0> --yes", step.text))
    return said

  def follow_on(self, name: str, step: manual.Step) -> str:
    host = self.site.hosts[name]
    if step.language == "toml":
      host.configure(step.text)
      return ""
    self.site.copy_to_host(name)
    return host.type(step.text.replace("n1/", f"{name}/"))

  def keep_copy(self, directory: str) -> str:
    """Returns the name of a copy, which stays as the directory is now."""
    copy = f"{directory}.{time.monotonic_ns()}"
    shutil.copytree(self.site.home / directory, self.site.home / copy)
    return copy

  def start_writer(self, written: dict):
    self.writer = clients.Writer(self.site.home / "app", written)
    self.addCleanup(self.writer.close)

  def start(self, certificates, settings, install, first_key):
    self.settings, self.install = settings, install
    self.follow(certificates, settings, install, first_key)
    self.site.type("slipctl cert client app --role writer --ca-dir ca --out app")
    self.watcher = clients.Watcher(self.site.home / "app", self.site.home / "watch.log")
    self.addCleanup(self.watcher.close)
    self.start_writer(written={})

  def look(self, commands):
    self.assertIn("nothing to do", self.follow(commands))

  def renew(self, *steps):
    before, pids = self.shown("n1", GRPC_PORT), self.pids()
    self.follow(*steps)
    self.await_certificates_shown()
    self.assertNotEqual(self.shown("n1", GRPC_PORT), before)
    self.assertEqual(self.pids(), pids)

  def revoke_a_client(self, revoke, install, make_anew):
    # The application has to stay, so the steps are typed for a client of another name.
    revoke, make_anew = (step._replace(text=re.sub(r"\bapp\b", "gone", step.text))
                         for step in (revoke, make_anew))
    self.site.type("slipctl cert client gone --role writer --ca-dir ca --out gone")
    lost = self.keep_copy("gone")
    self.assertEqual(self.who_lets_in(lost), self.members)
    self.follow(revoke, install)
    wait_until(lambda: self.who_lets_in(lost) == [], SECONDS_MAX,
               "the revoked client is locked out")
    self.follow(make_anew)
    self.assertEqual((self.who_lets_in("gone"), self.who_lets_in(lost)), (self.members, []))
    self.follow(revoke, install)  # Or the next authority would have to take it over.

  def revoke_a_member(self, revoke, install, make_anew, install_anew):
    # An accomplice of the revoked node, who has not got the list.
    accomplice = self.keep_copy("app")
    self.follow(revoke, install)
    wait_until(lambda: all(self.scrape(name)['slipstream_peer_up{peer="n3:7400"}'] == 0
                           for name in ("n1", "n2")), SECONDS_MAX, "the others have dropped n3")
    self.assertEqual(self.slipctl("n3", "put", "from n3", "1", client=accomplice).code, 0)
    self.assertEqual(self.slipctl("n1", "put", "for n3", "1", "--level=quorum").code, 0)
    self.await_exchanges("n3")
    self.assertEqual(self.slipctl("n1", "get", "from n3", "--level=quorum").code, harness.NOT_FOUND)
    self.assertEqual(self.slipctl("n3", "get", "for n3", client=accomplice).code, harness.NOT_FOUND)
    self.follow(make_anew, install_anew)
    self.await_certificates_shown()

  def replace_the_authority(self, *steps):
    former, pids = self.keep_copy("app"), self.pids()
    old_authority = (self.site.home / "app/ca.crt").read_text()
    for on_the_desk, on_the_hosts in zip(steps[::2], steps[1::2]):
      self.follow(on_the_desk, on_the_hosts)
      self.await_certificates_shown()
      self.assert_all_is_well()
    self.assertNotIn(old_authority, (self.site.home / "app/ca.crt").read_text())
    # It believes the nodes, so it is they who refuse.
    shutil.copy(self.site.home / "app/ca.crt", self.site.home / former)
    with (self.site.home / former / "ca.crt").open("a") as file:
      file.write(old_authority)
    wait_until(lambda: self.who_lets_in(former) == [], SECONDS_MAX,
               "the old authority counts no more")
    self.assertEqual(self.pids(), pids)

  def restart_in_turn(self, restart, wait):
    pids = self.pids()
    for name in self.members:
      self.follow_on(name, restart)
      self.follow(wait)
    self.assertFalse(set(self.pids()) & set(pids))

  def set_up_host(self, name: str, settings: manual.Step):
    self.follow_on(name, settings)
    self.follow_on(name, self.install)

  def make_certificate(self, name: str):
    self.follow(self.certificate._replace(text=self.certificate.text.replace("n4", name)))

  def add_a_node(self, certificate, add):
    self.certificate, pids = certificate, self.pids()
    self.follow(certificate)
    self.set_up_host("n4", self.settings)
    self.follow(add)
    self.assertEqual(self.pids(), pids)
    self.members.append("n4")
    self.await_roles(n1="voter", n2="voter", n3="voter", n4="voter")
    self.assertEqual(self.slipctl("n4", "put", "of four", "1", "--level=all").code, 0)

  def remove_a_node(self, remove, switch_off):
    self.follow(remove, switch_off)
    self.members.remove("n4")
    self.await_roles(n1="voter", n2="voter", n3="voter")
    self.assertEqual(self.slipctl("n1", "put", "of three", "1", "--level=all").code, 0)
    self.assertNotIn("n4", " ".join(self.scrape("n1")))

  def replace_a_node(self, empty, wait, replace):
    node_id = self.slipctl("n3", "status", "-o", "json").json["node_id"]
    written = self.writer.acknowledged.copy()
    self.follow(empty)
    wait_until(lambda: self.ask("n3", "/readyz").status == 200, SECONDS_MAX, "n3 is ready")
    self.assertLessEqual(written.items(), self.orders_at("n3").items())
    self.follow(wait)
    self.assertNotEqual(self.slipctl("n3", "status", "-o", "json").json["node_id"], node_id)

    self.lose("n3")
    self.make_certificate("n5")
    self.set_up_host("n5", self.settings)
    self.follow(replace)
    self.members.append("n5")
    self.await_roles(n1="voter", n2="voter", n3="voter")

  def add_a_non_voter(self, lines):
    self.site.put_behind_nat("n6")
    self.make_certificate("n6")
    without_peers = re.sub(r"(?m)^peers = .*\n", "", self.settings.text)
    self.set_up_host("n6", lines._replace(text=without_peers + lines.text))
    self.members.append("n6")
    self.await_roles(n1="voter", n2="voter", n3="voter", n6="non-voter")
    self.assertEqual(self.slipctl("n6", "put", "at the edge", "1", "--level=all").code, 0)

  def go_on_without_a_majority(self, force):
    self.writer.close()
    self.assertEqual(self.writer.failures, [])
    self.site.type("slipctl wait --converged")
    self.lose("n2")
    self.lose("n5")  # It has taken the place of n3.
    self.await_roles(n1="voter", n2=None, n3=None, n6="non-voter")
    self.follow(force._replace(text=force.text.replace("n3:", "n5:")))
    self.await_roles(n1="voter", n6="non-voter")
    self.start_writer(written=self.writer.acknowledged)

  def lose(self, name: str):
    self.site.hosts[name].type("systemctl stop slipstream")
    self.members.remove(name)

  def fetch_a_backup(self, fetch, save):
    self.users = {f"user:{number}": f"name {number}" for number in range(500)}
    (self.site.home / "users.tsv").write_text(
        "".join(f"{key}\t{value}\n" for key, value in self.users.items()))
    self.site.type("slipctl import users.tsv")
    self.saved = self.writer.acknowledged.copy()
    self.site.type("slipctl wait --converged")
    for _ in ("the first time", "and again"):
      listed = self.follow(fetch)
      self.follow(save)
    _, self.snapshot = sorted((self.site.home / "backups").glob("slip-*"))
    self.assertIn(self.snapshot.name, listed)

  def copy_to_s3(self, there_and_back):
    # The folder "s3:/BUCKET" stands in for the bucket.
    aws = 'mkdir -p s3:/BUCKET; aws() { cp -r "$3" "$4"; }\n'
    self.follow(there_and_back._replace(text=aws + there_and_back.text))

  def with_the_backup(self, step: manual.Step) -> manual.Step:
    return step._replace(text=step.text.replace(SNAPSHOT_OF_THE_PAGE, str(self.snapshot)))

  def look_into_the_backup(self, get):
    self.site.type("slipctl put greeting later --level all")
    self.assertEqual(self.follow(self.with_the_backup(get)), "hello\n")

  def undo_a_mistake(self, revert):
    # The first time, n3 is away with the keys; the second time, with their tombstones.
    n3, mistake = self.site.hosts["n3"], "slipctl delete --prefix user: --yes --level "
    for before, after in (("", mistake + "quorum"), (mistake + "all", "")):
      self.site.type(before)
      n3.type("systemctl stop slipstream")
      self.site.type(after)
      self.assertEqual(self.keys_at("n1", "user:"), {})
      self.follow(self.with_the_backup(revert))
      n3.type("systemctl start slipstream")
      self.site.type("slipctl wait --converged")
      for name in self.members:
        self.assertEqual(self.keys_at(name, "user:"), self.users, name)
        self.assertEqual(self.slipctl(name, "get", "greeting").text, "later\n", name)

  def restore(self, restore, start):
    self.writer.close()
    self.watcher.await_keys(self.writer.acknowledged)
    later = max(self.writer.acknowledged)
    for name in self.members:
      shutil.copytree(self.snapshot, self.site.hosts[name].snapshots / "last")
    self.follow(restore, restore, start)
    self.site.type("slipctl wait --converged")
    restored = self.orders_at("n1")
    self.assertLessEqual(self.saved.items(), restored.items())
    self.assertNotIn(later, restored)
    self.assertEqual(self.writer.failures, [])
    self.start_writer(written=restored)

  def look_from_a_host(self, commands):
    self.assertEqual(self.follow(commands).count("nothing to do"), len(self.members))

  # What is seen from outside.

  def pids(self) -> list:
    return [self.site.hosts[name].pid() for name in self.members]

  def slipctl(self, name: str, *arguments: str, client: str = "app") -> harness.Result:
    return harness.slipctl(*arguments, "--timeout=30s", f"--tls-dir={self.site.home / client}",
                           endpoint=f"{name}:{GRPC_PORT}")

  def orders_at(self, name: str) -> dict:
    return self.keys_at(name, clients.PREFIX)

  def keys_at(self, name: str, prefix: str) -> dict:
    done = self.slipctl(name, "scan", prefix, "-o", "json")
    self.assertEqual(done.code, 0, done)
    return {item["key"]: item["value"] for item in map(json.loads, done.text.splitlines())}

  def who_lets_in(self, client: str) -> list:
    return [name for name in self.members
            if self.slipctl(name, "get", "greeting", client=client).code == 0]

  def tls(self) -> ssl.SSLContext:
    files = self.site.home / "admin"
    context = ssl.create_default_context(cafile=files / "ca.crt")
    context.load_cert_chain(files / "tls.crt", files / "tls.key")
    return context

  def shown(self, name: str, port: int) -> bytes:
    """Returns the certificate that a port shows."""
    context = self.tls()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_alpn_protocols(["h2" if port == GRPC_PORT else "http/1.1"])
    with context.wrap_socket(socket.create_connection((name, port))) as connection:
      return connection.getpeercert(binary_form=True)

  def await_certificates_shown(self):
    for name in self.members:
      made = ssl.PEM_cert_to_DER_cert((self.site.home / name / "tls.crt").read_text())
      wait_until(lambda: self.shown(name, GRPC_PORT) == self.shown(name, ADMIN_PORT) == made,
                 SECONDS_MAX, f"{name} shows its new certificate")

  def ask(self, name: str, path: str) -> harness.Answer:
    connection = http.client.HTTPSConnection(name, ADMIN_PORT, context=self.tls())
    with contextlib.closing(connection):
      return harness.ask(connection, "GET", path)

  def scrape(self, name: str) -> dict:
    samples = (line.rsplit(" ", 1) for line in self.ask(name, "/metrics").body.decode().splitlines()
               if not line.startswith("#"))
    return {series: float(value) for series, value in samples}

  def await_exchanges(self, stranger: str):
    """Waits until the members beside `stranger` have compared their roots a few times."""
    name = next(name for name in self.members if name != stranger)

    def count():
      return sum(value for series, value in self.scrape(name).items()
                 if series.startswith("slipstream_calls_total") and "ExchangeRoots" in series
                 and 'code="OK"' in series)

    goal = count() + 4
    wait_until(lambda: count() >= goal, SECONDS_MAX, "some exchanges")

  def await_roles(self, **roles):
    """Waits until all members know each other in these roles. None: it is not ready."""

    def roles_at(name: str) -> dict:
      members = self.slipctl(name, "member", "list", "-o", "json").json["members"]
      return {member["member_name"].removesuffix(f"-{GRPC_PORT}"):
              member["role"] if member["phase"] == "ready" else None
              for member in members if member["role"] != "outside"}

    for name in self.members:
      wait_until(lambda: roles_at(name) == roles, SECONDS_MAX, f"{name} knows {roles}")

  def assert_all_is_well(self):
    self.writer.await_progress()
    self.assertEqual(self.writer.failures, [])
    written = self.writer.acknowledged.copy()
    self.site.type("slipctl wait --converged")
    self.watcher.await_keys(written)
    for name in self.members:
      self.assertLessEqual(written.items(), self.orders_at(name).items(), name)
      wait_until(lambda: self.scrape(name)["slipstream_ready"] == 1, SECONDS_MAX,
                 f"{name} is ready")
      ends = harness.run(["openssl", "x509", "-inform", "DER", "-noout", "-enddate"],
                         stdin=self.shown(name, GRPC_PORT)).text.strip().removeprefix("notAfter=")
      self.assertEqual(self.scrape(name)["slipstream_certificate_expiry_timestamp_seconds"],
                       ssl.cert_time_to_seconds(ends))


if __name__ == "__main__":
  network.become_router()
  harness.main()
