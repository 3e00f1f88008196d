# The commands of certificates.table and of CertificatesBesideRedisTest. Each makes NAME.key, unless it exists, and NAME.crt.
CA=basicConstraints=critical,CA:TRUE
TEAM='nameConstraints=critical,permitted;DNS:team.example'

# issue NAME ISSUER EXTENSION…, self-signed if ISSUER is NAME. Optional variables: subject, days.
issue() {
  local name=$1 issuer=$2 signer
  shift 2
  [ -e "$name.key" ] || curve "$name" prime256v1
  printf '%s\n' "$@" >extensions
  signer=(-CA "$issuer.crt" -CAkey "$issuer.key")
  [ "$name" != "$issuer" ] || signer=(-signkey "$name.key")
  openssl req -new -config /dev/null -key "$name.key" -subj "${subject:-/CN=$name}" -out request
  openssl x509 -req -in request -days "${days:-2}" -extfile extensions "${signer[@]}" -out "$name.crt"
}
curve() { openssl ecparam -genkey -noout -name "$2" | openssl ec -out "$1.key" "${@:3}"; }
rsa() { openssl genrsa -out "$1.key" "${@:2}" 2048; }
root() { issue root root "$@"; }
middle() { issue middle root "$@"; }
peer() { issue peer "$([ -e middle.crt ] && echo middle || echo root)" "$@"; }
plain() { root $CA && peer; }

# Lists another CA, and after it what is on stdin.
beside() { issue other other $CA && cat other.crt - >cas.pem; }
mark() { openssl x509 -in "$1.crt" "${@:2}" >>cas.pem; }

# By default the CA file has the root, and the peer sends the intermediate CA.
finish() {
  [ -e cas.pem ] || cp root.crt cas.pem
  [ -e chain.pem ] || cat peer.crt $([ ! -e middle.crt ] || echo middle.crt) >chain.pem
}
