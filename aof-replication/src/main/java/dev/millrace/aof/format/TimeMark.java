package dev.millrace.aof.format;

/**
 * At {@code millis} the replication stream ended at {@code offset}: the bytes before it had been
 * written, and those after it had not.
 *
 * @param millis Unix time in milliseconds
 */
public record TimeMark(long offset, long millis, Origin origin) {
  /** Which clock the time is from. */
  public enum Origin {
    /** The master's clock, when it executed the writes. */
    MASTER,

    /** A replica's clock, when it received the writes. */
    RECEIPT
  }
}
