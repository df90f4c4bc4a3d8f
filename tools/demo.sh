#!/usr/bin/env bash
# demo.sh [--keep] [--binaries DIR] [--many-keys N]: three nodes on this machine; one is killed,
# falls behind, comes back and catches up. Under load it loses its disk, a member is added and one
# is removed, and no write is lost. A counter outlasts its leader. Then one node holds N keys (a
# million) in little memory.
# Sets up and builds first, unless --binaries names where node/slipstreamd and cli/slipctl are.
# --keep leaves the three nodes running and prints what to type.
set -euo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
readonly repository
readonly start_seconds_max=30
readonly start_attempts_max=10
# While a node is away: 500 keys differ in the end.
readonly written_keys=200 changed_keys=200 deleted_keys=100
# What each client writes at least: before and after each thing that happens to the cluster.
readonly orders_per_step=10
readonly wait_seconds_max=90

fail() {
  echo "demo.sh: $1" >&2
  exit "${2:-1}"
}

# Prints a command as one would type it, and runs it.
show() {
  echo "\$ $1"
  eval "$1"
}

section() {
  printf '\n== %s\n\n' "$1"
}

# Repeats a command until it succeeds; $1 says what that means.
wait_until() {
  local what=$1 deadline=$((SECONDS + wait_seconds_max))
  shift
  until "$@" &>/dev/null; do
    [[ $SECONDS -lt $deadline ]] || fail "not within $wait_seconds_max s: $what"
    sleep 0.05
  done
}

as_typed="tools/demo.sh${*:+$(printf ' %q' "$@")}"
keep=false
binaries=
many_keys=1000000
while [[ $# -gt 0 ]]; do
  case $1 in
    --keep) keep=true ;;
    --binaries)
      [[ -d ${2-} ]] || fail "--binaries needs a folder" 2
      binaries=$2
      shift
      ;;
    --many-keys)
      [[ ${2-} =~ ^[1-9][0-9]*$ ]] || fail "--many-keys needs a number" 2
      many_keys=$2
      shift
      ;;
    -h | --help)
      sed -n '2,7s/^# //p' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    *) fail "unknown argument $1; there are --keep, --binaries DIR and --many-keys N" 2 ;;
  esac
  shift
done

# What is running, by node number; empty for a node that is not. The first four are a cluster.
pids=("" "" "" "" "" "" "" "")
ports=(0 0 0 0 0 0 0 0)
member_flags=(--gossip-interval=200ms --write-level=quorum)
client_pids=()
work=$(mktemp -d "${TMPDIR:-/tmp}/slipstream-demo.XXXXXX")

stop_node() {
  local pid=${pids[$1]} signal=$2
  pids[$1]=
  [[ -n $pid ]] || return 0
  kill "-$signal" "$pid" 2>/dev/null || true
  wait "$pid" 2>/dev/null || true
}

stop_clients() {
  rm -f "$work/writing"
  for pid in "${client_pids[@]}"; do wait "$pid" || true; done
  client_pids=()
}

clean_up() {
  local status=$?
  trap - EXIT
  if [[ $status -eq 0 && $keep == true ]]; then
    exit 0
  fi
  stop_clients
  for i in "${!pids[@]}"; do stop_node "$i" TERM; done
  rm -rf "$work"
  exit "$status"
}
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

build() {
  "$repository/tools/supported_system.sh" "$as_typed" 12 13
  section "Setting up and building"
  "$repository/tools/setup.sh" --build-only
  cd "$repository"
  show "bazel build //node:slipstreamd //cli:slipctl"
  binaries=$(bazel info bazel-bin 2>/dev/null)
}

# Picks ports below those that the kernel gives to outgoing connections.
choose_ports() {
  local first_ephemeral
  read -r first_ephemeral _ </proc/sys/net/ipv4/ip_local_port_range
  [[ $first_ephemeral -gt 20000 ]] || first_ephemeral=20000
  local base=$((10000 + RANDOM % (first_ephemeral - 10003)))
  ports=("$base" $((base + 1)) $((base + 2)) 0 0 0 0 0)
  peers="127.0.0.1:${ports[0]},127.0.0.1:${ports[1]},127.0.0.1:${ports[2]}"
}

