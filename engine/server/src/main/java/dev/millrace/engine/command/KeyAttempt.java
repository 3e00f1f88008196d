package dev.millrace.engine.command;

/**
 * One attempt by a blocking command to consume from a key and reply. The handler tries each key in
 * turn. If none succeeds and the client may block, it calls {@link KeyWaiters#await}, which repeats
 * the attempt when a key becomes ready.
 *
 * <p>Most commands can use a stateless method reference. A command that needs state from the time
 * it blocked (XREAD's {@code $}) creates its own object.
 *
 * <p>Runs on: executor thread.
 */
@FunctionalInterface
public interface KeyAttempt {
  /**
   * Tries to run the command on one key. The call carries the blocked client's request, and its
   * changes are propagated as a separate unit.
   *
   * @param argument index of the key in the request
   * @return false if the key has no data; nothing is then replied or changed, and the client keeps
   *     its place in the queue
   * @throws CommandError to unblock the client with that error
   */
  boolean attempt(Call call, int argument);

  /** Whether the passing of time alone can make the attempt succeed. */
  default boolean isTimed() {
    return false;
  }

  /** Whether a timed attempt should be retried now on all of its keys. */
  default boolean becomesDue(long nowMillis) {
    return false;
  }
}
