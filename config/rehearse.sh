# The training run that creates the AOT cache. Sourced by ./millrace and tools/packages/build.

# Encodes one command per line as RESP.
encode() {
  awk '{
    count = 0; rest = $0; encoded = ""
    while (match(rest, /"[^"]*"|[^ ]+/)) {
      word = substr(rest, RSTART, RLENGTH); rest = substr(rest, RSTART + RLENGTH)
      gsub(/^"|"$/, "", word)
      encoded = encoded "$" length(word) "\r\n" word "\r\n"; count++
    }
    printf "*%d\r\n%s", count, encoded
  }' "$@"
}

# rehearse LINES PORT DIRECTORY: sends a server a mix of commands with a replica attached, then requests
# a partial resync from an offset that is only on disk.
rehearse() {
  local lines=$1 round reader id offset
  {
    cat "$lines/once.txt"
    awk '{ line[NR] = $0 } END { for (i = 0; i < 1500; i++) for (j = 1; j <= NR; j++) print line[j] }' "$lines/often.txt"
    echo QUIT
  } | encode >"$3/requests"
  for round in 1 2; do
    exec 3<>"/dev/tcp/127.0.0.1/$2" || return 0
    timeout 30 cat <&3 >/dev/null &
    reader=$!
    cat "$3/requests" >&3
    wait "$reader" || true
    exec 3>&-
    if [ "$round" = 1 ]; then
      ask_to_follow "$2" '? -1' || return 0
      read -r -t 5 _ id offset <&4 || return 0
      timeout 20 cat <&4 >/dev/null &
    fi
  done
  exec 4>&-
  ask_to_follow "$2" "$id $((${offset%$'\r'} + 1))" || return 0
  timeout 2 cat <&4 >/dev/null || true
  exec 4>&-
  kill %% 2>/dev/null || true
}

# ask_to_follow PORT FROM: sends PSYNC as a replica would; the reply arrives on descriptor 4.
ask_to_follow() {
  exec 4<>"/dev/tcp/127.0.0.1/$1" || return 1
  printf 'REPLCONF capa eof capa psync2\r\n' >&4
  IFS= read -r -t 5 _ <&4 || true
  printf 'PSYNC %s\r\n' "$2" >&4
}

# make_cache LINES JAVA FLAGS LIB CACHE: runs a server once under load, so that the JVM writes the classes it
# has loaded and linked to the AOT cache. Later starts take a third of the time, and the first snapshot, the
# first replica and the first resync from disk find their classes ready. The cache is optional. Method profiles
# are left out, because they would keep the JIT compiler busy during startup. So is machine code, which
# would crash on a processor that has fewer instructions than this one.
make_cache() {
  local scratch port server tries=0
  scratch=$(mktemp -d)
  port=$((20000 + RANDOM % 20000))
  rm -f "$5"
  "$2" "@$3/jvm.flags" "@$3/program.flags" "@$3/server.flags" -XX:AOTCacheOutput="$5" \
    -XX:+UnlockDiagnosticVMOptions -XX:-AOTRecordTraining -XX:-AOTAdapterCaching -XX:-AOTStubCaching -cp "$4/*" \
    dev.millrace.engine.server.MillraceServer --port "$port" --bind 127.0.0.1 --dir "$scratch" \
    --repl-backlog-size 16kb >"$scratch/log" 2>&1 9>&- &
  server=$!
  while ! grep -qs 'Ready to accept' "$scratch/log" && kill -0 "$server" 2>/dev/null && [ "$tries" -lt 100 ]; do
    sleep 0.1
    tries=$((tries + 1))
  done
  (rehearse "$1" "$port" "$scratch") 2>/dev/null || true
  kill "$server" 2>/dev/null || true
  wait "$server" 2>/dev/null || true
  rm -rf "$scratch"
}
