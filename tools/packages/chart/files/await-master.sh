#!/bin/sh
# await-master.sh HOST …: waits until one of these servers accepts writes. A backup exits if it finds no master at startup.
trap 'exit 143' TERM
while :; do
  for host in "$@"; do
    timeout 5 wget -q -Y off -O - "http://$host:9121/readyz?role=master" && exit 0
  done
  echo "Waiting for a master"
  sleep 2
done
