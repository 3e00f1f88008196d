# Downloads Debian packages without root and without installing them. Sourced by build.

# download DIRECTORY ARGUMENT …: runs apt-get as for an empty system; the .deb files end up in DIRECTORY/archives.
download() {
  local cache=$1 lists=$work/lists log=$work/apt.log
  shift
  mkdir -p "$cache/archives/partial"
  apt_get() {
    local options=(-qq -y -o Dir::State::status=/dev/null -o Dir::Cache="$cache" -o Debug::NoLocking=1 -o APT::Sandbox::User=)
    [ ! -d "$lists" ] || options+=(-o Dir::State::lists="$lists")
    (cd "$cache/archives" && apt-get "${options[@]}" "$@") >>"$log" 2>&1
  }
  apt_get "$@" && return
  # The system's package lists are missing or stale. Updating them needs root, so download private ones.
  mkdir -p "$lists/partial"
  apt_get update && apt_get "$@" && return
  echo "packages: apt-get $* failed:" >&2
  tail -n 5 "$log" >&2
  return 1
}

# Unpacks the programs that build the .deb and the image, and puts them on the PATH.
fetch_tools() {
  local tools=$work/tools package
  download "$tools" download debhelper libdebhelper-perl umoci
  for package in "$tools"/archives/*.deb; do dpkg-deb -x "$package" "$tools"; done
  export PATH=$tools/usr/bin:$PATH PERL5LIB=$tools/usr/share/perl5 DH_DATAFILES=$tools/usr/share/debhelper
}
