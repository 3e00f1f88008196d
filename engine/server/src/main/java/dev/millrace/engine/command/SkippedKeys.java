package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.SkippedData;

/**
 * Keeps the dataset from silently diverging after the server has skipped keys of unsupported types
 * ({@link SkippedData}). For example, the master may RENAME a skipped key onto a key that this
 * server does store. The stored key would then differ from the master's, so this class rejects the
 * command.
 *
 * <p>The server needs no list of the skipped keys. A master propagates only commands that
 * succeeded. If such a command needs a key that this server lacks, the key must have been skipped.
 * The check therefore also works after a restart.
 */
public final class SkippedKeys {
  private static final CommandError MIXED =
      CommandError.ofConfiguration(
          "ERR it mixes a key that " + SkippedData.DIRECTIVE + " left out with one that is kept");

  private SkippedKeys() {}

  /**
   * Whether the command may name a key that this server skipped because of its unsupported type.
   * True if skipping is enabled and the command comes from a master or the AOF.
   */
  public static boolean mayBeNamedBy(Call call) {
    return call.keyspace().skipped().isAllowed() && call.client().isMasterOrInternal();
  }

  /**
   * Throws if a replicated command would overwrite an existing key with an unsupported value. This
   * server skips such values, so the key would wrongly keep its old value.
   */
  public static void refuseOverwrite(Call call, Database target, int key) {
    if (mayBeNamedBy(call)
        && target.exists(call.address(key), call.length(key), call.keyHash(key))) {
      throw MIXED;
    }
  }

  /**
   * Call when a write, such as SET XX, does not find its key. Throws if the key may be missing only
   * because this server skipped it as unsupported.
   */
  public static void refuseMissing(Call call) {
    if (mayBeNamedBy(call)) {
      throw MIXED;
    }
  }
}
