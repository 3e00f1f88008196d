# Sourced by ./millrace and the other scripts that need a JDK 25.

# Reads the JDK's release file if it can, because running `java -version` would slow down every start.
is_jdk25() {
  local release
  [ -n "$1" ] && [ -x "$1/bin/java" ] || return 1
  if [ -r "$1/release" ]; then
    mapfile -t release <"$1/release"
    [[ " ${release[*]}" == *' JAVA_VERSION="25'[.\"]* ]]
  else
    "$1/bin/java" -version 2>&1 | grep -q '"25[."]'
  fi
}

# find_jdk [HOME]: sets $jdk to a JDK 25. Tries JAVA_HOME, the argument, the PATH and the usual directories.
find_jdk() {
  for jdk in "${JAVA_HOME:-}" "${1:-}" on-the-path /usr/lib/jvm/*25* /opt/*jdk*25* \
    "${HOME:-/nowhere}"/{.sdkman/candidates/java,.jdks}/*25* /Library/Java/JavaVirtualMachines/*25*/Contents/Home; do
    # Resolved only when needed, because it starts a process.
    if [ "$jdk" = on-the-path ]; then
      jdk=$(readlink -f "$(command -v java)" 2>/dev/null || true)
      jdk=${jdk%/bin/java}
    fi
    ! is_jdk25 "$jdk" || return 0
  done
  return 1
}
