# The training runs that create the AOT caches. Sourced by ./millrace, train-voter and tools/packages/build.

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

# How long a slow or busy machine may take for each step.
patience_seconds=300

# send FILE PORT: sends requests that end with QUIT, and waits for the last reply.
send() {
  local reader
  exec 3<>"/dev/tcp/127.0.0.1/$2" || return 1
  timeout "$patience_seconds" cat <&3 >/dev/null &
  reader=$!
  timeout "$patience_seconds" cat "$1" >&3 || return 1
  wait "$reader" || return 1
  exec 3>&-
}

# rehearse LINES DIRECTORY PORT: sends a server a mix of commands with a replica attached, then requests
# a partial resync from an offset that is only on disk. Fails unless all of that has happened.
rehearse() {
  local lines=$1 round id offset
  {
    cat "$lines/once.txt"
    awk '{ line[NR] = $0 } END { for (i = 0; i < 1500; i++) for (j = 1; j <= NR; j++) print line[j] }' "$lines/often.txt"
    echo QUIT
  } | encode >"$2/requests" || return 1
  for round in 1 2; do
    send "$2/requests" "$3" || return 1
    if [ "$round" = 1 ]; then
      ask_to_follow "$3" '? -1' || return 1
      # A master sends empty lines while it prepares a full sync.
      while [ -z "${id:-}" ]; do read -r -t "$patience_seconds" _ id offset <&4 || return 1; done
      cat <&4 >/dev/null &
    fi
  done
  exec 4>&-
  ask_to_follow "$3" "$id $((${offset%$'\r'} + 1))" || return 1
  read -r -t "$patience_seconds" _ <&4 || return 1
  timeout 2 cat <&4 >/dev/null || true
  exec 4>&-
  kill %% 2>/dev/null || true
  accepts_a_write "$2" "$3"
}

# ask_to_follow PORT FROM: sends PSYNC as a replica would; the reply arrives on descriptor 4.
ask_to_follow() {
  exec 4<>"/dev/tcp/127.0.0.1/$1" || return 1
  printf 'REPLCONF capa eof capa psync2\r\n' >&4
  IFS= read -r -t "$patience_seconds" _ <&4 || return 1
  printf 'PSYNC %s\r\n' "$2" >&4
}

# accepts_a_write DIRECTORY PORT
accepts_a_write() {
  local reply
  exec 3<>"/dev/tcp/127.0.0.1/$2" || return 1
  printf 'SET trial run\r\n' >&3
  read -r -t "$patience_seconds" reply <&3 && [ "$reply" = $'+OK\r' ]
}

# Prints a TCP port that no socket has, below those that the kernel gives to outgoing connections. The same
# holds for port + 10000, a voter's Raft port.
unused_port() {
  local port=$((18000 + RANDOM % 4000))
  while grep -qsE ":($(printf '%04X|%04X' "$port" $((port + 10000)))) " /proc/net/tcp /proc/net/tcp6; do port=$((port + 1)); done
  echo "$port"
}

# run_server CLIENT SERVER_COMMAND …: starts a server in a temporary directory, calls `CLIENT DIRECTORY PORT` once it is
# ready, and stops it. Fails unless the client succeeds and the server exits with status 0, and then prints the server log's end.
# The server starts on the AOF in $first_aof, if that is set.
run_server() (
  scratch=$(mktemp -d) || exit 1
  [ -z "${first_aof:-}" ] || mv "$first_aof" "$scratch/appendonlydir"
  port=$(unused_port)
  "${@:2}" --port "$port" --bind 127.0.0.1 --dir "$scratch" >"$scratch/log" 2>&1 9>&- &
  server=$!
  trap '[ -z "$server" ] || kill -9 "$server" 2>/dev/null; rm -rf "$scratch"' EXIT
  fail() {
    tail -n 5 "$scratch/log" | cut -c1-200 >&2
    exit 1
  }
  deadline=$((SECONDS + patience_seconds))
  until grep -qs 'Ready to accept' "$scratch/log"; do
    kill -0 "$server" 2>/dev/null && [ "$SECONDS" -lt "$deadline" ] || fail
    sleep 0.1
  done
  ("$1" "$scratch" "$port") 2>/dev/null && kill "$server" 2>/dev/null || fail
  deadline=$((SECONDS + patience_seconds))
  while kill -0 "$server" 2>/dev/null; do
    [ "$SECONDS" -lt "$deadline" ] || fail
    sleep 0.1
  done
  stopped=$server server=
  wait "$stopped" || fail
)

# keep_cache CACHE TRAIN TRY JVM …: calls `TRAIN JVM …` with the options that make the JVM write the classes it has
# loaded and linked to an AOT cache. Method profiles are left out, because they would keep the JIT compiler busy during
# startup. So is machine code, which would crash on a processor that has fewer instructions than this one.
#
# The JVM also writes a cache if the run is cut short, and such a cache can crash every later start. So CACHE appears
# only after a complete run and a trial start by `TRY JVM …`. Otherwise this fails; no program needs a cache.
keep_cache() {
  local draft=$1.draft status=0
  local jvm=("${@:4}" "-XX:ErrorFile=$draft.crash")
  rm -f "$1" "$draft"*
  "$2" "${jvm[@]}" "-XX:AOTCacheOutput=$draft" -XX:+UnlockDiagnosticVMOptions \
    -XX:-AOTRecordTraining -XX:-AOTAdapterCaching -XX:-AOTStubCaching &&
    "$3" "${jvm[@]}" "-XX:AOTCache=$draft" -XX:AOTMode=on &&
    sync "$draft" && mv "$draft" "$1" || status=1
  rm -f "$draft"*
  return "$status"
}

