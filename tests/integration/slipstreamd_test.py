#!/usr/bin/python3
"""How slipstreamd starts, what it refuses, and how it ends."""

import contextlib
import os
import resource
import signal
import socket
import subprocess

from tests import harness
from tests.harness import slipctl


class StartTest(harness.TestCase):

  def test_tells_in_one_line_where_it_listens(self):
    node = self.daemon(flags=("--sync=interval:50",)).start()
    self.assertRegex(node.endpoint, r"^127\.0\.0\.1:[1-9]\d*$")
    self.assertIn("n1", node.ready_line)
    status = node.status()
    for part in ("n1", node.directory, status["actor"], "interval:50", "0" * 64):
      self.assertIn(part, node.log() + node.ready_line)

  def test_says_where_the_data_is_if_it_was_not_told(self):
    process = subprocess.Popen([harness.SLIPSTREAMD, "--listen=127.0.0.1:0"], cwd=self.directory,
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                               env=harness.environment())
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    ready_line = process.stdout.readline()
    process.terminate()
    _, log = process.communicate(timeout=harness.STOP_SECONDS_MAX)
    self.assertIn(f" data={self.path('slipstream-data')} sync=always ", ready_line)
    self.assertIn("event=default_data_dir", log)

  def test_its_files_do_not_take_the_place_of_closed_outputs(self):
    port, = harness.free_ports(1)
    endpoint = f"127.0.0.1:{port}"
    process = subprocess.Popen(
        [harness.SLIPSTREAMD, f"--listen={endpoint}", f"--data-dir={self.path('data')}"],
        preexec_fn=lambda: [os.close(fd) for fd in range(3)], env=harness.environment())
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    harness.wait_until(lambda: slipctl("root", endpoint=endpoint).code == 0,
                       harness.START_SECONDS_MAX, "the daemon serves")
    self.assertEqual([os.readlink(f"/proc/{process.pid}/fd/{fd}") for fd in range(3)], ["/"] * 3)

  def test_does_not_wait_by_the_wall_clock(self):
    node = self.daemon(flags=("--sync=interval:50",),
                       variables={"LD_PRELOAD": harness.CLOCK_AHEAD}).start()
    self.assertEqual(slipctl("put", "a", "1", endpoint=node.endpoint).code, 0)
    harness.wait_until(lambda: node.status()["durable_lsn"] == node.status()["appended_lsn"], 10,
                       "the write is on disk")

  def test_tells_the_service_manager_how_far_it_is(self):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
      manager.bind("")  # The kernel chooses an abstract name.
      manager.settimeout(harness.START_SECONDS_MAX)
      address = "@" + manager.getsockname()[1:].decode()
      node = self.daemon(variables={"NOTIFY_SOCKET": address}).start()
      self.assertEqual(node.stop(), 0)
      heard = ""
      while "STOPPING" not in heard:
        heard += manager.recv(256).decode().splitlines()[0] + " "
    self.assertRegex(heard, r"^(EXTEND_TIMEOUT_USEC=\d+ )+READY=1 STOPPING=1 $")

  def test_serves_although_the_service_manager_is_gone(self):
    node = self.daemon(variables={"NOTIFY_SOCKET": self.path("gone")}).start()
    self.assertEqual(slipctl("root", endpoint=node.endpoint).code, 0)
    harness.wait_until(lambda: "event=notify_failed" in node.log(), 10, "the failure is told")

  def test_starts_alone_without_a_list_of_peers(self):
    node = self.daemon().start()
    self.assertEqual(slipctl("root", endpoint=node.endpoint).code, 0)

  def test_keeps_everything_over_a_restart(self):
    node = self.daemon().start()
    for i in range(20):
      slipctl("put", f"k{i}", f"v{i}", endpoint=node.endpoint)
    slipctl("delete", "k0", endpoint=node.endpoint)
    root = node.root()
    version = slipctl("get", "k1", "-o", "json", endpoint=node.endpoint).json["version"]
    self.assertEqual(node.stop(), 0)
    node.start()
    self.assertEqual(node.root(), root)
    self.assertEqual(slipctl("get", "k1", "-o", "json", endpoint=node.endpoint).json["version"],
                     version)
    self.assertEqual(slipctl("get", "k0", endpoint=node.endpoint).code, 3)
    status = node.status()
    self.assertEqual((status["key_count"], status["tombstone_count"]), (19, 1))

  def test_gives_greater_versions_after_a_restart(self):
    node = self.daemon().start()
    first = slipctl("put", "a", "1", "-o", "raw", endpoint=node.endpoint).text
    node.kill()
    node.start()
    second = slipctl("put", "a", "2", "-o", "raw", endpoint=node.endpoint).text
    self.assertLess(first, second)

  def test_takes_greater_values_if_told_so(self):
    node = self.daemon(flags=("--value-bytes-max=8388608",)).start()
    value = b"x" * (8 << 20)
    result = slipctl("put", "a", "--value-file", "-", "--timeout", "10s", stdin=value,
                     endpoint=node.endpoint)
    self.assertEqual(result.code, 0, result)
    self.assertEqual(slipctl("get", "a", "-o", "raw", "--timeout", "10s",
                             endpoint=node.endpoint).out, value)

  def test_writes_its_log_as_json(self):
    node = self.daemon(flags=("--log-format=json",)).start()
    node.stop()
    lines = node.log().splitlines()
    self.assertTrue(lines)
    for line in lines:
      self.assertRegex(line, r'^\{".*\}$')

  def test_works_without_io_uring(self):
    node = self.daemon(flags=("--io-uring=off", "--log-format=json")).start()
    self.assertEqual(slipctl("put", "a", "1", endpoint=node.endpoint).code, 0)
    self.assertEqual(slipctl("get", "a", endpoint=node.endpoint).out, b"1\n")
    why = "(no io_uring: switched off)"
    status = node.status()
    if status["io_path"] == "direct":
      self.assertEqual(status["log_writes"], "one at a time, by each thread")
    self.assertEqual(status["read_many"], "one after the other " + why)
    self.assertIn("no_io_uring", node.log())
    node.stop()

  def test_says_how_the_log_is_written(self):
    node = self.daemon().start()
    if node.status()["io_path"] == "direct":
      self.assertEqual(node.status()["log_writes"], "one at a time, by each thread")
    buffered = self.daemon("buffered", flags=("--direct-io=off",)).start()
    self.assertEqual(buffered.status()["log_writes"], "one at a time, through the page cache")