# Starts node $1, with more flags if any, and waits until it listens. Returns 1 if it ended instead.
start_node() {
  local i=$1 name=n$(($1 + 1)) ready
  shift
  rm -f "$work/ready"
  mkfifo "$work/ready"
  slipstreamd --listen="127.0.0.1:${ports[i]}" --node-name="$name" --data-dir="$work/$name" "$@" \
    >"$work/ready" 2>>"$work/$name.log" </dev/null &
  pids[i]=$!
  if ! read -r -t "$start_seconds_max" ready <"$work/ready"; then
    stop_node "$i" KILL
    return 1
  fi
  echo "$ready" | tee "$work/$name.ready"
}

start_member() {
  start_node "$1" --peers="$peers" "${member_flags[@]}"
}

# Prints where the node named $1 listens.
address_of() {
  sed -n 's/.*listening on \([0-9.:]*\).*/\1/p' "$work/$1.ready"
}

start_cluster() {
  for ((attempt = 0; attempt < start_attempts_max; attempt++)); do
    choose_ports
    if start_member 0 && start_member 1 && start_member 2; then return; fi
    for i in 0 1 2; do stop_node "$i" TERM; done
    # Another port helps only against this.
    if ! grep -qs "in use" "$work"/n?.log; then
      cat "$work"/n?.log >&2
      fail "a node does not start"
    fi
    rm -rf "$work"/n?.log "$work"/n?
  done
  fail "no three free ports in a row"
}

# Writes KEY<TAB>VALUE lines of some text that this system has.
write_input() {
  local names
  names=$(compgen -G '/usr/share/perl/5*/unicore/Name.pl' | head -n 1) || true
  if [[ -n $names ]]; then
    # The names of Unicode's characters, as Perl knows them: U+1F600 is GRINNING FACE.
    awk 'BEGIN { RS = ""; FS = "\n" }
      $1 ~ /^[0-9A-F]+$/ { sub(/^0/, "", $1); print "U+" $1 "\t" $2 }' "$names"
  else
    awk '{ print "status:" NR "\t" $0 }' /var/lib/dpkg/status
  fi
}

# Puts new keys through the node named $1 until stop_clients; prints those that were acknowledged,
# and notes the errors of the others in the file `failures`.
write_orders() {
  local number
  number=$(tail -n 1 "$1.orders" | sed 's/.* //')
  while [[ -e $work/writing ]]; do
    number=$((number + 1))
    if slipctl put "order:$1:$number" "paid $number" --endpoint "${!1}" >/dev/null 2>>failures; then
      printf 'order:%s:%d\tpaid %d\n' "$1" "$number" "$number"
    fi
  done
}

# Starts a client for each of the named nodes.
start_clients() {
  local name
  touch writing
  for name in "$@"; do
    touch "$name.orders"
    write_orders "$name" >>"$name.orders" &
    client_pids+=($!)
  done
}

has_lines() {
  [[ $(wc -l <"$1") -ge $2 ]]
}

# Waits until each of the named nodes has acknowledged some more.
wait_for_orders() {
  local name
  for name in "$@"; do
    wait_until "$name acknowledges writes" \
      has_lines "$name.orders" $(($(wc -l <"$name.orders") + orders_per_step))
  done
  echo "($(cat n?.orders | wc -l) writes acknowledged so far," \
    "$(wc -l <"$name.orders") of them by $name)"
}

# Stops the clients, and looks for all acknowledged writes on the node named $1.
check_orders() {
  local lost
  stop_clients
  show "slipctl wait --converged --timeout 30s --endpoint $n1"
  show "slipctl scan --prefix order: -o raw --endpoint ${!1} > found.tsv"
  lost=$(comm -23 <(sort n?.orders) <(sort found.tsv) | wc -l)
  echo "of $(cat n?.orders | wc -l) acknowledged writes, $lost are lost"
  [[ $lost -eq 0 ]] || fail "acknowledged writes are lost"
}

[[ -n $binaries ]] || build
binaries=$(cd "$binaries" && pwd)
PATH="$binaries/node:$binaries/cli:$PATH"
command -v slipstreamd >/dev/null || fail "no slipstreamd in $binaries/node"
unset SLIPCTL_ENDPOINT

section "Three nodes, each with a log of its own"
start_cluster
n1=127.0.0.1:${ports[0]}
n2=127.0.0.1:${ports[1]}
n3=127.0.0.1:${ports[2]}
cd "$work"
echo "(with --write-level=quorum: a write is acknowledged when it is on two of the three disks)"
for endpoint in "$n1" "$n2" "$n3"; do
  wait_until "$endpoint has a majority" slipctl delete nothing --endpoint "$endpoint"
