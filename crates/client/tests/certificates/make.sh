#!/bin/sh
# Makes the certificates of the unit tests with OpenSSL 3, as operators do. No key is kept.
set -eu
cd "$(dirname "$0")"
keys=$(mktemp -d)
trap 'rm -r "$keys"' EXIT
new() {
    name=$1
    shift
    openssl req -x509 -nodes -days 36500 -keyout "$keys/$name" -out "$name.pem" "$@" 2>/dev/null
}
server='-subj /CN=vault -addext subjectAltName=DNS:vault.test'
issued="$server -newkey ec -pkeyopt ec_paramgen_curve:P-256 -CA p521-ca.pem -CAkey $keys/p521-ca"
for name in self-signed self-signed-foreign; do new $name $server -newkey rsa:2048; done
new for-clients $server -newkey rsa:2048 -addext extendedKeyUsage=clientAuth
for name in p521-ca p521-ca-foreign; do new $name -subj /CN=ca -newkey ec -pkeyopt ec_paramgen_curve:P-521; done
for hash in sha256 sha384 sha512; do new p521-$hash $issued -$hash -addext basicConstraints=CA:FALSE; done
new issued-with-ca-flag $issued
