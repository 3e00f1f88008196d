package dev.millrace.engine.simulation.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;

/** Ignores changes of a file's owner and permissions, which a simulated disk does not store. */
record FixedPermissions(Path path) implements PosixFileAttributeView {
  static final GroupPrincipal OWNER = () -> "millrace";

  @Override
  public String name() {
    return "posix";
  }

  @Override
  public PosixFileAttributes readAttributes() throws IOException {
    return Files.readAttributes(path, PosixFileAttributes.class);
  }

  @Override
  public UserPrincipal getOwner() {
    return OWNER;
  }

  @Override
  public void setOwner(UserPrincipal owner) {}

  @Override
  public void setGroup(GroupPrincipal group) {}

  @Override
  public void setPermissions(Set<PosixFilePermission> permissions) {}

  @Override
  public void setTimes(FileTime modified, FileTime accessed, FileTime created) {
    throw new UnsupportedOperationException();
  }
}