done

section "Real data goes in through n1, and comes out of n3"
write_input >input.tsv
# A name may have been given twice; a key counts once.
cut -f 1 input.tsv | sort -u >keys.txt
key_count=$(wc -l <keys.txt)
[[ $key_count -ge 10000 ]] || fail "found only $key_count lines of text to store"
sample=$(sed -n "$((key_count / 2))p" keys.txt)
if grep -qx 'U+1F600' keys.txt; then sample=U+1F600; fi
show "head -n 3 input.tsv"
show "slipctl import input.tsv --timeout 10s --endpoint $n1"
show "slipctl wait --converged --endpoint $n1"
show "slipctl get $sample --endpoint $n3"

section "n3 is killed, and the others go on without it"
seq "$written_keys" | sed 's/.*/news:&\twritten while n3 was away/' >new.tsv
head -n "$changed_keys" keys.txt | sed 's/$/\tchanged while n3 was away/' >changed.tsv
tail -n "$deleted_keys" keys.txt >deleted.txt
echo "\$ kill -KILL ${pids[2]}"
stop_node 2 KILL
show "slipctl import new.tsv --endpoint $n1"
show "slipctl import changed.tsv --endpoint $n2"
show "slipctl import --delete deleted.txt --endpoint $n2"
show "slipctl root --endpoint $n1" || [[ $? -eq 5 ]]

section "n3 comes back, and catches up by what has changed"
slipctl status -o json --endpoint "$n1" >before1.json
slipctl status -o json --endpoint "$n2" >before2.json
start_member 2 || fail "n3 does not start again: $(cat n3.log)"
show "slipctl wait --converged --timeout 30s --endpoint $n1"
for i in 1 2 3; do
  endpoint=n$i
  slipctl status -o json --endpoint "${!endpoint}" >"after$i.json"
done
# Without the TAB and the newline of each line.
read -r full_keys full_bytes < <(slipctl scan -o raw --endpoint "$n3" |
  LC_ALL=C awk '{ bytes += length($0) - 1 } END { print NR, bytes }')
echo
python3 "$repository/tools/demo/repair_report.py" "$full_keys" "$full_bytes" \
  before1.json before2.json -- after1.json after2.json after3.json

section "What was deleted stays deleted on n3"
deleted=$(head -n 1 deleted.txt)
code=0
show "slipctl get $deleted --endpoint $n3" || code=$?
[[ $code -eq 3 ]] || fail "$deleted is back, or cannot be asked for: exit code $code"
show "slipctl get news:1 --endpoint $n3"

section "n3 loses its disk while a client writes to each node"
start_clients n1 n2 n3
wait_for_orders n1 n2 n3
echo "\$ kill -KILL ${pids[2]}"
stop_node 2 KILL
show "rm -r n3"
wait_for_orders n1 n2
start_member 2 || fail "n3 does not start empty: $(cat n3.log)"
wait_for_orders n3
check_orders n3

