#!/usr/bin/env bash
# test.sh [--all | --release] [--stage=NAME,...] [--again] [--list] [BAZEL_FLAG...]: sets up, and
# runs the checks and the tests. It ends with the time of each stage, what it has skipped, and the
# line "N passed, N failed".
#
#   no argument   every feature, with real clusters too, at sample size. CI runs this.
#   --all         also the tests in depth, all client libraries, the browser, the packages,
#                 a build with clang, and the upgrade from the last release
#   --release     everything, and no result from Bazel's cache
#   --stage       only these stages; --list names those of the tier
#   --again       forgets what earlier runs of the stages have found. Without it, --all and
#                 --release go on where they have stopped on the same files.
#
# The BAZEL_FLAGs apply to Bazel's tests, not to the scripts that try what ships.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# In their order: the first tier that has the stage, its name, and what it is. run_stage runs it.
readonly stage_table='
default linters       the formatters, linters and type checkers
default clang-tidy    clang-tidy on the new C++ files
default build         the build of what the tier tests
default deterministic the tests without threads or clocks
default other         the other tests without daemons
default daemons       the tests with daemons, three at a time for each core
default alone         the tests that assert a limit on time, one at a time
all     heavy         the tests whose clients keep their daemons busy, one at a time for each core
all     upgrade       the upgrade from the last release
all     packages      the packages, installed
all     libraries     the client libraries, installed
all     cmake         a build from outside with CMake
all     clang         a build with clang 22
release reproducible  the same packages a second time
release containers    the containers
release arm64         the packages for arm64
release bazel         a build from outside with Bazel
release no-unity      a build of each file alone'

refuse() {
  echo "test.sh: $1" >&2
  exit 2
}

