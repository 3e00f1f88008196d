package dev.millrace.tools.bucket;

import java.io.IOException;

/**
 * Signals that a backup writer must stop instead of retrying, for example because another writer
 * has taken over.
 */
public final class FatalBackupException extends IOException {
  private static final long serialVersionUID = 1;

  /** Creates the exception. Its message must make sense to a user who sees nothing else. */
  public FatalBackupException(String message) {
    super(message);
  }

  static FatalBackupException replacedIn(Bucket bucket) {
    return new FatalBackupException(
        "another `millrace backup` has taken over " + bucket + ", so this one stops");
  }
}
