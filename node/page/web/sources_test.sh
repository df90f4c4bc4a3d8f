#!/usr/bin/env bash
# sources_test.sh: the sources pass the compiler and the linter, and make the committed page.
set -euo pipefail
cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")"
[[ -d node_modules ]] || { echo "The page's packages are missing: run tools/setup.sh"; exit 1; }
PATH=$PWD/node_modules/.bin:$PATH

tsc
biome ci --error-on-warnings

built=$(mktemp -d)
trap 'rm -r "$built"' EXIT
vite build --logLevel warn --outDir "$built" --emptyOutDir
diff --brief --recursive built "$built" ||
  { echo "The built page is out of date: npm --prefix node/page/web run build"; exit 1; }
