# Completion of slipctl for bash. slipctl itself says what may come: cli/terminal/completion.h.
# shellcheck shell=bash

_slipctl() {
  # shellcheck disable=SC2034  # _init_completion sets them all.
  local cur prev words cword split offer
  _init_completion -s -n : || return
  while IFS=$'\t' read -r offer _; do
    if [[ $offer == :files ]]; then
      _filedir
    elif [[ $offer == "$cur"* ]]; then
      COMPREPLY+=("$offer")
    fi
  done < <("${1/#\~/$HOME}" __complete "${words[@]:1:cword}")
}

complete -F _slipctl slipctl
