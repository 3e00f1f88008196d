# Finds a JDK 25. Sourced by ./millrace and by the other scripts.

say() { printf '%s\n' "$*" >&2; }

if [[ $OSTYPE != linux* ]]; then
  say "millrace: Millrace needs Linux, and this is $(uname)."
  say "          Run it in a Linux container or virtual machine, or in WSL 2 on Windows."
  exit 1
fi

# Where build-tools.sh installs conda's packages.
tool_cache=${XDG_CACHE_HOME:-${HOME:-/nowhere}/.cache}/millrace

# is_jdk25 HOME PROGRAM: reads the release file if it can, because `java -version` would slow down every start.
is_jdk25() {
  local release
  [ -n "$1" ] && [ -x "$1/bin/$2" ] || return 1
  if [ -r "$1/release" ]; then
    mapfile -t release <"$1/release"
    [[ " ${release[*]}" == *' JAVA_VERSION="25'[-.\"]* ]]
  else
    "$1/bin/java" -version 2>&1 | grep -q '"25[-."]'
  fi
}

# find_jdk [HOME [PROGRAM]]: sets $jdk to a Java 25 that has the program, by default java.
# Tries JAVA_HOME, the argument, the PATH, the usual directories and Maven's toolchains.
find_jdk() {
  local user=${HOME:-/nowhere} program=${2:-java}
  for jdk in "${JAVA_HOME:-}" "${1:-}" on-the-path "${JAVA25_HOME:-}" /usr/{lib/jvm,lib64/jvm,java}/*25* /opt/*jdk*25* \
    "$user"/{.sdkman/candidates/java,.jdks,.gradle/jdks,{.asdf,.local/share/mise}/installs/java}/*25* \
    "$tool_cache/jdk-25/lib/jvm"; do
    # Resolved only when needed, because it starts a process.
    if [ "$jdk" = on-the-path ]; then
      jdk=$(readlink -f "$(command -v java)" 2>/dev/null || true)
      jdk=${jdk%/bin/java}
    fi
    ! is_jdk25 "$jdk" "$program" || return 0
  done
  while read -r jdk; do
    ! is_jdk25 "$jdk" "$program" || return 0
  done < <(sed -n 's|.*<jdkHome>\(.*\)</jdkHome>.*|\1|p' "$user/.m2/toolchains.xml" 2>/dev/null)
  return 1
}

# require_jdk [HOME [PROGRAM]]: as find_jdk, but exits with the steps that install one.
require_jdk() {
  ! find_jdk "$@" || return 0
  # shellcheck source=config/build-tools.sh
  . "${BASH_SOURCE[0]%/*}/build-tools.sh"
  explain_missing_jdk
  exit 1
}
