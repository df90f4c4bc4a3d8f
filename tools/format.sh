#!/usr/bin/env bash
# format.sh [--check]: formats the C++, Protobuf and Go files in place, or says which would change.
set -euo pipefail
cd "${BUILD_WORKSPACE_DIRECTORY:-$(dirname "${BASH_SOURCE[0]}")/..}"

case "$*" in
  "") clang_format=(-i) buf_format=(-w) gofmt=(-w) ;;
  --check) clang_format=(--dry-run -Werror) buf_format=(--diff --exit-code) gofmt=(-d) ;;
  *)
    echo "usage: tools/format.sh [--check]" >&2
    exit 2
    ;;
esac

# The tree may belong to another user, as in a container; git is only asked to read it.
files=$(git -c safe.directory='*' ls-files --cached --others --exclude-standard -- '*.cc' '*.h')
kept=$(grep --invert-match '^#' .clang-format-kept | cut --delimiter=: --fields=1)

# Prints the flags that select all lines of a file but those in .clang-format-kept.
lines_to_format() {
  awk -v file="$1" -v first=1 '
    function print_range(last) { if (first <= last) print "--lines=" first ":" last }
    NR == FNR { kept[$0]; next }
    (file ":" $0) in kept { print_range(FNR - 1); first = FNR + 1 }
    END { print_range(FNR) }' .clang-format-kept "$1"
}

status=0
whole_files=()
while IFS= read -r file; do
  # A deleted file stays in git's list until it is staged.
  [[ -f $file ]] || continue
  if [[ $'\n'$kept$'\n' == *$'\n'"$file"$'\n'* ]]; then
    mapfile -t lines < <(lines_to_format "$file")
    clang-format-22 "${clang_format[@]}" "${lines[@]}" "$file" || status=1
  else
    whole_files+=("$file")
  fi
done <<<"$files"
printf '%s\n' "${whole_files[@]}" |
  xargs --delimiter='\n' --max-args=50 --max-procs="$(nproc)" \
    clang-format-22 "${clang_format[@]}" || status=1

buf=tools/buf/node_modules/.bin/buf
if [[ -x $buf ]]; then
  "$buf" format "${buf_format[@]}" proto || status=1
else
  echo "Protobuf files were left alone: tools/setup.sh installs buf."
fi

if command -v gofmt >/dev/null; then
  # The exit code of gofmt does not tell of a difference.
  difference=$(gofmt -s "${gofmt[@]}" clients/go tests/clients/go) || status=1
  [[ -z $difference ]] || { echo "$difference"; status=1; }
else
  echo "Go files were left alone: tools/setup.sh --all installs gofmt."
fi
exit "$status"
