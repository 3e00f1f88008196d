# Sourced by ./millrace and by the installed launcher, whose shell may be a minimal POSIX one.

# The JVM decodes arguments and file names by the locale, which in many containers is ASCII only. If this
# locale is missing, nothing changes.
{ export LC_ALL=C.UTF-8; } 2>/dev/null

# glibc would create eight malloc arenas per core of the host, and each keeps what the JIT compiler has freed.
export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}"

# set_voter_class_path LIB: jars that only voters need have their own directory, because a JVM indexes every jar on its class
# path. Each is named, because an AOT cache fits one order, and the JVM expands a wildcard in the order of the file system.
set_voter_class_path() {
  voter_class_path=
  for jar in "$1"/*.jar "$1"/voter/*.jar; do voter_class_path=${voter_class_path:+$voter_class_path:}$jar; done
}

# is_voter COMMAND …: `server … --voter` also starts a voter.
is_voter() {
  last=
  for last in "$@"; do :; done
  [ "${1:-}" = voter ] || [ "$last" = --voter ]
}

# launch COMMAND …: replaces the shell with that Millrace command.
#   $java   the java executable           $flags  the directory of the *.flags files
#   $lib    the directory of the jar      $cache  the server's AOT cache, used if it exists
#   $voter_cache  the voters' AOT cache; without it they use the server's. The tools' cache lies beside the server's
launch() {
  # The JVM refuses to start with an AOT cache beside any of these options.
  case "${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-} ${MILLRACE_JAVA_OPTS:-}" in
    *-Xshare:* | *SharedArchiveFile=* | *ClassList*) cache='' voter_cache='' ;;
  esac
  command=${1:-}
  ! is_voter "$@" || command=voter
  case $command in
    server | sentinel | voter)
      shift
      if [ "$command" = server ]; then
        # shellcheck disable=SC2086
        set -- "@$flags/server.flags" ${MILLRACE_JAVA_OPTS:-} \
          -cp "$lib/*" dev.millrace.engine.server.MillraceServer "$@"
      elif [ "$command" = voter ]; then
        set_voter_class_path "$lib"
        [ ! -e "$voter_cache" ] || cache=$voter_cache
        # shellcheck disable=SC2086
        set -- "@$flags/voter.flags" ${MILLRACE_JAVA_OPTS:-} \
          -cp "$voter_class_path" dev.millrace.engine.server.MillraceServer "$@" --voter
      else
        # A Sentinel holds no data, and often shares a small machine with a server.
        # shellcheck disable=SC2086
        set -- -Xms16m -Xmx128m ${MILLRACE_JAVA_OPTS:-} \
          -cp "$lib/*" dev.millrace.engine.server.MillraceServer "$@" --sentinel
      fi
      ;;
    *)
      # These commands stream large buffers. Garbage would fill the default initial heap, which scales with the machine's memory.
      case $command in backup | restore | undo | history | aof | compare) heap="-Xms32m -Xmn16m" ;; *) heap= ;; esac
      # undo holds the keys of a job on the heap.
      case $command in undo) heap_max=-XX:MaxRAMPercentage=50 ;; *) heap_max=-Xmx512m ;; esac
      # A JVM opens every jar on its class path. A backup may get its bucket from an argument file.
      case $* in backup* | *:/*) class_path="$lib/*:$lib/s3/*" ;; *) class_path="$lib/*" ;; esac
      # These end before the C2 compiler has paid for its CPU time. TLS needs it at once (program.flags).
      case $* in *:/* | *--tls* | *--cacert* | *--cert*) jit= ;; restore* | undo* | history* | aof* | check*) jit=-XX:TieredStopAtLevel=1 ;; *) jit= ;; esac
      # shellcheck disable=SC2086
      set -- $heap $jit $heap_max "-Dmillrace.server.flags=$flags/server.flags" "-Dmillrace.server.cache=$cache" \
        "-Dmillrace.home=${home:-}" ${MILLRACE_JAVA_OPTS:-} -cp "$class_path" dev.millrace.tools.Millrace "$@"
      # A pipe may lead to a pager, which has the terminal to itself.
      [ ! -t 2 ] || [ -p /dev/stdout ] || set -- -Dmillrace.progress=true "$@"
      cache=${cache:+${cache%server.aot}tools.aot}
      ;;
  esac
  [ ! -t 1 ] || set -- -Dmillrace.terminal=true "$@"
  [ ! -e "$cache" ] || set -- "-XX:AOTCache=$cache" -Xlog:aot=off -Xlog:cds=off "$@"
  exec "$java" "@$flags/jvm.flags" "@$flags/program.flags" "$@"
}