class ConfigTest(harness.TestCase):

  def test_starts_as_variables_and_the_file_say(self):
    with open(self.path("a.toml"), "w", encoding="ascii") as file:
      file.write('sync = "interval:50ms"\nnode-name = "not this"\n')
    node = self.daemon(variables={"SLIPSTREAM_CONFIG": self.path("a.toml"),
                                  "SLIPSTREAM_GOSSIP": "1s"}).start()
    self.assertIn("node=n1 ", node.ready_line)
    self.assertIn("sync=interval:50 ", node.ready_line)
    self.assertIn("event=unknown_variable", node.log())

  def test_checks_without_a_start(self):
    command = [harness.SLIPSTREAMD, "config", "check"]
    good = harness.run(command, SLIPSTREAM_NODE_NAME="n7")
    self.assertEqual((good.code, good.error), (0, ""))
    self.assertRegex(good.text, r'node-name = "n7" +# SLIPSTREAM_NODE_NAME\n')
    bad = harness.run(command, SLIPSTREAM_SYNC="often", SLIPSTREAM_SCRUB_RATE="fast")
    self.assertEqual((bad.code, bad.text), (2, ""))
    self.assertRegex(bad.error, r"^slipstreamd: SLIPSTREAM_S\w+: .*\nslipstreamd: .*\n$")


