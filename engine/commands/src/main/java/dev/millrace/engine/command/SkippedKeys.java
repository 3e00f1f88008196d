package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.SkippedData;

/**
 * Rejects commands that would make this replica silently diverge from its master. That risk arises
 * when the replica has skipped keys of unsupported types ({@link SkippedData}). For example, the
 * replica skips key A but stores key B. After {@code RENAME A B}, the master has a new value in B,
 * but the replica would keep the old one.
 *
 * <p>A master propagates only commands that succeeded. So if the replica lacks a key that a command
 * needs, it must have skipped that key. This check needs no list of skipped keys, so it also works
 * after a restart.
 */
public final class SkippedKeys {
  private static final CommandError MIXED =
      CommandError.ofConfiguration(
          "ERR it mixes a key that " + SkippedData.DIRECTIVE + " left out with one that is kept");

  private SkippedKeys() {}

  /**
   * Whether the command might refer to a key that {@code skip-unsupported-types} left out of the
   * dataset. This is possible if that setting is enabled and the command comes from a master or the
   * AOF.
   */
  public static boolean mayBeNamedBy(Call call) {
    return call.keyspace().skipped().isAllowed() && call.client().isMasterOrInternal();
  }

  /**
   * Call when a replicated command writes a value whose type this server skips as unsupported.
   * Throws if the destination key exists, because that key would wrongly keep its old value.
   */
  public static void refuseOverwrite(Call call, Database target, int key) {
    if (mayBeNamedBy(call)
        && target.exists(call.address(key), call.length(key), call.keyHash(key))) {
      throw MIXED;
    }
  }

  /**
   * Call when a write, such as SET XX, does not find its key. Throws if {@code
   * skip-unsupported-types} may have left that key out of the dataset.
   */
  public static void refuseMissing(Call call) {
    if (mayBeNamedBy(call)) {
      throw MIXED;
    }
  }
}
