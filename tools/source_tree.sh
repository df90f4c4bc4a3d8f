# shellcheck shell=bash
# What the packaging asks about the source tree, from its top. The tree is a clone, or a copy of its
# files without git's history, as in the build of the image.

# The tree may belong to another user, as in a container; git is only asked to read it.
read_git() {
  git -c safe.directory='*' "$@"
}

# Prints the time of the last commit, or else of the last change of the changelog.
source_time() {
  if [[ -e .git ]]; then read_git log -1 --format=%ct; else stat --format=%Y CHANGELOG.md; fi
}

source_author() {
  if [[ -e .git ]]; then
    read_git log -1 --format='%an <%ae>'
  else
    echo "Slipstream <slipstream@localhost>"
  fi
}

# Prints the files of the folders $@ that .gitignore does not name, each with a NUL behind it.
source_files() (
  if [[ ! -e .git ]]; then
    empty=$(mktemp -d)
    trap 'rm -r "$empty"' EXIT
    git init --quiet --bare "$empty"
    export GIT_DIR=$empty GIT_WORK_TREE=.
  fi
  read_git ls-files -z --cached --others --exclude-standard -- "$@"
)
