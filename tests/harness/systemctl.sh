#!/usr/bin/env bash
# systemctl.sh start|stop|restart|reload UNIT: does what the units in deploy/systemd have systemd
# do, where there is no systemd. tests/integration/packages tries the real one.
set -euo pipefail

readonly config=--config=/etc/slipstream/slipstreamd.toml
readonly state=$HOME/../service

start() {
  mkdir -p /run/slipstream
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

start_sync() {
  set -o allexport
  # shellcheck source=/dev/null
  source "/etc/slipstream/sync-$1.env"
  slipctl sync "$DIR" --prefix="$PREFIX" --check="$CHECK" --exec="$EXEC" \
    </dev/null &>>"$state.log" &
  echo $! >"/run/sync-$1.pid"
}

stop_sync() {
  # shellcheck source=/dev/null
  source "/etc/slipstream/sync-$1.env"
  kill -TERM "$(<"/run/sync-$1.pid")"
  flock "${DIR%/*}/.${DIR##*/}.slipctl" true
}

case $* in
  "enable --now slipstream-sync@"*) start_sync "${3#*@}" ;;
  "restart slipstream-sync@"*)
    stop_sync "${2#*@}"
    start_sync "${2#*@}"
    ;;
  "reload-or-restart nginx") nginx -s reload || nginx ;;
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
