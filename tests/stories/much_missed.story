# Node b lacks all that the sample names. The list is then the cheaper way, and goes on.
nodes 2
kill b
wait 3s
load a 500
start b
wait 3s
    b -> a  list: 64 keys
    b -> a  list: 436 keys
    b -> a  fetch 500 keys
roots
    a = b
