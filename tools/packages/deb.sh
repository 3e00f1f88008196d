# Builds the .deb with debhelper, from debian/ and the tree of the archive. Sourced by build.

# The service's own settings come first, so that every line below them takes precedence.
service_configuration() {
  sed '/^$/q' "$tree/conf/millrace.conf"
  cat <<'TEXT'
################ Set by the Debian package; a later line for the same directive overrides these

# The service listens on loopback only.
bind 127.0.0.1 -::1

# For another directory, also run `systemctl edit millrace` and add ReadWritePaths=DIRECTORY to [Service]
# and RequiresMountsFor=DIRECTORY to [Unit].
dir /var/lib/millrace

TEXT
  sed '1,/^$/d' "$tree/conf/millrace.conf"
}

make_deb() (
  local root=debian/millrace name control
  mkdir "$work/deb"
  cd "$work/deb"
  cp -r "$here/debian" .
  control=$(<debian/control)
  echo "${control/@maintainer@/"$maintainer"}" >debian/control
  printf 'millrace (%s) stable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' "${version/-SNAPSHOT/\~snapshot}" \
    "$maintainer" "$(date -uR -d "@$SOURCE_DATE_EPOCH")" >debian/changelog
  export DEB_RULES_REQUIRES_ROOT=no DH_QUIET=1

  installed $root
  mkdir -p $root/{etc/millrace,lib/systemd/system,usr/share/man/man1}
  cp "$here/millrace.1" $root/usr/share/man/man1
  cp debian/etc/* $root/etc/millrace
  service_configuration >$root/etc/millrace/millrace.conf
  for name in millrace{,@,-sentinel,-voter,-backup}; do unit $name >$root/lib/systemd/system/$name.service; done

  dh_installchangelogs
  cp "$home/CHANGELOG.md" $root/usr/share/doc/millrace
  dh_lintian
  dh_installsystemd millrace.service
  dh_installsystemd --no-enable millrace-{sentinel,voter,backup}.service
  # Debian 12's debhelper finds units only in /lib, but a file must not move there from /usr/lib between two releases.
  [ ! -d $root/lib/systemd ] || mv $root/lib/systemd $root/usr/lib
  rm -rf ${root:?}/lib
  dh_compress -XTHIRD-PARTY -Xsbom -X/docs/
  dh_fixperms
  # It warns that the Java runtime's private libraries have no version in their names.
  dh_shlibdeps -l/usr/lib/millrace/runtime/lib:/usr/lib/millrace/runtime/lib/server 2>log || { cat log >&2 && exit 1; }
  dh_installdeb
  dh_gencontrol
  dh_md5sums
  dh_builddeb --destdir="$target" -- -Zgzip -z6 >/dev/null
)