# make_cache LINES JAVA FLAGS LIB CACHE: restarts a server as a replica, promotes it and puts it under load. Later starts take a
# third of the time, and a catch-up, the first snapshot, the first replica and the first resync from disk find their classes ready.
make_cache() {
  local training_lines=$1 program=(-cp "$4/*" dev.millrace.engine.server.MillraceServer)
  local plain=("$2" "@$3/jvm.flags" "@$3/program.flags" "@$3/server.flags") trained master
  # run_server has set $server for its client.
  leads() {
    master=$2
    { cat "$training_lines/once.txt" && printf 'BGREWRITEAOF\nQUIT\n'; } | encode >"$1/requests" && send "$1/requests" "$2" &&
      succeeds "$2" 'WAITAOF 1 0 0' && kill -STOP "$server" || return 1
    cp -r "$1/appendonlydir" "$1/copy"
    kill -CONT "$server"
    first_aof=$1/copy run_server follows "${trained[@]}" "${program[@]}" --repl-backlog-size 16kb --replicaof 127.0.0.1 "$2" 2>&5
  }
  follows() {
    exec 3<>"/dev/tcp/127.0.0.1/$master" || return 1
    printf 'SET caught up\r\nWAIT 1 0\r\n' >&3
    read -r -t "$patience_seconds" _ <&3 && read -r -t "$patience_seconds" _ <&3 &&
      succeeds "$2" 'REPLICAOF NO ONE' && rehearse "$training_lines" "$@"
  }
  train() { trained=("$@") && run_server leads "${plain[@]}" -XX:TieredStopAtLevel=1 "${program[@]}" 5>&2; }
  try() { run_server accepts_a_write "$@" "${program[@]}"; }
  keep_cache "$5" train try "${plain[@]}"
}

# make_tool_cache LINES JAVA FLAGS LIB CACHE: runs each tool once, on a small server and its files. All paths must be absolute.
make_tool_cache() {
  local training_lines=$1 class_path="$4/*" plain=("$2" "@$3/jvm.flags" "@$3/program.flags") server_flags=@$3/server.flags trained
  uses() {
    local lines
    { cat "$training_lines/once.txt" && printf 'WAITAOF 1 0 0\nQUIT\n'; } | encode >"$1/requests" && send "$1/requests" "$2" &&
      succeeds "$2" SAVE && mapfile -t lines <"$training_lines/tools.txt" && mkdir "$1/work" && cd "$1/work" &&
      timeout "$patience_seconds" "${trained[@]}" -cp "$class_path" dev.millrace.tools.TrainingRun "${lines[@]//SERVER/127.0.0.1:$2}" >/dev/null
  }
  train() {
    trained=("$@")
    run_server uses "${plain[@]}" "$server_flags" -XX:TieredStopAtLevel=1 -cp "$class_path" dev.millrace.engine.server.MillraceServer
  }
  try() { "$@" -cp "$class_path" dev.millrace.tools.Millrace --version >/dev/null; }
  keep_cache "$5" train try "${plain[@]}"
}

# succeeds PORT COMMAND: repeats a command until the reply is not an error. Fails at once if no retry can help.
succeeds() {
  local reply deadline=$((SECONDS + patience_seconds))
  while [ "$SECONDS" -lt "$deadline" ]; do
    exec 3<>"/dev/tcp/127.0.0.1/$1" || return 1
    printf '%s\r\n' "$2" >&3
    read -r -t "$patience_seconds" reply <&3 || return 1
    case $reply in '-ERR unknown'* | '-ERR invalid'* | -NOAUTH*) return 1 ;; -*) sleep 0.2 ;; *) return 0 ;; esac
  done
  return 1
}

# decides DIRECTORY PORT: sends a voter the requests of a node and of a Sentinel client.
decides() {
  local request
  for request in 'VOTER PUT lead main id 1 a 1 127.0.0.1:1' 'VOTER PUT stand main id 1 a 0' 'VOTER IDENTITY main' \
    'VOTER ASK main' 'VOTER STATUS' 'SENTINEL get-master-addr-by-name main' INFO; do
    succeeds "$2" "$request" || return 1
  done
}

# make_voter_cache JAVA FLAGS LIB CACHE: runs a voter alone, then as the Raft leader of a second one, and then through
# an election, which the second one usually wins.
make_voter_cache() (
  # shellcheck source=config/launch.sh
  . "$2/launch.sh"
  set_voter_class_path "$3"
  plain=("$1" "@$2/jvm.flags" "@$2/program.flags" "@$2/voter.flags")
  first=
  # run_server calls this with the JVM's words and six more, and has set $port and $server for its client.
  voter() {
    exec "${@:1:$#-6}" -cp "$voter_class_path" dev.millrace.engine.server.MillraceServer "${@: -6}" \
      --consensus-voters ${first:+"127.0.0.1:$first"} "127.0.0.1:$port" --voter
  }
  joins() {
    succeeds "$first" "VOTER ADD 127.0.0.1:$2" && decides "$1" "$2" &&
      kill -STOP "$server" && sleep 2 && kill -CONT "$server" && decides "$1" "$first" && decides "$1" "$2"
  }
  grows() { decides "$1" "$2" && first=$2 && run_server joins voter "${plain[@]}"; }
  train() { run_server grows voter "$@"; }
  try() { run_server decides voter "$@"; }
  keep_cache "$4" train try "${plain[@]}"
)
