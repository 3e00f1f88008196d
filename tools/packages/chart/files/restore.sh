#!/bin/sh
# restore.sh ARGUMENT …: fills an empty volume from a bucket, unless the voters know a group to sync from.
# A bucket that cannot be read fails this container, so the server does not start without its data.
set -eu
trap 'exit 143' TERM
data=/data/millrace

has_data() { [ -n "$(find "$data" -mindepth 1 -maxdepth 1 ! -name 'unfinished-*')" ]; }

# report VOTER: prints "group", "none", or nothing while that is not known.
report() {
  timeout 5 wget -q -Y off -O - "http://$1:9121/metrics" | awk '{ is[$1] = $2 } END {
    if (is["millrace_voter_groups"] > 0) print "group"
    else if (is["millrace_voter_ready"] && is["millrace_voter_applied_index"] == is["millrace_voter_last_index"]) print "none"
  }'
}

# Only the first node restores, and only if every voter confirms that there is no group. The others wait for its
# group: an empty node would otherwise create one while the first is still downloading.
await_turn() {
  while :; do
    silent=
    for voter in $VOTERS; do
      case $(report "$voter") in
        group) echo "The voters know a group: this node syncs from its leader." && exit 0 ;;
        none) ;;
        *) silent="$silent $voter" ;;
      esac
    done
    [ "$silent" ] || [ "${POD_NAME##*-}" != 0 ] || return 0
    echo "Waiting for${silent:- ${POD_NAME%-*}-0 to restore the data}"
    sleep 2
  done
}

mkdir -p "$data"
if has_data; then
  echo "This volume has data: nothing is restored."
  exit 0
fi
[ -z "$VOTERS" ] || await_turn
# The release's own backup is newer than the backup that it was first restored from.
[ -z "$BACKUP_URL" ] || millrace restore "$BACKUP_URL" "$data" --if-exists "$@"
[ -z "$RESTORE_URL" ] || has_data || millrace restore "$RESTORE_URL" "$data" ${RESTORE_TO:+--to "$RESTORE_TO"} "$@"
