# A new node asks a member to add it. That takes two epochs, each chosen by the two phases of Paxos.
# In the first it has no vote, and gets all keys. The second makes it a voter.
nodes 2
join a
wait 5s
votes
    a, b, c

# A quorum is now two of three.
kill a
put b cart 3 quorum
    b -> c  push cart
    b answers: ok
