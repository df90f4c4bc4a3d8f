#compdef slipctl
# Completion of slipctl for zsh. slipctl itself says what may come: cli/terminal/completion.h.

local -a offers
offers=(${(f)"$(${~words[1]} __complete "${(@Q)words[2,CURRENT]}")"})
compset -P 1 '--*='
if [[ $offers[1] == :files ]]; then
  _files
else
  offers=(${offers/$'\t'/:})
  _describe slipctl offers
fi
