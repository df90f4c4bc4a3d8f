# shellcheck shell=bash
# How tools/test.sh runs its stages: it times and counts them, shows that they go on, remembers
# those that have ended, and sums up. What the stages are does not belong here.
#
# Each stage has a folder in $work. Its file `record` has lines of a kind, a number and a text, with
# tabs between them. Its file `seconds` says that the stage has ended.

# With this exit code a check says that it cannot run here, after it has said why.
readonly cannot_run=77
readonly interrupted=130
readonly progress_seconds=45
readonly cache=${XDG_CACHE_HOME:-$HOME/.cache}/slipstream
readonly kept_days=14

scratch=$(mktemp -d)
work=$scratch
files_key=
records=()
times=()

clock() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# Names the present stage now and then, until its standard input ends with this script.
show_progress() {
  until read -r -t "$progress_seconds" || [[ $? -le 128 ]]; do
    echo "[$(clock $SECONDS)] $(<"$scratch/stage") ..."
  done
}

# Prints a hash of the files that git tracks or would track, as they are now.
hash_files() {
  git -c safe.directory='*' ls-files -z --cached --others --exclude-standard | sort -z |
    tar --create --null --files-from=- --ignore-failed-read --warning=no-failed-read \
      --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=go= | sha256sum | cut -c1-16
}

forget_old_runs() {
  mkdir -p "$cache/runs" "$cache/logs"
  find "$cache/runs" "$cache/logs" -mindepth 1 -maxdepth 1 -mtime "+$kept_days" -exec rm -rf {} +
}

# remember WORD...: the next stages share their results with each run that has the same WORDs and
# the same files.
remember() {
  files_key=$(hash_files)
  work=$cache/runs/$files_key-$(printf '%s\0' "$@" | sha256sum | cut -c1-8)
  [[ ! -e $work/mixed ]] || rm -rf "$work"
  mkdir -p "$work"
  touch "$work"
}

# note KIND NUMBER [TEXT]: adds a line to the record of the present stage.
note() {
  printf '%s\t%s\t%s\n' "$1" "$2" "${3-}" >>"$folder/record"
}

fail() {
  note failed 1 "$1"
  echo "FAILED: $1" >&2
}

# stage NAME COMMAND...: runs the command, unless an earlier run has. Returns whether it has passed.
stage() {
  local name=$1 begin=$SECONDS folder=$work/$1 earlier="" status=0
  shift
  echo "$name" >"$scratch/stage"
  [[ ! -e $folder/seconds ]] || earlier=" (from an earlier run on the same files)"
  printf '\n[%s] == %s\n' "$(clock $SECONDS)" "$name$earlier"
  if [[ -z $earlier ]]; then
    mkdir -p "$folder"
    : >"$folder/record"
    # A server that a command leaves behind must not keep show_progress alive.
    "$@" {progress}>&- || status=$?
    [[ $status -ne $interrupted ]] || exit "$interrupted"
    [[ $status -eq 0 ]] || fail "$name"
    # What was edited meanwhile has a share in the result, so no later run may take it.
    [[ -z $files_key || $(hash_files) == "$files_key" ]] || touch "$work/mixed"
    echo $((SECONDS - begin)) >"$folder/seconds"
  fi
  records+=("$folder/record")
  times+=("$(printf '%7s  %s' "$(clock "$(<"$folder/seconds")")" "$name$earlier")")
  ! grep --quiet ^failed "$folder/record"
}

# check NAME COMMAND...: counts the command as one test.
check() {
  local name=$1 begin=$SECONDS status=0
  shift
  "$@" || status=$?
  case $status in
    0)
      note passed 1
      echo "PASSED in $((SECONDS - begin)) s: $name"
      ;;
    "$cannot_run") note skipped 1 "$name (cannot run here; the reason is above)" ;;
    *) fail "$name" ;;
  esac
}

# bazel_tests FLAG...: runs the tests that standard input names, and counts them.
bazel_tests() {
  python3 -B tools/test/run_tests.py "$folder" "$cache/logs" "$@"
}

# from_records KIND PROGRAM: runs the awk program on the lines of that kind.
from_records() {
  awk -F '\t' -v kind="$1" "\$1 != kind { next } $2" "${records[@]}"
}

# Prints the summary, and returns whether all has passed.
# shellcheck disable=SC2016
sum_up() {
  local passed failed kind
  printf '\nThe slowest tests, without those whose result was cached:\n'
  from_records slow '{ printf "%5.0f s  %s\n", $2 / 1000, $3 }' | sort -rn | sed -n 1,10p
  from_records close '!n++ { print "\nThese waits have used over half of their time:" }
    { print "  " $3 }'
  printf '\nThe stages:\n'
  printf '%s\n' "${times[@]}"
  printf '%7s  this run\n\n' "$(clock $SECONDS)"
  for kind in skipped flaky failed; do from_records "$kind" '{ print toupper(kind) ": " $3 }'; done
  passed=$(from_records passed '{ sum += $2 } END { print sum + 0 }')
  failed=$(from_records failed '{ sum += $2 } END { print sum + 0 }')
  [[ $failed -eq 0 || -z $files_key ]] ||
    echo "On the same files these results stand. --again runs the stages anew."
  echo "$passed passed, $failed failed"
  [[ $failed -eq 0 ]]
}

trap 'rm -rf "$scratch"' EXIT
# Bazel catches Ctrl-C and ends as if it had failed. Without this, the next stage would begin.
trap 'exit $interrupted' INT
exec {progress}> >(show_progress)
