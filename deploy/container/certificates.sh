#!/bin/sh
# Makes the certificates of compose.yaml that are not there yet, each in a volume of its own.
set -eu

# issue OWNER node|client NAME FLAG
issue() {
  [ -e "/tls/$3/tls.crt" ] || slipctl cert "$2" "$3" "$4" --ca-dir=/authority --out="/tls/$3"
  chown -R "$1" "/tls/$3"
}

[ -e /authority/ca.crt ] || slipctl cert init --ca-dir=/authority
for node in n1 n2 n3; do
  issue 10001 node "$node" --host="$node,redis"
done
issue 10001 client operator --role=admin
issue 65534 client prometheus --role=reader
