"""The image, alone and as the compose file and the manifests of Kubernetes would have it run."""

import json
import os
import unittest
from pathlib import Path

import yaml

from tests import harness
from tests.integration.packages.containers import (Container, Mount, image, new_volume,
                                                   start_balancer)
from tests.integration.packages.machines import WAIT_SECONDS_MAX, Network
from tests.integration.packages.shipped import (PATH, VERSION, attempt, examples, new_directory,
                                                run, unpacked_archive)

PATIENT = f"--timeout={WAIT_SECONDS_MAX}s"


def agreeing_keys(client):
  """Returns how many keys each member has once all agree."""
  report = json.loads(client.run("slipctl", "wait", "--converged", "-o", "json", PATIENT))
  return [node["keys"] for node in report["nodes"]]


def count_in_redis(network, host, *flags, **variables):
  """Returns the answers to some increments at `host`, each on a connection of its own."""
  command = ("ip", "netns", "exec", "switch", "redis-cli", "--tls", "-h", network.addresses[host],
             *flags)
  harness.wait_until(lambda: attempt(*command, "ping", **variables).text == "PONG\n",
                     WAIT_SECONDS_MAX, f"{host} leads to a node")
  return [int(run(*command, "incr", "n", **variables)) for _ in range(3)]


class ImageTest(unittest.TestCase):

  def test_serves_within_its_limits_without_root_or_io_uring(self):
    group = new_directory()
    (group / "memory.max").write_text(f"{512 << 20}\n")
    volumes = [Mount(new_volume(target), target) for target in image().config["Volumes"]]
    container = Container(Network(self, ["alone"]), "alone",
                          [*volumes, Mount(group, "/sys/fs/cgroup", "ro")])
    process = container.start(self, ["--admin-listen=127.0.0.1:7480"], open_files="256:2000")
    self.assertEqual(os.stat(f"/proc/{process.pid}").st_uid, 10001)
    self.assertIn("event=no_io_uring", container.log.read_text())
    metrics = run("ip", "netns", "exec", "alone", "curl", "http://127.0.0.1:7480/metrics")
    self.assertIn(f"\nslipstream_memory_limit_bytes {128 << 20}\n", metrics)
    self.assertIn("\nprocess_max_fds 2000\n", metrics)

    container.run("slipctl", "put", "a", "1", PATIENT)
    container.run("slipctl", "snapshot", "save", "/var/lib/slipstream")
    process.terminate()
    self.assertEqual(process.wait(WAIT_SECONDS_MAX), 0)
    container.start(self)
    self.assertEqual(container.run("slipctl", "get", "a", PATIENT), "1\n")


class ComposeTest(unittest.TestCase):
  FOLDER = Path("deploy/container")

  def setUp(self):
    self.compose = yaml.safe_load((self.FOLDER / "compose.yaml").read_text())
    self.services = self.compose["services"]
    self.network = Network(self, list(self.services))
    self.volumes = {}

  def mount(self, text):
    source, target, *mode = text.split(":")
    if source not in self.compose["volumes"]:
      return Mount((self.FOLDER / source).resolve(strict=True), target, *mode)
    if source not in self.volumes:
      self.volumes[source] = new_volume(target)
    return Mount(self.volumes[source], target, *mode)

  def test_makes_a_cluster_that_prometheus_can_scrape(self):
    # Prometheus, Grafana and HAProxy get our image too: enough to see the files as they would.
    containers = {name: Container(self.network, name, list(map(self.mount, service["volumes"])),
                                  service.get("user"), service.get("environment"))
                  for name, service in self.services.items()}
    for _ in ("at the first start", "and at the next"):
      containers["certificates"].run(*self.services["certificates"]["entrypoint"])
    for name in ("n1", "n2", "n3"):
      self.assertEqual(self.services[name]["image"], f"slipstream:{VERSION}")
      containers[name].start(self, self.services[name]["command"])
      containers[name].run(*self.services[name]["healthcheck"]["test"][1:], PATIENT)
    containers["slipctl"].run("slipctl", "put", "a", "1", PATIENT)
    self.assertEqual(agreeing_keys(containers["slipctl"]), [1, 1, 1])

    run("promtool", "check", "config", "--syntax-only", self.FOLDER / "prometheus.yml")
    job, = yaml.safe_load((self.FOLDER / "prometheus.yml").read_text())["scrape_configs"]
    flags = []
    for flag, key in (("--cacert", "ca_file"), ("--cert", "cert_file"), ("--key", "key_file")):
      copy = new_directory() / key
      copy.write_text(containers["prometheus"].run("cat", job["tls_config"][key]))
      flags += [flag, copy]
    for target in job["static_configs"][0]["targets"]:
      _, metrics = self.network.get(f"{job['scheme']}://{target}/metrics", *flags)
      self.assertIn("\nslipstream_keys 1\n", metrics)
    self.count_behind_the_balancer()

  def count_behind_the_balancer(self):
    service, tls = self.services["redis"], self.volumes["operator-tls"]
    sources = {mount.target: mount.source for mount in map(self.mount, service["volumes"])}
    start_balancer(self, self.network, "redis",
                   [sources.get(word, word) for word in service["command"]],
                   new_directory(), service["environment"])
    self.assertEqual(count_in_redis(self.network, "redis", "--cacert", tls / "ca.crt", "--cert",
                                    tls / "tls.crt", "--key", tls / "tls.key"), [1, 2, 3])


