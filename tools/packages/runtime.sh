# Checks the Java runtime that the packages bundle. Sourced by build.

# The first with the fix for CVE-2026-114938. SECURITY.md and docs/reference/install.md state it too.
oldest_runtime=25.0.5.1

# warn_of_old_runtime JDK
warn_of_old_runtime() {
  local bundled
  bundled=$(sed -n 's/^JAVA_VERSION="\(.*\)"$/\1/p' "$1/release")
  printf '%s\n' "$oldest_runtime" "${bundled%%-*}" | sort -CV ||
    echo "[WARNING] packages: they bundle Java $bundled, which has known vulnerabilities (SECURITY.md). Set JAVA_HOME to a JDK $oldest_runtime or a later 25." >&2
}