section "n4 is added and n2 is removed while clients write"
: >failures
start_clients n1 n3
start_node 3 "${member_flags[@]}" || fail "n4 does not start: $(cat n4.log)"
n4=$(address_of n4)
ports[3]=${n4##*:}
wait_for_orders n1 n3
show "slipctl member add $n4 --yes --timeout 60s --endpoint $n1"
start_clients n4
wait_for_orders n1 n3 n4
show "slipctl member remove n2 --yes --timeout 60s --endpoint $n1"
echo "\$ kill ${pids[1]}"
stop_node 1 TERM
wait_for_orders n1 n3 n4
show "slipctl member list --endpoint $n1"
check_orders n4
[[ ! -s failures ]] || fail "writes failed while the members changed: $(cat failures)"
echo "(no write failed while the members changed)"

section "A counter at level serial goes on when its leader is killed"
for endpoint in "$n3" "$n1" "$n4"; do
  show "slipctl incr visits --level serial --timeout 30s --endpoint $endpoint"
done
show "slipctl status --endpoint $n1 | grep ^leader" | tee leader.txt
leader=$(($(sed -n 's/^leader *n\([0-9]\).*/\1/p' leader.txt) - 1))
echo "\$ kill -KILL ${pids[leader]}"
stop_node "$leader" KILL
show "slipctl incr visits --level serial --timeout 30s --endpoint $n1,$n3,$n4"
start_node "$leader" "${member_flags[@]}" || fail "the leader does not start again"
slipctl wait --converged --timeout 30s --endpoint "$n1" >/dev/null

section "A proof that needs no server"
show "slipctl prove $sample --endpoint $n3 > proof.json"
root=$(slipctl root -o raw --endpoint "$n1")
if [[ $keep == false ]]; then
  for i in 0 2 3; do stop_node "$i" TERM; done
  echo "(all nodes are stopped)"
fi
show "slipctl verify proof.json --root $root"

section "More keys than fit in memory"
few_bytes=(--memory-limit=64MiB --value-cache=30MiB)
echo "\$ slipstreamd ${few_bytes[*]}"
start_node 4 "${few_bytes[@]}" || fail "n5 does not start: $(cat n5.log)"
n5=$(address_of n5)
seq "$many_keys" | sed 's/.*/item:&\tthis is the value of item number &/' >many.tsv
show "slipctl import many.tsv --timeout 60s --endpoint $n5"
# Counts every key; status alone counts those on disk as of the tree's last settling.
many_root=$(slipctl root -o raw --timeout 60s --endpoint "$n5")
show "slipctl status --endpoint $n5 | grep -E '^(keys|memory|index)'"
show "slipctl get item:7 --endpoint $n5"
echo "\$ kill -KILL ${pids[4]}"
stop_node 4 KILL
started=$(date +%s%N)
start_node 4 "${few_bytes[@]}" || fail "n5 does not start again: $(cat n5.log)"
n5=$(address_of n5)
echo "(ready after $((($(date +%s%N) - started) / 1000000)) ms)"
show "slipctl get item:$many_keys --endpoint $n5"
[[ $(slipctl root -o raw --timeout 60s --endpoint "$n5") == "$many_root" ]] ||
  fail "the root is another one after the restart"
echo "(the root is what it was)"
stop_node 4 TERM

section "The first node of a new cluster goes back to an early copy of its disk"
start_node 5 "${member_flags[@]}" || fail "n6 does not start: $(cat n6.log)"
n6=$(address_of n6)
ports[5]=${n6##*:}
show "slipctl put invoice 1 --level serial --timeout 30s --endpoint $n6"
stop_node 5 TERM
show "cp -a n6 n6.early"
start_node 5 "${member_flags[@]}" || fail "n6 does not start again: $(cat n6.log)"
for i in 6 7; do
  start_node "$i" --join="$n6" "${member_flags[@]}" || fail "a node does not start"
  wait_until "it has joined" slipctl delete nothing --endpoint "$(address_of "n$((i + 1))")"
done
n7=$(address_of n7)
slipctl wait --converged --timeout 30s --endpoint "$n7" >/dev/null
show "slipctl put invoice 1000 --level all --timeout 30s --endpoint $n7"
stop_node 5 KILL
show "rm -r n6 && mv n6.early n6"
echo "(n6 first runs where the others cannot reach it, and takes itself for a node alone)"
ports[5]=0
start_node 5 "${member_flags[@]}" || fail "the copy does not start: $(cat n6.log)"
show "slipctl incr invoice --level serial --timeout 30s --endpoint $(address_of n6)"
stop_node 5 TERM
ports[5]=${n6##*:}
start_node 5 "${member_flags[@]}" || fail "the copy does not start again: $(cat n6.log)"
show "slipctl wait --converged --timeout 30s --endpoint $n7"
show "slipctl get invoice --endpoint $n6"
[[ $(slipctl get invoice --endpoint "$n6") == 1000 ]] || fail "the old copy has done harm"
show "ls n6/set-aside"
for i in 5 6 7; do stop_node "$i" TERM; done

if [[ $keep == true ]]; then
  section "The cluster is still running"
  cat <<END
export PATH="$binaries/cli:\$PATH"
export SLIPCTL_ENDPOINT=$n1,$n3,$n4
slipctl root
slipctl put greeting hello && slipctl get greeting --endpoint $n3
slipctl status
slipctl --help

To stop it: kill ${pids[0]} ${pids[2]} ${pids[3]}
and after that: rm -r $work
END
fi
