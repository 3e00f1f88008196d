package dev.millrace.engine.memory;

/**
 * How long a thing may be that is copied to the Java heap: a sixteenth of it, for what is made of
 * it there may be a few times as long, and a full heap ends the server.
 *
 * <p>Any thread.
 */
public final class HeapShare {
  private static final long BYTES_MAX = Runtime.getRuntime().maxMemory() / 16;

  /** What a subscription, a watched key or a wait takes, roughly. */
  private static final int REMEMBERED_BYTES = 100;

  private HeapShare() {}

  /**
   * Refuses a command that would have the server remember too many things at once.
   *
   * @throws MemoryRefusedError when they are
   */
  public static void requireToRemember(long things) {
    require(things * REMEMBERED_BYTES, "per-command server state");
  }

  /** Whether so much may be there at once. */
  public static boolean holds(long bytes) {
    return bytes <= BYTES_MAX;
  }

  /**
   * Refuses what is too long.
   *
   * @param what names it in the server's log
   * @throws MemoryRefusedError when it is
   */
  public static void require(long bytes, String what) {
    if (!holds(bytes)) {
      throw new MemoryRefusedError(what + " of " + bytes + " bytes is too large for the Java heap");
    }
  }
}
