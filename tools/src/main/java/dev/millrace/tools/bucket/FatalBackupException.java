package dev.millrace.tools.bucket;

import java.io.IOException;

/** A writer must stop instead of retrying, as when another one has taken over. */
public final class FatalBackupException extends IOException {
  private static final long serialVersionUID = 1;

  /** The message must be understandable without further context. */
  public FatalBackupException(String message) {
    super(message);
  }

  static FatalBackupException replacedIn(Bucket bucket) {
    return new FatalBackupException(
        "another `millrace backup` has taken over " + bucket + ", so this one stops");
  }
}
