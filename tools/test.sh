#!/usr/bin/env bash
# test.sh [--all | --release] [BAZEL_FLAG...]: sets up, and runs the checks and the tests. It ends
# with the time of each stage, what it has skipped, and the line "N passed, N failed".
#
#   no argument   every feature, with real clusters too, at sample size
#   --all         also the tests in depth, all client libraries, the browser, the packages,
#                 a build with clang, and the upgrade from the last release. CI runs this.
#   --release     everything, and no result from the cache
#
# The BAZEL_FLAGs apply to Bazel's tests, not to the scripts that try what ships.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly last_release=0.5.0 earlier_releases=(0.1.0 0.2.0 0.3.0 0.4.0)

tier=default all=false release=false
bazel_flags=()
for argument in "$@"; do
  case $argument in
    --all) $release || tier=all all=true ;;
    --release) tier=release all=true release=true ;;
    -h | --help)
      sed -n '2,10s/^# \{0,1\}//p' tools/test.sh
      exit 0
      ;;
    //*)
      echo "test.sh: this runs whole tiers. For single tests, run: bazel test $argument" >&2
      exit 2
      ;;
    -*) bazel_flags+=("$argument") ;;
    *)
      # It may be the value of a flag.
      if [[ ${#bazel_flags[@]} -eq 0 ]]; then
        echo "test.sh: unknown argument $argument; there are --all, --release and Bazel's flags" >&2
        exit 2
      fi
      bazel_flags+=("$argument")
      ;;
  esac
done

tools/supported_system.sh "tools/test.sh${*:+$(printf ' %q' "$@")}" 12
if [[ ! -e .git ]]; then
  echo "test.sh: the checks ask git for the files. Use a clone, or run: git init && git add ." >&2
  exit 2
fi
source tools/test/stages.sh

files() {
  local file
  git -c safe.directory='*' ls-files --cached --others --exclude-standard -- "$@" \
    ':!*/testdata/*' ':!*/_generated/*' | while IFS= read -r file; do
    # A deleted file stays in git's list until it is staged.
    [[ ! -f $file ]] || echo "$file"
  done
}

set_up() {
  if $all; then tools/setup.sh --all; else tools/setup.sh; fi || return
  python3 tools/trim_cache.py || echo "The disk cache was not trimmed." >&2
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
  check "shellcheck" shellcheck --external-sources "${scripts[@]}"
  check "flake8" flake8 "${python[@]}"
  check "mypy" mypy --strict --cache-dir=/dev/null "${python_sources[@]}"
  check "mypy of the Python library" env --chdir=clients/python \
    mypy --cache-dir=/dev/null slipstream_kv
  check "the generated code of the Python library" clients/python/generate.sh --check
  check "tsc and biome of the Node.js library" npm --prefix clients/node run --silent check
  check "the files in docs/library.md" tests/outside/page_test.sh
  ! $all || check "the generated code of the Go library" clients/go/generate.sh --check
}

run_clang_tidy() {
  if $release; then tools/clang_tidy.py --no-cache; else tools/clang_tidy.py; fi
}

# Writes a line for each test to the file $work/tests: its group, and its label. Bazel is given the
# labels, as a second --test_tag_filters would replace that of --config=tsan.
choose_tests() {
  bazel query --output=xml 'tests(//...)' | python3 tools/test/groups.py "$tier" >"$work/tests"
}

# Writes the labels of the groups $1, such as "solo|other", to a file, and prints the flag for it.
targets() {
  awk -v groups="^($1)$" '$1 ~ groups { print $2 }' "$work/tests" >"$work/targets"
  echo "--target_pattern_file=$work/targets"
}

tier_targets() {
  targets 'deterministic|other|integration|solo'
}

# With all else that builds. //... alone lacks the tests beyond the default tier.
all_targets() {
  tier_targets
  echo //... >>"$work/targets"
}

build() {
  if $all; then
    # With the benchmarks and other programs that no test runs.
    count_bazel build "${bazel_flags[@]}" "$(all_targets)"
  else
    count_bazel build "${bazel_flags[@]}" "$(tier_targets)"
  fi
}

# test_group NAME GROUP FLAG...: a stage with the tests of a group, if it has any.
test_group() {
  grep --quiet "^$2 " "$work/tests" || return 0
  stage "$1" count_bazel test --test_summary=terse "${@:3}" "${bazel_flags[@]}" "$(targets "$2")"
}

run_tests() {
  local fresh=() fresh_for_release=() jobs=$((3 * $(nproc)))
  # A pass of a test with threads or daemons says little about its next run.
  ! $all || fresh=(--nocache_test_results)
  ! $release || fresh_for_release=(--nocache_test_results)
  test_group "deterministic tests" deterministic "${fresh_for_release[@]}"
  test_group "other tests without daemons" other "${fresh[@]}"
  # These mostly wait for their daemons.
  test_group "tests with daemons, $jobs at a time" integration "${fresh[@]}" \
    --jobs="$jobs" --local_test_jobs="$jobs"
  test_group "tests that assert a latency, alone" solo "${fresh[@]}" --local_test_jobs=1
  [[ $bazel_test_count -gt 0 ]] || fail "Bazel ran no test"
}

# trial NAME COMMAND...: a stage that is one test.
trial() {
  stage "$1" check "$@"
}

try_what_ships() {
  trial "making the packages" tools/package.sh "$work/packages"
  trial "the packages, installed" tests/integration/packages_test.sh "$work/packages" \
    contents_test processor_test shell_test install_test
  trial "the client libraries, installed" \
    bazel run //tests/clients:install_test -- --packages="$work/packages"
  trial "a build from outside with CMake" tests/outside/cmake_test.sh "$work/packages"
  trial "a build with clang 22" tests/outside/clang_test.sh
  trial "the upgrade from $last_release" tests/released/upgrade_test.sh "$last_release"
}

package_again() {
  tools/package.sh "$work/again" && diff --recursive "$work/packages" "$work/again"
}

try_for_release() {
  local version
  trial "the same packages a second time" package_again
  trial "the containers" \
    tests/integration/packages_test.sh "$work/packages" container_test sources_test
  trial "the packages for arm64" tests/integration/packages_test.sh "$work/packages" arm64_test
  trial "a build from outside with Bazel" tests/outside/bazel_test.sh
  for version in "${earlier_releases[@]}"; do
    trial "the upgrade from $version" tests/released/upgrade_test.sh "$version"
  done
  trial "the client libraries with released daemons" tests/clients/released_test.sh
  # A file's neighbours in a unity build hide its missing includes. clang also checks the
  # dependencies of the tests.
  trial "a build without unity" bazel build --config=clang --keep_going --symlink_prefix=/ \
    --show_progress_rate_limit=20 --compilation_mode=fastbuild --define=unity=off "$(all_targets)"
}

# Names what a larger run would add.
note_what_is_left_out() {
  local tests
  tests="$(awk '$1 == "left_out"' "$work/tests" | wc --lines) test targets"
  if ! $all; then
    skipped+=("$tests, the packages and the upgrades (need --all or --release)")
  elif ! $release; then
    skipped+=("$tests, containers, arm64 and earlier releases (need --release)")
  fi
}

# A failure of one of the first three ends the run, as the rest would only repeat it. tidy.py takes
# seconds, and finds much of what would break the build after minutes.
if ! stage "set-up" set_up; then
  fail "tools/setup.sh"
elif ! stage "tools/tidy.py" python3 tools/tidy.py; then
  fail "tools/tidy.py"
elif ! stage "choosing the tests" choose_tests; then
  fail "bazel query"
else
  stage "linters" check_sources
  trial "clang-tidy" run_clang_tidy
  stage "build" build
  run_tests
  ! $all || try_what_ships
  ! $release || try_for_release
  note_what_is_left_out
fi
sum_up
