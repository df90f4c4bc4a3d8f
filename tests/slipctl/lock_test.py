#!/usr/bin/python3
"""slipctl lock."""

import os
import pathlib
import pty
import signal
import subprocess
import sys
import time

import grpc

from tests import harness
from tests.harness import fake_node, wait_until
from tests.slipctl.fixture import (CONFLICT, ERROR, LOCK_LOST, NOT_FOUND, OK, SECONDS_MAX, TIMEOUT,
                                   UNREACHABLE, USAGE, Running, SlipctlTestCase, answer, is_running,
                                   kv, library)

# Runs for as long as the test does.
IDLE = f"tail -f /dev/null --pid={os.getpid()}"
# Prints the id of a grandchild that has left the process group, and ignores SIGTERM.
STUBBORN = f"setsid sh -c 'trap \"\" TERM; echo $$; exec {IDLE}' &"
# The lock lasts far longer than a test, unless it is released.
LONG = "--ttl=1h"
# Prints the name of each signal as it comes, and ends at SIGUSR2.
RECORDER = """
import os, signal
signals = {signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
print(os.getpid(), flush=True)
while (number := signal.sigwait(signals)) != signal.SIGUSR2:
  print(number.name, flush=True)
"""


def children_of(pid: int) -> list:
  return list(map(int, pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()))


class Holder(Running):
  """A slipctl lock whose command is a shell with `script`."""

  def __init__(self, test: SlipctlTestCase, nodes, script: str, *flags, **options):
    super().__init__(test, nodes, "lock", "job", *flags, "--", "sh", "-c", script, **options)

  def number(self) -> int:
    """Returns the first line that the command prints."""
    return int(self.until("\n").split()[0])

  def end(self) -> int:
    return self.process.wait(SECONDS_MAX)


class NodeTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.daemon().start()

  def lock(self, code: int, *arguments, **options) -> harness.Result:
    return self.expect(code, self.node, "lock", "job", LONG, *arguments, **options)

  def expiry(self) -> float:
    return self.expect(OK, self.node, "get", "job", "-o", "json").json["expires_at_ms"] / 1000

  def assert_released(self):
    self.expect(NOT_FOUND, self.node, "get", "job")

  def test_runs_the_command_as_it_was_given(self):
    words = ["[a,b]", "", "$HOME; *", "--help", "--", "--ttl=", "++", "get"]
    result = self.lock(OK, "--", "printf", r"%s\n", *words)
    self.assertEqual((result.text.splitlines(), result.error), (words, ""))
    self.assertEqual(self.lock(OK, "--", "cat", stdin=b"input").out, b"input")
    variables = dict(line.split("=") for line in self.lock(OK, "--", "env").text.splitlines())
    del variables["SLIPCTL_FENCING_TOKEN"]
    self.assertEqual(variables, harness.environment(SLIPCTL_ENDPOINT=self.node.endpoint))

  def test_exits_as_the_command_does_and_releases(self):
    for code, command in ((42, ["sh", "-c", "exit 42"]), (127, ["no-such-program"]), (126, ["/"]),
                          (128 + signal.SIGKILL, ["sh", "-c", "kill -KILL $$"])):
      self.lock(code, "--", *command)
      self.assert_released()

  def test_refuses_wrong_command_lines(self):
    for words in (["job"], ["job", "--"], ["job", "true"], ["--", "true"], ["", "--", "true"],
                  ["job", "--ttl=999ms", "--", "true"], ["job", "--wait=", "--", "true"],
                  ["job", "--wait=1s", "--no-wait", "--", "true"]):
      self.expect(USAGE, self.node, "lock", *words)

  def test_a_contender_refuses_gives_up_or_follows_with_a_greater_token(self):
    first = Holder(self, self.node, f"echo $SLIPCTL_FENCING_TOKEN; exec {IDLE}", LONG)
    token = first.number()
    stored = self.expect(OK, self.node, "get", "job", "-o", "json").json
    self.assertEqual(token, int(stored["version"].split("-")[0], 16))
    for code, flag in ((CONFLICT, "--no-wait"), (TIMEOUT, "--wait=200ms")):
      refused = self.lock(code, flag, "--", "echo", "ran")
      self.assertEqual(refused.text, "")
      self.assertIn(f":{first.process.pid}:", refused.error)
    impatient, second = (Holder(self, self.node, "echo $SLIPCTL_FENCING_TOKEN") for _ in range(2))
    for contender in (impatient, second):
      contender.until("waiting", "error")
    impatient.process.terminate()
    self.assertEqual((impatient.end(), impatient.read(), second.read()), (-signal.SIGTERM, "", ""))
    first.process.terminate()
    self.assertEqual(first.end(), -signal.SIGTERM)
    self.assertGreater(second.number(), token)

  def test_passes_signals_on(self):
    names = ("HUP", "USR1", "USR2")
    traps = "".join(f"trap 'echo {name}' {name}; " for name in names)
    holder = Holder(self, self.node,
                    f"{traps} trap 'exit 7' TERM; {IDLE} & echo 0; until wait; do :; done", LONG)
    holder.number()
    for name in names:
      holder.process.send_signal(signal.Signals["SIG" + name])
      holder.until(name)
    holder.process.terminate()
    self.assertEqual(holder.end(), 7)
    self.assert_released()

  def signals_after(self, send, launcher: str = "") -> list:
    """Returns what a command gets of `send(slipctl, its helpers, the command)`, which is to send
    SIGTERM and to return whether that has reached the command. slipctl stands still until the
    command has taken it, so that no two signals merge."""
    holder = Holder(self, self.node, f"exec {launcher} {sys.executable} -c '{RECORDER}'", LONG,
                    start_new_session=True)
    command, slipctl = holder.number(), holder.process.pid
    os.kill(slipctl, signal.SIGSTOP)
    if send(slipctl, children_of(slipctl), command):
      holder.until("SIGTERM")
    os.kill(slipctl, signal.SIGCONT)
    holder.until("SIGTERM")
    # Signals are passed on in their order, so all have arrived when the command ends.
    wait_until(lambda: "ShdPnd:\t0000000000000000" in pathlib.Path(f"/proc/{slipctl}/status")
               .read_text("ascii"), what="slipctl has taken the signal")
    os.kill(slipctl, signal.SIGUSR1)
    holder.until("SIGUSR1")
    os.kill(command, signal.SIGUSR2)
    self.assertEqual(holder.end(), OK)
    return sorted(holder.read().split()[1:])

  def test_a_signal_arrives_once_whomever_it_is_sent_to(self):
    def to_group(slipctl, _helpers, command):
      os.killpg(slipctl, signal.SIGTERM)
      return os.getpgid(command) == slipctl

    def by_name(slipctl, helpers, _command):
      for pid in (slipctl, *helpers):
        os.kill(pid, signal.SIGTERM)

    def by_systemd(slipctl, helpers, command):
      os.symlink("/bin/sh", self.path("systemd"))
      pids = " ".join(map(str, (slipctl, *helpers, command)))
      manager = self.enterContext(subprocess.Popen(
          [self.path("systemd"), "-c", f"kill {pids}; echo; read -r _"], stdin=subprocess.PIPE,
          stdout=subprocess.PIPE))
      return manager.stdout.readline()

    for send, launcher in ((to_group, ""), (to_group, "setsid"), (by_name, ""), (by_systemd, "")):
      with self.subTest(send=send.__name__, launcher=launcher):
        self.assertEqual(self.signals_after(send, launcher), ["SIGTERM", "SIGUSR1"])

  def filtered(self, *flags) -> Running:
    """Returns a holder whose command has ended, while its filter waits for a line in "gate"."""
    os.mkfifo(self.path("gate"))
    holder = Running(
        self, self.node, "lock", "job", *flags, "--", "bash", "-c",
        f"seq 1000 > >(read -r _ <{self.path('gate')}; exec wc -l); echo $$ >&2")
    command = int(holder.until("\n", "error").split()[0])
    wait_until(lambda: not is_running(command), what="the command ends")
    return holder

  def test_holds_the_lock_until_the_output_of_the_command_is_written(self):
    holder = self.filtered("--ttl=10s")
    first_expiry = self.expiry()
    wait_until(lambda: self.expiry() > first_expiry + 3, what="renewals after the command's end")
    pathlib.Path(self.path("gate")).write_text("\n", encoding="ascii")
    self.assertEqual((holder.process.wait(SECONDS_MAX), holder.read()), (OK, "1000\n"))
    self.assert_released()

  def test_fails_if_it_has_to_cut_the_output(self):
    holder = self.filtered(LONG, "--linger=2s")
    self.assertEqual((holder.process.wait(SECONDS_MAX), holder.read()), (ERROR, ""))
    self.assertIn("output may be incomplete", holder.read("error"))
    self.assert_released()

  def test_a_helper_that_holds_the_pipe_open_does_not_cut_the_output(self):
    result = self.lock(OK, "--", "bash", "-c", f"exec > >(wc -l); {IDLE} & seq 1000")
    self.assertEqual(result.text, "1000\n")

  def test_does_not_wait_for_a_pipeline_that_the_command_has_left_running(self):
    result = self.lock(OK, "--linger=1h", "--", "sh", "-c", f"{IDLE} | cat &")
    self.assertIn("left processes running", result.error)

  def test_ends_the_command_when_the_machine_wakes_up_after_the_time_to_live(self):
    woken = pathlib.Path(self.path("woken"))
    holder = Holder(self, self.node, f"echo $$; exec {IDLE}", LONG,
                    prefix=("env", f"LD_PRELOAD={library('suspended')}", f"SUSPENDED_FILE={woken}"))
    command = holder.number()
    self.node.signal(signal.SIGSTOP)
    self.addCleanup(self.node.signal, signal.SIGCONT)
    woken.touch()
    wait_until(lambda: not is_running(command), what="the command ends")
    self.assertEqual(holder.end(), LOCK_LOST)

  def test_ends_what_the_command_leaves_before_it_releases(self):
    result = self.lock(OK, "--", "sh", "-c", f"{IDLE} & echo $!")
    self.assertFalse(is_running(int(result.text)))
    self.assertIn("left processes running", result.error)

  def test_ends_the_command_and_spares_the_new_holder_when_the_lock_is_lost(self):
    holder = Holder(self, self.node, f"trap 'echo tidied; exit' TERM; {STUBBORN} wait", "--ttl=5s")
    child = holder.number()
    self.put(self.node, "job", "another", "--level=serial")
    self.assertEqual(holder.end(), LOCK_LOST)
    self.assertIn("is lost", holder.read("error"))
    self.assertIn("tidied", holder.read())
    self.assertFalse(is_running(child))
    self.assertEqual(self.expect(OK, self.node, "get", "job").text, "another\n")

  def test_does_not_release_the_lock_of_another(self):
    result = self.lock(OK, "--", harness.SLIPCTL, "put", "job", "another", "--level=serial")
    self.assertIn("no longer held", result.error)
    self.expect(OK, self.node, "get", "job")

  @harness.alone
  def test_ends_the_command_before_the_lock_expires_if_the_node_or_slipctl_stands_still(self):
    silent = self.daemon("silent").start()
    nodes = (self.node, silent)
    holders = [Holder(self, node, f"{STUBBORN} wait", "--ttl=10s") for node in nodes]
    children = [holder.number() for holder in holders]
    holders[0].process.send_signal(signal.SIGSTOP)
    silent.signal(signal.SIGSTOP)
    frozen = time.time()
    expiry = self.expiry()
    wait_until(lambda: not is_running(children[0]), what="the command of the stopped slipctl ends")
    self.assertLess(time.time(), expiry)
    wait_until(lambda: not is_running(children[1]), what="the command without a node ends")
    self.assertLess(time.time(), frozen + 10)
    holders[0].process.send_signal(signal.SIGCONT)
    for holder in holders:
      self.assertEqual(holder.end(), LOCK_LOST)
      self.assertIn("not renewed in time", holder.read("error"))

  def test_holds_the_lock_for_longer_than_its_time_to_live(self):
    holder = Holder(self, self.node, f"echo $$; exec {IDLE}", "--ttl=4s")
    child = holder.number()
    first_expiry = self.expiry()
    wait_until(lambda: self.expiry() > first_expiry + 4, what="a renewal after the first expiry")
    self.assertTrue(is_running(child))

  def test_takes_all_processes_along_when_it_is_killed(self):
    for kill in (os.kill, os.killpg):
      holder = Holder(self, self.node, f"{STUBBORN} wait", LONG, start_new_session=True)
      child = holder.number()
      kill(holder.process.pid, signal.SIGKILL)
      wait_until(lambda: not is_running(child), what="the command ends")
      self.expect(OK, self.node, "delete", "job", "--level=serial")

  def test_kills_the_command_if_its_supervisor_dies(self):
    holder = Holder(self, self.node, f"echo $PPID; {STUBBORN} wait", LONG)
    supervisor, child = map(int, wait_until(
        lambda: holder.read().count("\n") == 2 and holder.read().split(), what="both ids"))
    os.kill(supervisor, signal.SIGKILL)
    self.assertEqual(holder.end(), ERROR)
    self.assertFalse(is_running(child))

  def test_the_command_has_the_terminal(self):
    keyboard, terminal = pty.openpty()
    self.addCleanup(os.close, keyboard)
    self.addCleanup(os.close, terminal)
    holder = Holder(self, self.node, f'read -r word </dev/tty; echo "$word"; exec {IDLE}', LONG,
                    prefix=("env", "--default-signal=INT", "setsid", "--ctty"), stdin=terminal)
    os.write(keyboard, b"typed\n")
    holder.until("typed")
    os.write(keyboard, b"\x03")
    self.assertEqual(holder.end(), -signal.SIGINT)
    self.assert_released()

  def test_settles_a_grant_whose_answer_was_lost(self):
    forward = fake_node.forward(self.node.endpoint, fake_node.KV + "Transact")

    def lose_answer(request, context):
      forward(request, context)
      context.abort(grpc.StatusCode.UNAVAILABLE, "gone")
    absent = fake_node.refuse(grpc.StatusCode.NOT_FOUND, "absent", "KEY_NOT_FOUND")
    fake = self.fake(Wait=answer(kv.WaitResponse()), Get=absent, Transact=lose_answer)
    result = self.expect(OK, [fake, self.node], "lock", "job", LONG, "--no-wait", "--", "echo", "1")
    self.assertEqual(result.text, "1\n")
    self.assert_released()

  def test_runs_nothing_without_a_majority(self):
    refusal = fake_node.refuse(grpc.StatusCode.UNAVAILABLE, "1 of 3", "LEVEL_UNREACHABLE")
    fake = self.fake(Wait=answer(kv.WaitResponse()), Get=refusal)
    self.assertEqual(self.expect(UNREACHABLE, fake, "lock", "job", "--", "echo", "ran").text, "")


