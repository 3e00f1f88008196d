#!/bin/sh
# Accepts the same arguments as the official redis image: options or a configuration file go to the server, and
# anything else is run as a command. Started as root, it hands the data to the user millrace and switches to that user.
set -e

case ${1:-} in
  -* | *.conf) set -- redis-server "$@" ;;
esac
if { [ "$1" = redis-server ] || [ "$1" = redis-sentinel ]; } && [ "$(id -u)" = 0 ]; then
  find . ! -user millrace -exec chown millrace:millrace {} +
  exec su -s /bin/sh millrace -c 'exec "$0" "$@"' -- "$0" "$@"
fi
if [ "$(umask)" = 0022 ]; then
  umask 0077
fi
exec "$@"
