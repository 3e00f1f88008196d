# Sourced by the scripts in this directory: finds a JDK 25 as ./millrace does, and builds the benchmarks.

home=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
# Shares the launcher's build directory: both builds need the same classes.
build_directory=target/launcher
output=$home/bench/$build_directory
jar=$output/benchmarks.jar
built=$output/.built

# shellcheck source=config/jdk.sh
. "$home/config/jdk.sh"
require_jdk

build_when_needed() {
  local log
  if [ -e "$built" ] && [ -z "$(find "$home"/{,engine/}pom.xml "$home/config/jvm.flags" \
    "$home"/{backlog,aof-replication,engine/*,bench}/{pom.xml,src/main} -newer "$built" -type f -print -quit)" ]; then
    return 0
  fi
  say "bench: building …"
  log=$(mktemp)
  if ! (cd "$home" && JAVA_HOME=$jdk mvn -B -ntp -pl bench -am -Dmaven.test.skip=true \
    "-Dmillrace.build.directory=$build_directory" package) >"$log" 2>&1 </dev/null; then
    say "bench: the build failed (the full output is in $log):"
    grep -E 'ERROR' "$log" | head -n 20 >&2
    exit 1
  fi
  rm -f "$log"
  touch "$built"
}

# prepare ARGUMENT…: builds the benchmarks, and this checkout's server unless the arguments name another.
prepare() {
  build_when_needed
  [[ " $* " == *" --launcher"[\ =]* ]] || "$home/millrace" server --version >/dev/null
}

# Scripts append their own JVM flags, then "${main[@]}".
# shellcheck disable=SC2034
java=("$jdk/bin/java" "@$home/config/jvm.flags" -XX:+UseSerialGC -Dmillrace.home="$home"
  -Dlogback.configurationFile=dev/millrace/bench/logback.xml -cp "$jar")
# shellcheck disable=SC2034
main=(dev.millrace.bench.Scripts "$(basename "$(readlink -f "$0")")" "$@")