class ClusterTest(SlipctlTestCase):

  def test_two_contenders_take_turns_while_the_leader_is_killed(self):
    nodes = self.await_votes(self.cluster())
    self.expect(NOT_FOUND, nodes, "get", "job", "--level=serial")
    leader = self.leader(nodes)
    nodes.sort(key=lambda node: node is not leader)
    log, gate = pathlib.Path(self.path("log")), self.path("gate")
    os.mkfifo(gate)
    script = (f"echo begin $SLIPCTL_FENCING_TOKEN >>{log}; echo 0; read -r _ <{gate}; "
              f"echo end $SLIPCTL_FENCING_TOKEN >>{log}")
    first = Holder(self, nodes, script)
    first.number()
    second = Holder(self, nodes, script)
    second.until("waiting", "error")

    def expiry() -> int:
      return self.expect(OK, nodes[1], "get", "job", "-o", "json").json["expires_at_ms"]
    leader.kill()
    killed_ms = time.time() * 1000
    wait_until(lambda: expiry() > killed_ms + 15_000, what="a renewal at the new leader")
    for holder in (first, second):
      holder.number()
      pathlib.Path(gate).write_text("\n", encoding="ascii")
      self.assertEqual(holder.end(), OK, holder.read("error"))
    events, tokens = zip(*(line.split() for line in log.read_text("ascii").splitlines()))
    self.assertEqual(events, ("begin", "end") * 2)
    self.assertLess(int(tokens[0]), int(tokens[2]))


if __name__ == "__main__":
  harness.main()
