package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.SkippedData;

/**
 * Keeps the dataset equal to the master's, except for skipped keys ({@link SkippedData}). A master
 * propagates only successful commands, so if a key that such a command requires is missing, it must
 * have been skipped. This needs no list of skipped keys, and so also works after a restart.
 */
public final class SkippedKeys {
  private static final CommandError MIXED =
      CommandError.ofConfiguration(
          "ERR it mixes a key that " + SkippedData.DIRECTIVE + " left out with one that is kept");

  private SkippedKeys() {}

  /** Whether the command comes from a master or an AOF, and may name skipped keys. */
  public static boolean mayBeNamedBy(Call call) {
    return call.keyspace().skipped().isAllowed() && call.client().isMasterOrInternal();
  }

  /**
   * Called when a skipped value is written to a key argument. Fails if that would overwrite an
   * existing key.
   */
  public static void refuseOverwrite(Call call, Database target, int key) {
    if (mayBeNamedBy(call)
        && target.exists(call.address(key), call.length(key), call.keyHash(key))) {
      throw MIXED;
    }
  }

  /** Called when a write with XX does not find its key. Fails if the key may have been skipped. */
  public static void refuseMissing(Call call) {
    if (mayBeNamedBy(call)) {
      throw MIXED;
    }
  }
}
