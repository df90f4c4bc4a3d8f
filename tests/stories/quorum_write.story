# A write at level quorum is answered when a majority has it on disk.
nodes 3
kill c
put a cart 3 quorum
    a -> b  push cart
    a answers: ok

# Node a has not noticed yet that b is gone too. It writes, and cannot tell whether that will last.
kill b
put a cart 4 quorum
    a answers: OUTCOME_UNKNOWN

# Now it knows that it has no majority, and refuses without writing. Level one still works.
put a cart 5 quorum
    a answers: LEVEL_UNREACHABLE
get a cart
    a answers: 4
