package dev.millrace.tools.store;

import java.io.IOException;

/**
 * A failed call to an {@link ObjectStore}. The message is one line that names the object and the
 * cause. The original exception is not attached, because the store's error response can contain
 * credentials.
 */
public final class StoreException extends IOException {
  private static final long serialVersionUID = 1;

  /** What the caller can do about a failure. */
  public enum Kind {
    /** The object does not exist. */
    MISSING,
    /** The condition of a write did not hold. */
    CONDITION_FAILED,
    /**
     * A temporary failure, so a retry may succeed. The outcome of a write or delete is unknown: it
     * may have taken effect already, or may take effect later.
     */
    UNAVAILABLE,
    /** The call fails until an operator acts: a wrong key, a missing bucket or permission. */
    PERMANENT
  }

  private final Kind kind;
  private final boolean isReply;

  /** Creates the exception. Its message must make sense to a user who sees nothing else. */
  public StoreException(Kind kind, String message) {
    this(kind, message, false);
  }

  private StoreException(Kind kind, String message, boolean isReply) {
    super(message);
    this.isReply = isReply;
    this.kind = kind;
  }

  /** A failure that the store itself has reported. */
  public static StoreException replied(Kind kind, String message) {
    return new StoreException(kind, message, true);
  }

  /**
   * Whether the store itself replied with this error. Any reply proves that the store's address is
   * correct.
   */
  boolean isReply() {
    return isReply;
  }

  /** Returns the kind of failure, which tells the caller whether to retry. */
  public Kind kind() {
    return kind;
  }
}