def render(folder):
  """Returns the specs of a Kustomize base, by kind and name."""
  rendered = run("kubectl", "kustomize", folder, HOME=str(new_directory()), PATH=os.environ["PATH"])
  return {(one["kind"], one["metadata"]["name"]): one.get("spec")
          for one in yaml.safe_load_all(rendered)}


class KubernetesTest(unittest.TestCase):

  def setUp(self):
    self.specs = render("deploy/kubernetes") | render("deploy/kubernetes/backup")
    self.specs |= render("deploy/kubernetes/redis")
    self.balancer = self.specs["Deployment", "slipstream-redis"]["template"]
    job = self.specs["CronJob", "slipstream-backup"]["jobTemplate"]
    self.backup_job = job["spec"]
    self.backup = job["spec"]["template"]
    self.set = self.specs["StatefulSet", "slipstream"]
    self.pod = self.set["template"]["spec"]
    self.container, = self.pod["containers"]
    self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}

  def test_the_parts_fit_together(self):
    labels = self.set["template"]["metadata"]["labels"]
    peers = self.specs["Service", self.set["serviceName"]]
    self.assertEqual((peers["clusterIP"], peers["publishNotReadyAddresses"]), ("None", True))
    for service in (peers, self.specs["Service", "slipstream"]):
      self.assertEqual(service["selector"], labels)
      for port in service["ports"]:
        self.assertEqual(port["port"], self.ports[port["targetPort"]])
    policy = self.specs["NetworkPolicy", "slipstream"]
    for selector in (self.set["selector"], policy["podSelector"],
                     self.specs["PodDisruptionBudget", "slipstream"]["selector"]):
      self.assertEqual(selector["matchLabels"], labels)
    self.assertCountEqual([port["port"] for port in policy["ingress"][0]["ports"]],
                          self.ports.values())
    self.assertRegex(self.container["image"], f"/slipstream:{VERSION}$")

  def test_the_backup_may_call_the_nodes_and_is_not_taken_for_one(self):
    labels = self.set["template"]["metadata"]["labels"]
    policy = self.specs["NetworkPolicy", "slipstream-backup"]
    self.assertEqual(policy["podSelector"]["matchLabels"], labels)
    self.assertEqual(policy["ingress"], [{
        "from": [{"podSelector": {"matchLabels": self.backup["metadata"]["labels"]}}],
        "ports": [{"port": self.ports["grpc"]}]}])
    self.assertFalse(labels.items() <= self.backup["metadata"]["labels"].items())
    self.assertEqual(self.backup["spec"]["containers"][0]["image"], self.container["image"])

  def test_the_balancers_stand_between_the_clients_and_the_nodes(self):
    labels = self.balancer["metadata"]["labels"]
    self.assertEqual(self.specs["Service", "slipstream-redis"]["selector"], labels)
    nodes, own, onward = (self.specs["NetworkPolicy", f"slipstream{suffix}"]
                          for suffix in ("", "-redis", "-redis-to-nodes"))
    self.assertEqual(own["podSelector"]["matchLabels"], labels)
    self.assertEqual(own["ingress"][0]["from"], nodes["ingress"][0]["from"][1:])
    self.assertEqual(onward["podSelector"], nodes["podSelector"])
    self.assertEqual(onward["ingress"], [{
        "from": [{"podSelector": {"matchLabels": labels}}],
        "ports": [{"port": self.ports[name]} for name in ("redis", "admin")]}])

  def test_a_backup_that_hangs_is_ended_before_the_next_is_due(self):
    self.assertLess(self.backup_job["activeDeadlineSeconds"], 24 * 3600)

  def test_the_pods_have_what_restricted_pod_security_asks_for(self):
    asked = {"runAsNonRoot": True, "allowPrivilegeEscalation": False,
             "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}
    for pod in (self.pod, self.backup["spec"], self.balancer["spec"]):
      context = {**pod["securityContext"], **pod["containers"][0]["securityContext"]}
      self.assertEqual({key: context.get(key) for key in asked}, asked)

  def test_the_arguments_pass_the_check(self):
    run(unpacked_archive() / "bin/slipstreamd", "config", "check", *self.container["args"])

  def volume(self, files, mode=0):
    """Returns a volume as the kubelet makes it: root's, and open to the pod's fsGroup."""
    volume = new_directory()
    os.chown(volume, 0, self.pod["securityContext"]["fsGroup"])
    volume.chmod(0o2775)
    for file in files:
      run("install", f"--mode={mode:o}", file, volume)
    return volume

  def probe(self, network, name, kind):
    """Returns the status that the kubelet gets: it asks by address, with no certificate."""
    get = self.container[kind]["httpGet"]
    url = f"{get['scheme']}://{network.addresses[name]}:{self.ports[get['port']]}{get['path']}"
    return network.get(url, "--insecure")[0]

  def test_the_pods_make_a_cluster_and_pass_their_probes(self):
    names = [f"slipstream-{index}.{self.set['serviceName']}"
             for index in range(self.set["replicas"])]
    network = Network(self, [*names, "balancer"],
                      aliases={"slipstream.slipstream": names[1]})  # The Service.
    desk = new_directory()
    run("env", f"--chdir={desk}", "bash", "-ec",
        examples("containers", "Kubernetes")[0] + examples("containers", "Back up")[0],
        PATH=f"{unpacked_archive()}/bin:{PATH}")
    printed = run("env", f"--chdir={desk}", "bash", "-ec",
                  "exec 2>/dev/null\n" + examples("containers", "Let Redis clients in")[0],
                  PATH=f"{unpacked_archive()}/bin:{PATH}")
    variables = dict(line.split("=", 1) for line in (desk / "settings").read_text().split())
    variables |= {one["name"]: one["value"] for one in self.container["env"]}
    users = self.volume([desk / "users"], self.pod["volumes"][1]["secret"]["defaultMode"])
    secret = self.volume((desk / "nodes").iterdir(),
                         self.pod["volumes"][0]["secret"]["defaultMode"])
    user = "{runAsUser}:{runAsGroup}".format(**self.pod["securityContext"])
    for name in names:
      volumes = {"tls": secret, "redis": users, "data": self.volume([])}
      pod = Container(network, name, [Mount(volumes[mount["name"]], mount["mountPath"])
                                      for mount in self.container["volumeMounts"]],
                      user, variables)
      pod.start(self, self.container["args"])
      self.assertEqual(self.probe(network, name, "livenessProbe"), 200, name)
    for name in names:
      harness.wait_until(lambda: self.probe(network, name, "readinessProbe") == 200,
                         WAIT_SECONDS_MAX, f"{name} is ready")

    app = Container(network, names[0], [Mount(desk / "app", "/tls")], user="0:0")
    app.run("slipctl", "put", "a", "1", "--tls-dir=/tls", "--endpoint=slipstream.slipstream:7400",
            PATIENT)
    self.assertEqual(agreeing_keys(pod), [1, 1, 1])
    self.back_up(network, names[0], desk / "backup")
    self.count_behind_the_balancer(network, desk / "ca/ca.crt", printed.strip())

  def count_behind_the_balancer(self, network, authority, password):
    container, = self.balancer["spec"]["containers"]
    start_balancer(self, network, "balancer", container["command"],
                   self.volume(["examples/redis/haproxy.cfg"], 0o644),
                   {one["name"]: one["value"] for one in container["env"]})
    self.assertEqual(
        count_in_redis(network, "balancer", "--cacert", authority, REDISCLI_AUTH=password),
        [1, 2, 3])

  def back_up(self, network, host, certificate):
    pod = self.backup["spec"]
    container, = pod["containers"]
    mode = pod["volumes"][0]["secret"]["defaultMode"]
    volumes = {"tls": self.volume(certificate.iterdir(), mode), "backups": self.volume([])}
    job = Container(network, host, [Mount(volumes[mount["name"]], mount["mountPath"])
                                    for mount in container["volumeMounts"]],
                    "{runAsUser}:{runAsGroup}".format(**pod["securityContext"]))
    job.run(*container["command"])
    snapshot, = volumes["backups"].glob("slip-*")
    self.assertEqual(run(unpacked_archive() / "bin/slipctl", "get", "a", "--snapshot", snapshot),
                     "1\n")
