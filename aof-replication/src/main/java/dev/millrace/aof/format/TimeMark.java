package dev.millrace.aof.format;

/**
 * Maps a time to a replication offset: at {@code millis}, exactly the bytes before {@code offset}
 * had been written.
 *
 * @param millis Unix time in milliseconds
 */
public record TimeMark(long offset, long millis, Origin origin) {
  /** Which clock the time is from. */
  public enum Origin {
    /** The time at which the master executed the writes, by the master's clock. */
    MASTER,

    /** A replica's clock, when it received the writes. */
    RECEIPT,

    /** The same for writes that a replica had missed, which may be older by any amount. */
    LATE_RECEIPT
  }
}
