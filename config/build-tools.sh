# Installs a missing JDK 25 with a package manager that is present, or says how to. Sourced after jdk.sh.
# shellcheck disable=SC2154

has() { command -v "$1" >/dev/null; }
may_install() { [[ ! ${MILLRACE_INSTALL:-} =~ ^([Nn][Oo]?|0|false|off)$ ]]; }

# Prints the path of conda or one of its replacements. A shell that has activated one may have it only as a function.
conda_program() {
  local name
  for name in micromamba "${MAMBA_EXE:-}" mamba conda "${CONDA_EXE:-}"; do
    ! type -P "$name" || return 0
  done
  return 1
}

# apt_package NAME …: prints the first that the configured sources offer.
apt_package() {
  local name
  for name; do
    if [[ $(LC_ALL=C apt-cache policy "$name" 2>/dev/null) == *'Candidate: '[0-9]* ]]; then
      echo "$name"
      return 0
    fi
  done
  return 1
}
jdk_packages=(openjdk-25-jdk-headless temurin-25-jdk)
conda_options=(create -y --override-channels -c conda-forge)

# install_by WHAT COMMAND …: shows the command's output only if it fails.
install_by() {
  local output
  say "millrace: installing $1 (MILLRACE_INSTALL=no turns this off) …"
  output=$("${@:2}" 2>&1 </dev/null) && return 0
  say "millrace: that failed:"
  tail -n 5 <<<"$output" >&2
  return 1
}

# from_conda DIRECTORY PACKAGE
from_conda() (
  may_install && conda=$(conda_program) && mkdir -p "$tool_cache" 2>/dev/null || exit 1
  # A part of a JDK would be taken for a whole one.
  prefix=$tool_cache/$1
  rm -rf "$prefix"
  trap 'rm -rf "$prefix"' EXIT
  install_by "$2 from conda-forge into $prefix" "$conda" "${conda_options[@]}" -p "$prefix" "$2" && trap - EXIT
)

# from_apt NAME …: installs the first that is offered.
from_apt() {
  local package defaults name path status=0
  may_install && has apt-get && [ "$(id -u)" = 0 ] || return 1
  say "millrace: updating apt's package lists …"
  apt-get update -q >/dev/null 2>&1 || true
  package=$(apt_package "$@") || return 1
  defaults=$(update-alternatives --get-selections)
  DEBIAN_FRONTEND=noninteractive install_by "$package with apt" \
    apt-get install -y -q --no-install-recommends "$package" || status=1
  # A newer JDK makes itself the default for java, javac and their kin.
  while read -r name _ path; do
    [ -z "$name" ] || update-alternatives --quiet --set "$name" "$path"
  done < <(grep -vxF "$(update-alternatives --get-selections)" <<<"$defaults")
  return $status
}

explain_missing_jdk() {
  local package conda processor=x64
  [ "$HOSTTYPE" != aarch64 ] || processor=aarch64
  say "millrace: no JDK 25 in JAVA_HOME, on the PATH or in the usual directories."
  say "          Set JAVA_HOME to one, or install one as follows, and run this command again:"
  if conda=$(conda_program); then
    say "            $conda ${conda_options[*]} -p '$tool_cache/jdk-25' openjdk=25"
  elif package=$(apt_package "${jdk_packages[@]}"); then
    say "            sudo apt-get install $package"
  elif has apk; then
    say "            apk add openjdk25-jdk      # as root, on Alpine 3.23 or later"
  else
    # Debian 12 and many others have no package. This build runs on all that have the GNU C library.
    say "            mkdir -p ~/.jdks"
    say "            curl -fL https://api.adoptium.net/v3/binary/latest/25/ga/linux/$processor/jdk/hotspot/normal/eclipse | tar -xz -C ~/.jdks"
  fi
}

explain_missing_maven() {
  say "millrace: this checkout is not built yet, and building needs Maven 3.10 or later."
  say "          Install it (https://maven.apache.org/install.html) and run this command again."
}

# provide_build_tools [HOME]: sets $jdk as find_jdk does, or exits if that or Maven is missing. The build checks Maven's version.
provide_build_tools() {
  local complete=true
  find_jdk "${1:-}" javac || from_conda jdk-25 openjdk=25 || from_apt "${jdk_packages[@]}" || true
  find_jdk "${1:-}" javac || { explain_missing_jdk && complete=false; }
  has mvn || { explain_missing_maven && complete=false; }
  $complete || exit 1
}
