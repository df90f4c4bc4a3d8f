# shellcheck shell=bash
# How tools/test.sh runs its stages: it times and counts them, shows that they go on, and sums up.
# What the stages are does not belong here.

# With this exit code a check says that it cannot run here, after it has said why.
readonly cannot_run=77
readonly progress_seconds=45

passed=0
failed=0
bazel_test_count=0
skipped=()
failures=()
times=()
work=$(mktemp -d)

clock() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# Names the present stage now and then, until its standard input ends with this script.
show_progress() {
  until read -r -t "$progress_seconds" || [[ $? -le 128 ]]; do
    echo "[$(clock $SECONDS)] $(<"$work/stage") ..."
  done
}

# stage NAME COMMAND...: runs the command and notes its time.
stage() {
  local name=$1 begin=$SECONDS status=0
  shift
  echo "$name" >"$work/stage"
  printf '\n[%s] == %s\n' "$(clock $SECONDS)" "$name"
  # A server that a command leaves behind must not keep show_progress alive.
  "$@" {progress}>&- || status=$?
  times+=("$(printf '%7s  %s' "$(clock $((SECONDS - begin)))" "$name")")
  return "$status"
}

# fail NAME [COUNT]
fail() {
  failed=$((failed + ${2-1}))
  failures+=("$1")
  echo "FAILED: $1" >&2
}

# check NAME COMMAND...: counts the command as one test.
check() {
  local name=$1 begin=$SECONDS status=0
  shift
  "$@" || status=$?
  case $status in
    0)
      passed=$((passed + 1))
      echo "PASSED in $((SECONDS - begin)) s: $name"
      ;;
    "$cannot_run") skipped+=("$name (cannot run here; the reason is above)") ;;
    *) fail "$name" ;;
  esac
}

# count_bazel COMMAND ARGUMENT...: runs Bazel, and counts its tests and what it could not build.
count_bazel() {
  local events status=0 counts tests_passed tests_failed targets
  events=$(mktemp --tmpdir="$work" events.XXXXXX)
  # One target that does not build must not hide the others.
  bazel "$1" --keep_going --show_progress_rate_limit=20 --build_event_json_file="$events" \
    "${@:2}" || status=$?
  # This code says that a filter, as of --config=tsan, has left no test.
  [[ $status -ne 4 ]] || status=0
  counts=$(python3 tools/test/results.py count "$events") || counts="0 0" status=1
  read -r tests_passed tests_failed targets <<<"$counts"
  passed=$((passed + tests_passed))
  bazel_test_count=$((bazel_test_count + tests_passed + tests_failed))
  # A broken BUILD file leaves nothing to count.
  if [[ $status -ne 0 || $tests_failed -ne 0 ]]; then
    fail "${targets:-bazel $1}" $((tests_failed > 0 ? tests_failed : 1))
  fi
}

# Prints the summary, and returns whether all has passed.
sum_up() {
  printf '\nThe slowest tests, without those whose result was cached:\n'
  find "$work" -name 'events.*' -exec python3 tools/test/results.py slowest {} + \
    -exec python3 tools/test/results.py close {} + || echo "Bazel's events cannot be read."
  printf '\nThe stages:\n'
  printf '%s\n' "${times[@]}"
  printf '%7s  in all\n\n' "$(clock $SECONDS)"
  [[ ${#skipped[@]} -eq 0 ]] || printf 'SKIPPED: %s\n' "${skipped[@]}"
  [[ ${#failures[@]} -eq 0 ]] || printf 'FAILED: %s\n' "${failures[@]}"
  echo "$passed passed, $failed failed"
  [[ $failed -eq 0 ]]
}

trap 'rm -rf "$work"' EXIT
# Bazel catches Ctrl-C and ends as if it had failed. Without this, the next stage would begin.
trap 'exit 130' INT
exec {progress}> >(show_progress)