class ReloadTest(harness.TestCase):

  def write(self, text: str):
    with open(self.path("a.toml"), "w", encoding="ascii") as file:
      file.write(text)

  def reload(self, node: harness.Daemon, text: str, event: str):
    """Changes the file, sends SIGHUP and waits for one more line with `event`."""
    self.write(text)
    count = node.log().count(f"event={event}")
    node.signal(signal.SIGHUP)
    harness.wait_until(lambda: node.log().count(f"event={event}") > count, 10, event)

  def test_takes_up_a_changed_file(self):
    port, = harness.free_ports(1)
    self.write("gossip-interval = '1h'\nscrub-rate = 0\n")
    node = self.daemon(flags=(f"--config={self.path('a.toml')}",),
                       peers=f"127.0.0.1:{port}").start()
    harness.wait_until(lambda: "event=member_down" in node.log(), 10, "the peer is missed")
    self.daemon("n2", listen=f"127.0.0.1:{port}").start()
    self.assertEqual(node.status()["scrub_pass_count"], 0)
    self.reload(node, "gossip-interval = '20ms'\nscrub-rate = '1GB'\nsync = 'none'\n",
                "restart_needed")
    self.assertIn("gossip-interval is 20ms, scrub-rate is 1GB", node.log())
    self.assertIn("not in force: sync;", node.log())
    harness.wait_until(lambda: "event=member_up" in node.log(), 10, "the peer is asked again")
    harness.wait_until(lambda: node.status()["scrub_pass_count"] > 0, 10, "damage is searched for")

  def test_a_wrong_file_changes_nothing(self):
    self.write("log-level = 'info'\n")
    node = self.daemon(flags=(f"--config={self.path('a.toml')}",)).start()
    self.reload(node, "log-level = 'error'\nscrub_rat = 1\n", "config_refused")
    self.assertIn("a.toml:2: scrub-rat: there is no such option; did you mean scrub-rate?",
                  node.log())
    self.reload(node, "log-level = 'info'\n", "config_read")
    # Events of the lesser level are left out, that of the reload too.
    self.write("log-level = 'error'\n")
    node.signal(signal.SIGHUP)
    self.assertEqual(node.stop(), 0)
    self.assertNotIn("event=stopped", node.log())


class ConnectionTest(harness.TestCase):

  def connect(self, node: harness.Daemon) -> socket.socket:
    host, port = node.endpoint.split(":")
    connection = socket.create_connection((host, int(port)), timeout=harness.STOP_SECONDS_MAX)
    self.addCleanup(connection.close)
    return connection

  def test_serves_again_after_more_clients_than_it_has_descriptors_for(self):
    node = self.daemon(descriptor_count_max=64).start()
    clients = [self.connect(node) for _ in range(100)]
    # A node speaks first. To the last of them it does not.
    self.assertTrue(clients[0].recv(1))
    try:
      self.assertEqual(clients[-1].recv(1), b"")
    except ConnectionResetError:
      pass
    refused = slipctl("get", "a", endpoint=node.endpoint)
    self.assertEqual(refused.code, 4)
    self.assertIn("no room for more", refused.error)
    self.assertEqual(node.log().count("connections_refused"), 1)
    for client in clients:
      client.close()
    harness.wait_until(lambda: slipctl("get", "a", endpoint=node.endpoint).code == 3,
                       harness.START_SECONDS_MAX, "the node takes connections again")

  def test_uses_all_descriptors_that_it_may_have(self):
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (64, hard))
    try:
      node = self.daemon().start()
    finally:
      resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    clients = [self.connect(node) for _ in range(100)]
    self.assertTrue(clients[-1].recv(1))
    self.assertGreaterEqual(node.status()["connection_count"], 100)

  def test_lets_idle_clients_ping(self):
    node = self.daemon().start()
    client = self.connect(node)

    def frame(kind: int, payload: bytes) -> bytes:  # RFC 9113, 4.1.
      return len(payload).to_bytes(3, "big") + bytes([kind]) + bytes(5) + payload

    client.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, b""))
    client.settimeout(1.1)
    received = b""
    for _ in range(6):  # The first few would be borne with.
      client.sendall(frame(6, b"01234567"))
      with contextlib.suppress(socket.timeout):
        while True:
          part = client.recv(4096)
          self.assertTrue(part, received)
          received += part
    self.assertEqual(received.count(b"01234567"), 6)
    self.assertNotIn(b"too_many_pings", received)


class StopTest(harness.TestCase):

  def test_ends_well_on_sigterm_and_sigint(self):
    for number in (signal.SIGTERM, signal.SIGINT):
      node = self.daemon(f"n{int(number)}", flags=("--sync=none",)).start()
      slipctl("put", "a", "1", endpoint=node.endpoint)
      node.signal(number)
      self.assertEqual(node.stop(), 0, node.log())
      # It synced: nothing was left to a policy that syncs never.
      node.start()
      self.assertEqual(slipctl("get", "a", endpoint=node.endpoint).out, b"1\n")
      self.assertEqual(node.status()["recovery"], [])

  def test_goes_on_after_signals_that_ask_for_something_else(self):
    node = self.daemon().start()
    for number in (signal.SIGUSR1, signal.SIGUSR2):
      logged_count = node.log().count("event=signal_ignored")
      node.signal(number)
      harness.wait_until(lambda: node.log().count("event=signal_ignored") > logged_count, 10,
                         f"signal {number} is told")
    self.assertEqual(slipctl("put", "a", "1", endpoint=node.endpoint).code, 0)
    self.assertEqual(node.stop(), 0)

  def test_ends_while_clients_are_connected(self):
    node = self.daemon().start()
    # A client that keeps its connection and says nothing.
    host, port = node.endpoint.split(":")
    with socket.create_connection((host, int(port))):
      self.assertEqual(node.stop(), 0)


