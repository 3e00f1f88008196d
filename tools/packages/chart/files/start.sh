#!/bin/sh
# start.sh server|voter FILE: starts the process with the passwords on stdin, to keep them out of arguments and files.
set -eu
trap 'exit 143' TERM

# The volume records the values that its data depends on. They are compared with the ConfigMap, which a tool that only
# renders the chart updates even if the API server refuses the StatefulSet. A full volume must not prevent a start.
[ -s /data/fixed-values ] || printf %s "${FIXED_VALUES:-}" >/data/fixed-values || true
for fixed in $(cat /data/fixed-values); do
  case " $(cat /etc/millrace/fixed-values) " in
    *" $fixed "*) ;;
    *) echo "${fixed%=*} cannot change from ${fixed#*=}: this volume's data depends on that. Revert the change." >&2 && exit 1 ;;
  esac
done

secrets=
if [ "${REDISCLI_AUTH+set}" ]; then
  # Each byte as \xNN, so that no character needs quoting.
  password=$(printf %s "$REDISCLI_AUTH" | od -An -v -tx1 | tr -d '\n' | sed 's/ /\\x/g')
  case $password in
    '') echo "The password in auth.existingSecret is empty." >&2 && exit 1 ;;
    *x0a) echo "Warning: the password in auth.existingSecret ends with a line break, which clients must send too." >&2 ;;
  esac
  secrets="requirepass \"$password\"
masterauth \"$password\"
${ACL_USERS:-}"
fi

mkdir -p /data/millrace
exec millrace "$1" "$2" - <<END
replica-announce-ip $POD_NAME.$POD_DOMAIN
$secrets
END
