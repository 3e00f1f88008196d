package dev.millrace.aof.files;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when another owner, named in the message, holds the {@link DirectoryLock}. */
public final class DirectoryInUseException extends IOException {
  private static final long serialVersionUID = 1L;

  DirectoryInUseException(Path directory, String owner) {
    super(directory + " is in use by " + (owner.isEmpty() ? "another process" : owner));
  }
}