class RefusalTest(harness.TestCase):

  def refused(self, *flags: str, directory: str = "data", **options) -> str:
    """Starts a daemon that must not start; returns its one line on standard error."""
    node = self.daemon(directory, flags=flags, **options)
    node.log_path = self.path("log")
    with self.assertRaises(harness.StartError) as raised:
      node.start()
    error = raised.exception.error
    self.assertNotEqual(raised.exception.code, 0)
    self.assertGreater(raised.exception.code, 0, "ended by a signal")
    self.assertEqual(error.count("\n"), 1, error)
    return error

  def test_refuses_a_directory_that_is_in_use(self):
    node = self.daemon("data").start()
    self.assertIn(node.directory, self.refused())
    self.assertEqual(slipctl("root", endpoint=node.endpoint).code, 0)

  def test_refuses_a_directory_with_other_files(self):
    os.mkdir(self.path("data"))
    with open(self.path("data/thesis.txt"), "w", encoding="ascii") as file:
      file.write("not yours")
    self.assertIn(self.path("data"), self.refused())
    with open(self.path("data/thesis.txt"), encoding="ascii") as file:
      self.assertEqual(file.read(), "not yours")

  def test_refuses_a_directory_that_it_cannot_make(self):
    with open(self.path("data"), "w", encoding="ascii") as file:
      file.write("not a directory")
    self.assertIn(self.path("data"), self.refused())

  def test_refuses_a_directory_that_it_cannot_write(self):
    # Not even root makes directories there.
    self.assertIn("/sys/slipstream", self.refused(directory="/sys/slipstream"))
    os.mkdir(self.path("data"), mode=0o500)
    if not os.access(self.path("data"), os.W_OK):
      self.assertIn(self.path("data"), self.refused())

  def test_refuses_a_port_that_is_in_use(self):
    with socket.create_server(("127.0.0.1", 0)) as server:
      port = server.getsockname()[1]
      error = self.refused(listen=f"127.0.0.1:{port}")
    self.assertIn(f"127.0.0.1:{port}", error)
    self.assertIn("in use", error)

  def test_refuses_an_address_beyond_loopback(self):
    for address in ("0.0.0.0:0", "[::]:0", "192.0.2.1:0"):
      error = self.refused(listen=address)
      self.assertIn("--insecure-allow-remote", error)

  def test_refuses_peers_that_it_cannot_parse(self):
    self.assertIn("nonsense", self.refused("--peers=127.0.0.1:1,nonsense"))
    self.assertIn("127.0.0.1:99999", self.refused("--peers=127.0.0.1:99999"))

  def test_refuses_flags_and_values_that_it_does_not_know(self):
    self.assertIn("--peer", self.refused("--peer=127.0.0.1:1"))
    self.assertIn("sometimes", self.refused("--sync=sometimes"))
    self.assertIn("interval:", self.refused("--sync=interval:"))
    self.assertIn("1x", self.refused("--gossip-interval=1x"))
    self.assertIn("xml", self.refused("--log-format=xml"))
    self.assertIn("9000000", self.refused("--value-bytes-max=9000000"))

  def test_ends_with_2_for_a_wrong_command_line_and_1_for_what_it_meets(self):
    for flags, code in ((("--sync=sometimes",), 2), (("--no-such-flag",), 2)):
      with self.assertRaises(harness.StartError) as raised:
        self.daemon(flags=flags).start()
      self.assertEqual(raised.exception.code, code)
    self.daemon("data").start()
    with self.assertRaises(harness.StartError) as raised:
      self.daemon("data").start()
    self.assertEqual(raised.exception.code, 1)


if __name__ == "__main__":
  harness.main()