tier=default all=false release=false again=false lists=false
chosen=() bazel_flags=()
for argument in "$@"; do
  case $argument in
    --all) $release || tier=all all=true ;;
    --release) tier=release all=true release=true ;;
    --stage=?*) IFS=, read -r -a names <<<"${argument#*=}" && chosen+=("${names[@]}") ;;
    --stage*) refuse "write --stage=NAME; --list has the names" ;;
    --again) again=true ;;
    --list) lists=true ;;
    -h | --help)
      sed -n '2,14s/^# \{0,1\}//p' tools/test.sh
      exit 0
      ;;
    //*) refuse "this runs whole stages. For single tests, run: bazel test $argument" ;;
    -*) bazel_flags+=("$argument") ;;
    *)
      # It may be the value of a flag.
      [[ ${#bazel_flags[@]} -gt 0 ]] || refuse "unknown argument $argument; see --help"
      bazel_flags+=("$argument")
      ;;
  esac
done

declare -A tier_of what_is
stages=()
while read -r first_tier name what; do
  tier_of[$name]=$first_tier what_is[$name]=$what
  if [[ $first_tier == default || $first_tier == "$tier" ]] || $release; then stages+=("$name"); fi
done <<<"${stage_table#?}"
for name in "${chosen[@]}"; do
  [[ -n $name && -v tier_of[$name] ]] || refuse "there is no stage '$name'; --list has the names"
  [[ " ${stages[*]} " == *" $name "* ]] || refuse "the stage $name needs --${tier_of[$name]}"
done
[[ ${#chosen[@]} -gt 0 ]] || chosen=("${stages[@]}")
if $lists; then
  for name in "${stages[@]}"; do printf '%-14s %s\n' "$name" "${what_is[$name]}"; done
  exit 0
fi

tools/supported_system.sh "tools/test.sh${*:+$(printf ' %q' "$@")}" 12
[[ -e .git ]] ||
  refuse "the checks ask git for the files. Use a clone, or run: git init && git add ."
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
  forget_old_runs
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

# Writes a line for each test to the file $scratch/tests: its group, and its label. Bazel is given
# the labels, as a second --test_tag_filters would replace that of --config=tsan.
choose_tests() {
  local left_out others
  bazel query --output=xml 'tests(//...)' | python3 tools/test/groups.py "$tier" \
    >"$scratch/tests" && [[ -s $scratch/tests ]] || return
  left_out="$(labels left_out | wc --lines) test targets"
  if ! $all; then
    note skipped 1 "$left_out, the packages and the upgrade (need --all or --release)"
  elif ! $release; then
    note skipped 1 "$left_out, containers and arm64 (need --release)"
  fi
  others=$(printf '%s\n' "${stages[@]}" | grep -vxF "$(printf '%s\n' "${chosen[@]}")" | xargs)
  [[ -z $others ]] || note skipped 1 "the stages that --stage has not named: $others"
}

# Prints the labels of the groups $1, such as "solo|other".
labels() {
  awk -v groups="^($1)$" '$1 ~ groups { print $2 }' "$scratch/tests"
}

# build FLAG...: the tests of the tier. --all adds the benchmarks and other programs.
build() {
  labels 'deterministic|other|integration|heavy|solo' >"$scratch/targets"
  ! $all || echo //... >>"$scratch/targets"
  bazel build --keep_going --show_progress_rate_limit=20 "$@" \
    --target_pattern_file="$scratch/targets"
}

# test_group GROUP FLAG...
test_group() {
  local fresh=()
  # A pass of a test with threads or daemons says little about its next run.
  if $release || { $all && [[ $1 != deterministic ]]; }; then fresh=(--nocache_test_results); fi
  labels "$1" | bazel_tests "${fresh[@]}" "${@:2}" "${bazel_flags[@]}"
}

test_upgrade() {
  local daemon status=0
  daemon=$(tests/released/daemon.sh) || status=$?
  if [[ $status -eq $cannot_run ]]; then
    note skipped 1 "${what_is[upgrade]} (cannot run here; the reason is above)"
    return 0
  fi
  [[ $status -eq 0 ]] && bazel_tests --nocache_test_results "${crowded[@]}" \
    --test_arg=--released="$daemon" <<<//tests/faults:upgrade_test
}

# with_packages COMMAND...: makes the packages first, unless an earlier stage has.
with_packages() {
  if [[ ! -e $packages ]]; then
    rm -rf "$packages.part"
    tools/package.sh "$packages.part" && mv "$packages.part" "$packages" || return
  fi
  "$@"
}

package_again() {
  tools/package.sh "$scratch/again" && diff --recursive "$packages" "$scratch/again"
}

run_stage() {
  local try=(check "${what_is[$1]}") packages=$work/made
  local try_packages=("${try[@]}" with_packages tests/integration/packages_test.sh "$packages")
  # Tests with daemons mostly wait for them.
  local crowded=(--jobs=$((3 * $(nproc))) --local_test_jobs=$((3 * $(nproc))))
  case $1 in
    linters) check_sources ;;
    clang-tidy) "${try[@]}" run_clang_tidy ;;
    build) build "${bazel_flags[@]}" ;;
    deterministic | other) test_group "$1" ;;
    daemons) test_group integration "${crowded[@]}" ;;
    alone) test_group solo --local_test_jobs=1 ;;
    heavy) test_group heavy --local_test_jobs="$(nproc)" ;;
    upgrade) test_upgrade ;;
    packages) "${try_packages[@]}" contents_test processor_test shell_test install_test ;;
    libraries)
      "${try[@]}" with_packages bazel run //tests/clients:install_test -- --packages="$packages"
      ;;
    cmake) "${try[@]}" with_packages tests/outside/cmake_test.sh "$packages" ;;
    clang) "${try[@]}" tests/outside/clang_test.sh ;;
    reproducible) "${try[@]}" with_packages package_again ;;
    containers) "${try_packages[@]}" container_test sources_test ;;
    arm64) "${try_packages[@]}" arm64_test ;;
    bazel) "${try[@]}" tests/outside/bazel_test.sh ;;
    no-unity)
      # A file's neighbours in a unity build hide its missing includes. clang also checks the
      # dependencies of the tests.
      "${try[@]}" build --config=clang --symlink_prefix=/ --compilation_mode=fastbuild \
        --define=unity=off
      ;;
    *) return 1 ;;
  esac
}

# A failure of one of these three ends the run, as the rest would only repeat it. tidy.py takes
# seconds, and finds much of what would break the build after minutes.
if stage set-up set_up && stage tools-tidy python3 tools/tidy.py && stage choice choose_tests; then
  ! $all || remember "$tier" "${bazel_flags[@]}"
  for name in "${stages[@]}"; do
    [[ " ${chosen[*]} " == *" $name "* ]] || continue
    ! $again || rm -rf "${work:?}/$name"
    # The summary has its failures.
    stage "$name" run_stage "$name" || true
  done
fi
sum_up
