"""An operator follows the manual on hosts with a bare Debian: with each form of package."""

import json
import re
import unittest

from tests import harness
from tests.integration.packages import machines
from tests.integration.packages.shipped import (PACKAGES, VERSION, debs_in, examples, new_directory,
                                                run)

CONFIGURATION = "etc/slipstream/slipstreamd.toml"


def main_pid(host):
  return int(host.shell("systemctl show --property=MainPID --value slipstream"))


def renumber(deb, version, directory):
  """Makes a package in `directory` that differs from `deb` in its version alone."""
  tree = new_directory()
  run("dpkg-deb", "--raw-extract", deb, tree)
  control = tree / "DEBIAN/control"
  control.write_text(re.sub(rf"(Version:|\(=) {re.escape(VERSION)}", rf"\1 {version}",
                            control.read_text()))
  run("dpkg-deb", "-Znone", "--build", tree, directory)


class Story:
  """What is the same for both forms. Each step builds on those before it."""

  heading = ""  # Of the section that says how to install.
  downloads = None

  def run_a_cluster(self):
    self.network = machines.Network(self, ["n1", "n2", "n3", "n4", "shop1"])
    self.hosts = [self.install(name) for name in ("n1", "n2", "n3")]
    self.desk = self.hosts[0]  # Where the operator types.
    self.start()
    self.kill_and_heal()
    self.watch()
    self.sync_a_folder()
    self.back_up()
    self.add_a_node()
    self.reload_a_wrong_file()

  def install(self, name):
    host = machines.Host(self, self.network, name, self.downloads)
    host.shell("cd /packages\n" + examples("operating", self.heading)[0])
    # No wait: systemd was told when the node was ready.
    host.shell("slipctl root; systemctl is-enabled slipstream")
    sockets = run("ss", "--net", name, "--listening", "--tcp", "--udp", "--numeric", "--no-header")
    self.assertEqual([line.split()[4] for line in sockets.splitlines()], ["127.0.0.1:7400"])
    self.assertEqual(host.shell(f"stat --format=%U /proc/{main_pid(host)}"), "slipstream\n")
    return host

  def slipctl(self, arguments, at="n1"):
    return self.desk.shell(f"slipctl --tls-dir=admin --endpoint={at}:7400 --timeout=1m {arguments}")

  def join(self, host, settings):
    if host is not self.desk:
      run("cp", "--archive", self.desk.root / "root" / host.name, host.root / "root")
    with open(host.root / CONFIGURATION, "a", encoding="utf-8") as file:
      file.write(settings)
    host.shell(self.restart.replace("n1", host.name))

  def assert_agree(self, names):
    nodes = json.loads(self.slipctl("wait --converged -o json"))["nodes"]
    self.assertCountEqual([node["name"][:2] for node in nodes], names)

  def start(self):
    certificates, self.settings, self.restart, first_key = examples("guides/cluster",
                                                                    "Start the cluster")
    self.desk.shell(certificates)
    for host in self.hosts:
      self.join(host, self.settings)
    self.desk.shell(first_key)
    self.assert_agree(["n1", "n2", "n3"])
    self.assertEqual(self.slipctl("get greeting", at="n3"), "hello\n")
    self.assertIn("--tls-dir", self.desk.attempt("slipctl get greeting --endpoint=n3:7400").error)

  def kill_and_heal(self):
    victim = self.hosts[2]
    # Cut off, so that it misses the writes however soon systemd starts it again.
    run("ip", "-netns", "n3", "link", "set", "eth0", "down")
    victim.shell(f"kill -KILL {main_pid(victim)}")
    self.slipctl("put missed 1")
    self.slipctl("delete greeting", at="n2")
    victim.await_success("slipctl --tls-dir=n3 get greeting")
    run("ip", "-netns", "n3", "link", "set", "eth0", "up")
    self.assert_agree(["n1", "n2", "n3"])
    self.assertEqual(self.slipctl("scan --keys-only", at="n3"), "missed\n")

  def watch(self):
    files = self.desk.root / "root/admin"
    stranger = ("--cacert", files / "ca.crt")
    known = (*stranger, "--cert", files / "tls.crt", "--key", files / "tls.key")
    _, metrics = self.network.get("https://n3:7480/metrics", *known)
    self.assertRegex(metrics, r"(?m)^slipstream_keys 1$")
    # The sandbox lets it read /proc/stat.
    self.assertRegex(metrics, r"(?m)^process_start_time_seconds \d{10}")
    self.assertRegex(self.network.get("https://n3:7480/", *known)[1], r"<title>[^<]*Slipstream")
    # Roots can agree a moment before a restarted node has heard that each peer reaches it.
    harness.wait_until(
        lambda: self.network.get("https://n3:7480/readyz", *stranger)[0] == 200, 30, "n3 is ready")
    self.assertIn(self.network.get("https://n3:7480/metrics", *stranger)[0], (401, 403))

  def sync_a_folder(self):
    self.desk.shell("""mkdir app; echo blue >app/color
      printf '%s\\n' DIR=/etc/app PREFIX=app/ SLIPCTL_TLS_DIR=/root/admin \\
        'EXEC=cp $SLIPCTL_DIR/color /run/color' >/etc/slipstream/sync-app.env
      systemctl enable --now slipstream-sync@app""")
    self.slipctl("apply app --prefix=app/ --yes")
    self.desk.await_success("grep blue /run/color")
    self.desk.shell("systemctl disable --now slipstream-sync@app")

  def back_up(self):
    certificate, timer = examples("backups", "Fetch one every day")
    self.desk.shell(certificate + timer + "systemctl is-active slipstream-backup.timer")
    self.desk.shell("echo KEEP=1 >>/etc/slipstream/backup.env; systemctl start slipstream-backup")
    fetched, = self.desk.shell("echo /var/lib/slipstream-backup/slip-*").split()
    self.assertEqual(self.desk.shell(f"slipctl get missed --snapshot={fetched}"), "1\n")

    _, save = examples("backups", "Fetch a backup")
    restore, start = examples("backups", "Restore a lost cluster")
    saved = self.slipctl(save.removeprefix("slipctl").strip() + " -o raw").strip()
    self.desk.shell(f"ln --symbolic {saved} /var/backups/slipstream/last\n{restore}")
    self.desk.shell(start)
    self.assertEqual(self.slipctl("get missed"), "1\n")
    self.desk.shell("install --directory --owner=slipstream /srv/elsewhere")
    for directory in ("/srv/elsewhere", "/tmp"):
      # The node is recovering from its restore, and would refuse for that.
      refused = self.desk.attempt(
          f"slipctl --tls-dir=admin snapshot save --allow-behind {directory}")
      self.assertRegex(refused.error, "Read-only file system|Permission denied")

  def add_a_node(self):
    certificate, add = examples("operating", "Add a node")
    self.desk.shell(certificate)
    self.join(self.install("n4"), self.settings)
    pids = [main_pid(host) for host in self.hosts]
    self.slipctl(add.removeprefix("slipctl").strip() + " --yes")
    for host in self.hosts:
      host.shell("systemctl reload slipstream")
      host.await_success("journalctl --unit=slipstream --grep=config_read")
    self.assert_agree(["n1", "n2", "n3", "n4"])
    self.assertEqual(self.slipctl("get missed", at="n4"), "1\n")
    self.assertEqual([main_pid(host) for host in self.hosts], pids)

  def reload_a_wrong_file(self):
    self.desk.shell(f"echo 'pears = []' >>/{CONFIGURATION}")
    self.assertNotEqual(self.desk.attempt("systemctl reload slipstream").code, 0)
    self.desk.await_success("journalctl --grep='pears.*peers'")
    self.assertEqual(self.slipctl("get missed"), "1\n")

  def upgrade(self, script):
    host = self.hosts[1]
    pid = main_pid(host)
    host.shell("cd /packages\n" + script)
    self.assertNotEqual(main_pid(host), pid)
    self.assertEqual(self.slipctl("get missed", at="n2"), "1\n")


