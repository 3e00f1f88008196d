package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.SkippedData;

/**
 * Rejects replicated commands that mix a stored key with one that was skipped as unsupported
 * ({@link SkippedData}). This keeps the stored keys equal to the master's.
 *
 * <p>A master propagates only successful commands. If a key that such a command needs is missing
 * here, the key must have been skipped. The check therefore needs no list of skipped keys, and also
 * works after a restart.
 */
public final class SkippedKeys {
  private static final CommandError MIXED =
      CommandError.ofConfiguration(
          "ERR it mixes a key that " + SkippedData.DIRECTIVE + " left out with one that is kept");

  private SkippedKeys() {}

  /**
   * Whether the command may refer to keys that were skipped as unsupported. Only commands from a
   * master or an AOF can.
   */
  public static boolean mayBeNamedBy(Call call) {
    return call.keyspace().skipped().isAllowed() && call.client().isMasterOrInternal();
  }

  /**
   * Called when a command would store a skipped (unsupported) value under a key. Throws if that key
   * already exists.
   */
  public static void refuseOverwrite(Call call, Database target, int key) {
    if (mayBeNamedBy(call)
        && target.exists(call.address(key), call.length(key), call.keyHash(key))) {
      throw MIXED;
    }
  }

  /**
   * Called when a write with the XX option does not find its key. Throws if the key may have been
   * skipped as unsupported.
   */
  public static void refuseMissing(Call call) {
    if (mayBeNamedBy(call)) {
      throw MIXED;
    }
  }
}
