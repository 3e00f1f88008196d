#!/bin/sh
# check-voters.sh tls|plain VOTER …: fails if a majority of the voters runs with a different TLS setting or password than this
# pod, which could then never become ready. It queries the voters and stores nothing, because a restart of all pods may change both.
set -u
trap 'exit 143' TERM
transport=$1
shift

plain() { timeout 3 redis-cli -p 26379 "$@" ping 2>&1; }
tls() { plain --tls --cacert /etc/millrace-tls/ca.crt --cert /etc/millrace-tls/tls.crt --key /etc/millrace-tls/tls.key "$@"; }

# conflict VOTER: prints nothing if the voter's settings match this pod's, or if it does not reply.
conflict() {
  case $("$transport" -h "$1") in
    *WRONGPASS*) echo "The password in auth.existingSecret cannot be changed" ;;
    *"without any password"*) echo "auth.enabled cannot be turned on" ;;
    *NOAUTH*) echo "auth.enabled cannot be turned off" ;;
    *PONG*) ;;
    *)
      # A mismatch gives an error or a timeout. Probe the other transport without the password, which it would expose.
      unset REDISCLI_AUTH
      if [ "$transport" = tls ]; then
        plain -h "$1" | grep -qE 'PONG|NOAUTH' && echo "TLS (tls.existingSecret) cannot be turned on"
      else
        plain --tls --insecure -h "$1" | grep -qE 'PONG|NOAUTH|^Error:|^I/O error' && echo "TLS (tls.existingSecret) cannot be turned off"
      fi
      ;;
  esac
}

# A single reply proves nothing: while DNS is out of date, it can come from another release.
found=$(for voter in "$@"; do conflict "$voter" & done | sed -n "$(($# / 2 + 1))p")
[ "$found" ] || exit 0
echo "$found by a rolling update: the running voters would refuse this pod." \
  "Revert the change, or delete all pods of the release at once, which interrupts the service and keeps the data." >&2
exit 1
