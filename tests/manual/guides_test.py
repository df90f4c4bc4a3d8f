#!/usr/bin/python3
"""A new user follows each guide in docs/guides, on hosts that are network namespaces.

Each guide begins with docs/guides/cluster.md. Every example is typed where its page says, except
those that build and install packages. tests/integration/packages tries the packages, with the
command that cluster.md must also show.
A process can set up only one site of hosts, so name one test on the command line.
"""

import json
import os
import shutil
import signal
import socket
from pathlib import Path
from typing import List

from tests import harness
from tests.harness import hosts, manual, network, node_package, wait_until

# Bazel runs a link to this file; the guides are in the tree that the link leads to.
_ROOT = Path(__file__).resolve().parents[2]
APPLICATION_PORT = 3000
MEMBERS = ["n1", "n2", "n3"]


def is_listening(name: str) -> bool:
  with socket.socket() as connection:
    return connection.connect_ex((name, APPLICATION_PORT)) == 0


class GuidesTest(harness.TestCase):

  def test_sessions_outlast_a_site(self):
    node_package.install(self.directory)  # Node.js finds it there from the home of each host.
    self.make_site()
    self.start_cluster()
    self.open_guide("sessions")
    certificate, = self.steps("Start the cluster")
    self.follow(certificate)

    install, program, start, log_in = self.steps("Run the application")
    self.assertEqual(install.text, "npm install express express-session ./slipstream-kv-*.tgz\n")
    for name in program.host_names(self.names):
      self.copy_client_certificate(name)
      (self.site.hosts[name].home / "app.mjs").write_text(program.text)
    self.follow(start)
    wait_until(lambda: all(map(is_listening, self.names)), what="the applications listen")
    self.assertEqual(self.follow(log_in).splitlines()[-1], '"ada"')

    stop, log_out, start_again, ask = self.steps("Lose a site")
    self.follow(stop)
    self.assertEqual(self.follow(log_out), '"ada"')
    self.follow(start_again)
    self.assertEqual(self.follow(ask).splitlines()[-1], "null")
    self.assertEqual(self.unread, [])

  def test_configuration_reaches_every_host(self):
    debians = shutil.copytree("/etc/nginx", Path(self.directory, "nginx"), symlinks=True)
    self.make_site("web1")
    shutil.copytree(debians, self.site.home / "nginx", symlinks=True)
    self.start_cluster()
    self.open_guide("configuration")
    self.add_edge("Add a host", "web1")

    host = self.site.hosts["web1"]
    host.type("mkdir /etc/nginx /var/lib/nginx /var/log/nginx")  # As its package does.
    host.type("echo 80 >/proc/sys/net/ipv4/ip_unprivileged_port_start")
    self.site.type("git config --global user.name a; git config --global user.email a@b.test")

    apply, = self.steps("Apply a folder")
    self.assertIn("applied version 1", self.follow(apply))
    keep, look = self.steps("Keep the folder current")
    self.follow(keep)
    self.assertRegex(self.follow(look), "(?s)version 1 +current +1 +web1.*blue$")
    look = look._replace(text=look.text.splitlines()[-1] + " || true")

    mistake, roll_back = self.steps("Make a mistake")
    with self.assertRaisesRegex(AssertionError, '(?s)exit code 1.*unknown directive .?"lisen'):
      self.follow(mistake)
    self.assertIn("blue", host.type("cat /etc/nginx/sites-enabled/shop"))
    self.assertRegex(self.follow(roll_back), "version 3 +current")

    change, restart_and_read = self.steps("Cut a host off")
    self.site.disconnect("web1")
    self.follow(change)
    self.assertIn("blue", self.follow(restart_and_read))
    self.site.reconnect()
    wait_until(lambda: self.follow(look) == "green", what="nginx serves the change")
    self.assertEqual(host.type("slipctl status >/dev/null 2>&1 || echo $?"), "4\n")
    self.assertEqual(self.unread, [])

  def test_a_machine_behind_nat_works_offline(self):
    self.make_site("shop1")
    self.site.put_behind_nat("shop1")
    self.start_cluster()
    self.open_guide("edge")
    self.add_edge("Add a shop", "shop1")

    publish, sell, wait, collect = self.steps("Work offline")
    self.follow(publish)
    self.follow(wait)
    self.site.disconnect("shop1")
    self.assertRegex(self.follow(sell), r"(?s)^3.50.*1 key waits")
    self.assertEqual(self.site.type("slipctl count sale/ -o raw").strip(), "0")
    self.site.reconnect()
    self.follow(wait)
    self.site.type("slipctl wait --converged")
    self.assertEqual(self.follow(collect).splitlines()[-1], "sale/shop1/0001\ttea")
    self.assertEqual(self.unread, [])

  def make_site(self, *edges: str):
    self.names = [*MEMBERS, *edges]
    self.site = hosts.Site(Path(self.directory), self.names)
    self.addCleanup(self.site.close)

  def open_page(self, name: str):
    self.page = f"guides/{name}"
    self.unread = manual.headings_with_examples(self.page)

  def open_guide(self, name: str):
    """Opens a guide, which must send its reader to the shared page before its first example."""
    self.open_page(name)
    self.assertIn("](cluster.md)", Path(f"docs/{self.page}.md").read_text("utf-8").split("```")[0])

  def steps(self, heading: str) -> List[manual.Step]:
    self.assertEqual(self.unread.pop(0), heading)
    return manual.steps(self.page, heading)

  def start_cluster(self):
    """Follows the page that the guides share. Its hosts are the members, without any edge."""
    self.open_page("cluster")
    _, install = self.steps("Install")
    self.assertIn(f"```sh\n{install.text}```", Path("docs/operating.md").read_text("utf-8"))
    certificates, *settings, start, wait = self.steps("Start the cluster")
    self.follow(certificates)
    for step in settings:
      for name in step.host_names(MEMBERS):
        self.site.hosts[name].configure(step.text)
    for name in start.host_names(MEMBERS):
      self.site.copy_to_host(name)
      self.site.hosts[name].type(start.text.replace(f"{MEMBERS[0]}/", f"{name}/"))
    self.follow(wait)
    wait_until(lambda: self.ready_roles() == ["voter"] * 3, what="all members are ready")
    self.assertEqual(self.unread, [])

  def add_edge(self, heading: str, name: str):
    allow, settings, start = self.steps(heading)
    self.follow(allow)
    self.site.hosts[name].configure(settings.text)
    self.site.copy_to_host(name)
    self.assertIn("agrees with the hub", self.follow(start))

  def ready_roles(self) -> List[str]:
    members = json.loads(self.site.type("slipctl member list -o json"))["members"]
    return sorted(member["role"] for member in members if member["phase"] == "ready")

  def copy_client_certificate(self, name: str):
    shutil.copytree(self.site.home / "app", self.site.hosts[name].home / "app")

  def follow(self, step: manual.Step) -> str:
    """Returns what the step prints. A job that it leaves running ends with the test."""
    places = [self.site.hosts[name] for name in step.host_names(self.names)] or [self.site]
    if not step.text.endswith("&\n"):
      return "".join(place.type(step.text) for place in places)
    for place in places:
      self.addCleanup(os.kill, int(place.type(step.text + "echo $!")), signal.SIGKILL)
    return ""


if __name__ == "__main__":
  network.become_router()
  os.chdir(_ROOT)
  harness.main()
