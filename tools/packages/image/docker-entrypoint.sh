#!/bin/sh
# Accepts the same arguments as the official redis image: options or a configuration file go to the server, and
# anything else is run as a command. A server that is started as root switches to the user millrace if it can.
set -e

as_millrace() { su -s /bin/sh millrace -c 'exec "$0" "$@"' -- "$@"; }

# own PATH [FIND_OPTION …]: chowns the files under PATH that millrace does not own yet. Symbolic links are not followed.
own() {
  [ ! -e "$1" ] || find "$@" -xdev ! -user millrace -exec chown -h millrace:millrace {} + ||
    echo "docker-entrypoint.sh: cannot give $1 to the user millrace (999); the server may be unable to write it" >&2
}

# own_data ARGUMENT …: chowns only the server's files, because a volume may hold unrelated ones.
own_data() {
  as_millrace test -w . || own . -maxdepth 0
  for file in ./*.rdb ./*.aof ./*/*.aof.manifest ./nodes*.conf ./nodes*.conf.lock ./change-stream.groups* \
    ./consensus.node ./consensus.clock ./votes ./votes.catching-up; do
    case $file in
      *.manifest) [ ! -e "$file" ] || for part in "" .lock .age .differs .promoted .replicas .stuck .until; do own "${file%/*}$part"; done ;;
      *) own "$file" ;;
    esac
  done
  # A configuration file in the volume must be readable, and a Sentinel's also writable.
  case " $* " in
    " redis-sentinel "* | *" --sentinel "*) access=-w ;;
    *) access=-r ;;
  esac
  file=$(realpath "${2:-}" 2>/dev/null || true)
  case $file in
    "$PWD"/*) [ ! -f "$file" ] || as_millrace test $access "$file" || own "$file" ;;
  esac
}

case ${1:-} in
  -* | *.conf) set -- redis-server "$@" ;;
esac
case ${1:-} in
  redis-server | redis-sentinel)
    # Without the capabilities SETUID and SETGID, the server stays root.
    if [ "$(id -u)" = 0 ] && as_millrace true 2>/dev/null; then
      own_data "$@"
      exec su -s /bin/sh millrace -c 'exec "$0" "$@"' -- "$0" "$@"
    fi
    ;;
esac
if [ "$(umask)" = 0022 ]; then
  umask 0077
fi
exec "$@"
