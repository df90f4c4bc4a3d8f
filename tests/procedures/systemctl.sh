#!/usr/bin/env bash
# systemctl.sh start|stop|restart|reload slipstream: does what deploy/systemd/slipstream.service has
# systemd do, where there is no systemd. tests/integration/packages tries the real one.
set -euo pipefail

readonly config=--config=/etc/slipstream/slipstreamd.toml
readonly state=$HOME/../service

start() {
  rm -f "$state.out"
  mkfifo "$state.out"
  # The daemon keeps the lock for as long as it lives.
  exec 9>"$state.lock"
  flock --nonblock 9
  slipstreamd "$config" </dev/null >"$state.out" 2>>"$state.log" &
  echo $! >"$state.pid"
  exec 9>&-
  read -r _ <"$state.out" || { tail "$state.log" >&2 && exit 1; }
}

stop() {
  [[ -e $state.pid ]] || return 0
  kill -TERM "$(<"$state.pid")"
  flock "$state.lock" rm "$state.pid"
}

case $* in
  "start slipstream") start ;;
  "stop slipstream" | "disable --now slipstream") stop ;;
  "restart slipstream")
    stop
    start
    ;;
  "reload slipstream")
    slipstreamd config check "$config" >/dev/null
    kill -HUP "$(<"$state.pid")"
    ;;
  *)
    echo "systemctl $*: not known to this test" >&2
    exit 2
    ;;
esac
