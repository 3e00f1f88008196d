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
   * Tries to run the blocked client's command on one key. Any changes are propagated separately
   * from the command that made the key ready.
   *
   * @param argument index of the key in the request
   * @return false if the key has no data; there is then no reply or change, and the client keeps
   *     its place in the queue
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
   * Whether it is time to retry the blocked command on all its keys. Called only if {@link
   * #isTimed} is true.
   */
  default boolean becomesDue(long nowMillis) {
    return false;
  }
}
