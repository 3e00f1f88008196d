package dev.millrace.engine.command;

/**
 * One attempt by a blocking command to take data from a key and reply. The handler tries each key
 * in turn. If no attempt succeeds and the client may block, the handler calls {@link
 * KeyWaiters#await}. The attempt is then repeated when a key becomes ready.
 *
 * <p>Most commands can use a stateless method reference. A command that must remember state while
 * blocked, such as the ID behind XREAD's {@code $}, creates its own object.
 *
 * <p>Runs on: executor thread.
 */
@FunctionalInterface
public interface KeyAttempt {
  /**
   * Tries to run a blocking command, such as BLPOP, on one key. If an LPUSH wakes the BLPOP, the
   * push and the pop are propagated separately.
   *
   * @param argument index of the key in the request
   * @return false if the key has no data. In that case the attempt writes no reply and changes
   *     nothing, and the client keeps its place among the waiting clients
   * @throws CommandError to unblock the client with that error
   */
  boolean attempt(Call call, int argument);

  /**
   * Whether the attempt can succeed later even if no key changes. For example, XREADGROUP CLAIM
   * succeeds once a pending entry has been idle long enough.
   */
  default boolean isTimed() {
    return false;
  }

  /**
   * Whether enough time has passed to retry the blocked command. The retry covers all the command's
   * keys. Called only if {@link #isTimed} is true.
   */
  default boolean becomesDue(long nowMillis) {
    return false;
  }
}
