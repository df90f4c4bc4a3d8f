# Completion of slipctl for fish. slipctl itself says what may come: cli/terminal/completion.h.

function __slipctl_offers
    set -l words (commandline --tokenize --current-process --cut-at-cursor)
    set -l typed (commandline --current-token --cut-at-cursor)
    set -l flag (string match --regex -- '^--[^=]*=' "$typed")
    set -l program (string replace --regex -- '^~' $HOME $words[1])
    set -l offers ($program __complete $words[2..] "$typed")
    if test "$offers" = :files
        set offers (__fish_complete_path (string replace --regex -- '^--[^=]*=' '' "$typed"))
    end
    string join -- \n "$flag"$offers
end

complete --command slipctl --no-files --arguments '(__slipctl_offers)'
