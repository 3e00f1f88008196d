package dev.millrace.engine.following.delay;

/**
 * The point at which {@code MILLRACE APPLY UNTIL} stops a delayed replica.
 *
 * @param offset commands that end after this replication offset are not applied
 * @param millis commands received after this Unix time are not applied
 */
public record ApplyLimit(long offset, long millis) {
  public static final ApplyLimit NONE = new ApplyLimit(Long.MAX_VALUE, Long.MAX_VALUE);
}