class DebianTest(Story, unittest.TestCase):
  heading = "On Debian 12"

  def test_from_installation_to_purge(self):
    # Without systemd first, whose libraries would hide a dependency that is not declared.
    bare = machines.Root([machines.bare_debian()])
    install, = examples("operating", self.heading)
    bare.shell(install + "slipstreamd --version; slipctl --version")
    self.downloads = bare.path / machines.APT_CACHE

    self.run_a_cluster()
    host = self.hosts[1]
    self.go_back_to("0.1.0", host)
    self.upgrade(examples("upgrades", "Upgrade a cluster")[0])
    self.assertEqual(host.shell("dpkg-query --show --showformat='${Version} ' slipstream slipctl"),
                     f"{VERSION} {VERSION} ")
    self.remove_and_install_again(host, install)

    host.shell("dpkg --purge slipstream")
    self.assertEqual(main_pid(host), 0)
    self.assertEqual(host.shell("find /etc -name 'slipstream*.*'"), "")
    host.shell("slipctl inspect /var/lib/slipstream")

  def go_back_to(self, version, host):
    for deb in debs_in(PACKAGES):
      renumber(deb, version, host.root / "root")
    host.shell("apt-get install --allow-downgrades ./*.deb")

  def remove_and_install_again(self, host, install):
    host.shell("apt-get remove slipstream")
    self.assertEqual(main_pid(host), 0)
    host.shell("cd /packages\n" + install)
    self.assertNotEqual(main_pid(host), 0, "the node was not started")
    self.assertEqual(self.slipctl("get missed", at=host.name), "1\n")

    # An upgrade still leaves a node alone that the operator has stopped.
    host.shell("systemctl stop slipstream; dpkg --install /packages/slipstream_*.deb")
    self.assertEqual(main_pid(host), 0)
    host.shell("systemctl start slipstream")


class ArchiveTest(Story, unittest.TestCase):
  heading = "On other distributions"

  def test_from_installation_to_upgrade(self):
    self.run_a_cluster()
    self.upgrade(examples("upgrades", "Upgrade a cluster")[1])
    self.renew_an_edge()

  def renew_an_edge(self):
    """The sandbox lets it store the new certificate beside its key, but replace no file there."""
    allow, settings, start = examples("guides/edge", "Add a shop")
    self.desk.shell("export SLIPCTL_TLS_DIR=admin SLIPCTL_ENDPOINT=n1:7400\n" + allow)
    edge = self.install("shop1")
    self.restart = start
    self.join(edge, settings + 'hub-heartbeat = "1s"\n')
    # A certificate ends on a whole second, and only one that ends later is a renewal.
    self.slipctl("cert renew --publish --ca-dir ca --valid-for 366d")
    edge.await_success("cmp /etc/slipstream/hub/hub.crt /var/lib/slipstream/hub.crt")
    self.assertIn("not permitted", edge.attempt(
        "setpriv --reuid=slipstream --regid=slipstream --clear-groups "
        "rm --force /etc/slipstream/hub/ca.crt").error)
