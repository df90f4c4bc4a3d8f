#!/usr/bin/env bash
# test.sh [--all | --release] [BAZEL_FLAG...]: runs the checks and the tests, and names each one
# that it skips. The last line is "N passed, N failed".
#
# --all adds what needs many more packages, root, or another build of the daemon: the tests with the
# tag all_only, and the scripts below that are called with check_with_all. Those scripts try what
# ships, so the BAZEL_FLAGs do not apply to them. It takes objects from the cache, but no result of
# a test.
#
# --release adds to --all the daemons before the last released one, and a build of each file alone.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# With this exit code a check says that it cannot run here, after it has said why.
readonly cannot_run=77

all=false
release=false
bazel_flags=()
for argument in "$@"; do
  case $argument in
    --all) all=true ;;
    --release) all=true release=true ;;
    *) bazel_flags+=("$argument") ;;
  esac
done
! $all || bazel_flags=(--nocache_test_results "${bazel_flags[@]}")

passed=0
failed=0
skipped=()

# check NAME COMMAND...
check() {
  local name=$1 begin=$SECONDS status=0
  shift
  "$@" || status=$?
  if [[ $status -eq 0 ]]; then
    passed=$((passed + 1))
    echo "PASSED in $((SECONDS - begin)) s: $name"
  elif [[ $status -eq $cannot_run ]]; then
    skipped+=("$name (cannot run here; the reason is above)")
  else
    failed=$((failed + 1))
    echo "FAILED: $name" >&2
  fi
}

# check_with_all NAME COMMAND...
check_with_all() {
  if $all; then check "$@"; else skipped+=("$1 (needs --all)"); fi
}

# check_with_release NAME COMMAND...
check_with_release() {
  if $release; then check "$@"; else skipped+=("$1 (needs --release)"); fi
}

files() {
  git -c safe.directory='*' ls-files --cached --others --exclude-standard -- "$@" \
    ':!*/testdata/*' ':!*/_generated/*'
}

check_sources() {
  local scripts python python_sources buf=tools/buf/node_modules/.bin/buf
  mapfile -t scripts < <(files '*.sh' '*.bash' 'deploy/debian/*/p*' .ci/run)
  mapfile -t python < <(files '*.py')
  mapfile -t python_sources < <(files '*.py' ':!clients' ':!tests' ':!*_test.py')

  check "formatting" tools/format.sh --check
  check "buf lint" "$buf" lint proto
  # What clients were written against goes on working.
  check "buf breaking" "$buf" breaking proto --against proto/released.binpb
  check "shellcheck" shellcheck "${scripts[@]}"
  check "flake8" flake8 "${python[@]}"
  check "mypy" mypy --strict --cache-dir=/dev/null "${python_sources[@]}"
  check "mypy of the Python library" env --chdir=clients/python \
    mypy --cache-dir=/dev/null slipstream_kv
  check "the generated code of the Python library" clients/python/generate.sh --check
  check_with_all "the generated code of the Go library" clients/go/generate.sh --check
  check "tsc and biome of the Node.js library" npm --prefix clients/node run --silent check
  check "the files in docs/library.md" tests/outside/page_test.sh
}

run_bazel_tests() {
  local selection=(-- //...) status=0 tagged test counts tests_passed tests_failed
  if ! $all; then
    # By name, as a second --test_tag_filters would replace that of --config=tsan.
    tagged=$(bazel query 'attr(tags, all_only, tests(//...))') || status=$?
    for test in $tagged; do
      selection+=("-$test")
      skipped+=("$test (needs --all)")
    done
    selection=(--build_tests_only "${selection[@]}")
    skipped+=("building the benchmarks and other programs that no test runs (needs --all)")
  fi

  # One target that does not build must not hide the others.
  bazel test --keep_going --show_progress_rate_limit=20 --build_event_json_file="$work/events" \
    "${bazel_flags[@]}" "${selection[@]}" || status=$?
  counts=$(python3 tools/test_results.py "$work/events") || counts="0 0" status=1
  read -r tests_passed tests_failed <<<"$counts"
  # A broken BUILD file leaves nothing to count.
  if [[ $status -ne 0 && $tests_failed -eq 0 ]]; then
    tests_failed=1
  fi
  passed=$((passed + tests_passed))
  failed=$((failed + tests_failed))
}

begin_to_build_ahead() {
  local output_base
  # If Bazel does not work, the checks report that.
  output_base=$(bazel info output_base) || return 0
  SLIPSTREAM_OUTPUT_BASE=$output_base setsid tools/build_ahead.sh </dev/null >"$work/ahead" 2>&1 &
  ahead=$!
}

finish_building_ahead() {
  [[ -n $ahead ]] || return 0
  echo "Waiting for tools/build_ahead.sh, which gets on only while a processor is idle."
  wait "$ahead" || echo "tools/build_ahead.sh failed; the checks will build what they need." >&2
  ahead=
  cat "$work/ahead"
}

check_what_ships() {
  local packages=$work/packages
  check_with_all "making the packages" tools/package.sh "$packages"
  check_with_all "packages and containers" tests/integration/packages_test.sh "$packages"
  check_with_all "the client libraries, installed" \
    bazel run //tests/clients:install_test -- --packages="$packages"
  check_with_all "a build from outside with CMake" tests/outside/cmake_test.sh "$packages"
  check_with_all "the upgrade from 0.3.0" tests/released/upgrade_test.sh 0.3.0
  finish_building_ahead
  check_with_all "a build from outside with Bazel and g++" tests/outside/bazel_test.sh
  check_with_all "a build with clang 19" tests/outside/clang_test.sh
}

check_for_release() {
  check_with_release "the upgrade from 0.1.0" tests/released/upgrade_test.sh 0.1.0
  check_with_release "the upgrade from 0.2.0" tests/released/upgrade_test.sh 0.2.0
  check_with_release "the client libraries with 0.2.0 and 0.3.0" tests/clients/released_test.sh
  # A file's neighbours in a unity build hide its missing includes.
  check_with_release "a build without unity" bazel build --keep_going --symlink_prefix=/ \
    --show_progress_rate_limit=20 --compilation_mode=fastbuild --define=unity=off //...
}

work=$(mktemp -d)
# The process group of build_ahead.sh, while it may run.
ahead=
trap '[[ -z $ahead ]] || kill -- "-$ahead" 2>/dev/null || true; rm -rf "$work"' EXIT

setup=(tools/setup.sh)
! $all || setup+=(--all)
# No test of ours, unless it fails.
"${setup[@]}" || { failed=1; echo "FAILED: ${setup[*]}" >&2; }
# It takes seconds, and finds much of what would break the build after minutes.
if python3 tools/tidy.py; then
  python3 tools/trim_cache.py || echo "The disk cache was not trimmed." >&2
  if $all; then begin_to_build_ahead; fi
  check_sources
  run_bazel_tests
  check_what_ships
  check_for_release
else
  failed=$((failed + 1))
  echo "FAILED: tools/tidy.py" >&2
  skipped+=("everything else (needs tools/tidy.py to pass)")
fi

for name in "${skipped[@]}"; do
  echo "SKIPPED: $name"
done
echo "${#skipped[@]} skipped"
echo "$passed passed, $failed failed"
[[ $failed -eq 0 ]]
