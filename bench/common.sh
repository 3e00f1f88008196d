# Sourced by the scripts in this directory: finds a JDK 25 as ./millrace does, and builds the benchmarks.

home=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
# Shares the launcher's build directory: both builds need the same classes.
build_directory=target/launcher
output=$home/bench/$build_directory
lib=$output/lib
built=$output/.built

# shellcheck source=config/jdk.sh
. "$home/config/jdk.sh"
require_jdk

build_when_needed() {
  local log
  if [ -e "$built" ] && [ -z "$(find "$home"/{,engine/}pom.xml \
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

# shellcheck disable=SC2034
jvm=("@$home/config/jvm.flags" -Dlogback.configurationFile="$home/bench/logback.xml")
