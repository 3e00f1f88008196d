package dev.millrace.engine.json;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.SkippedKeys;
import dev.millrace.engine.json.document.JsonType;
import dev.millrace.engine.keyspace.SkippedData;

/**
 * Implements {@code skip-unsupported-types} for JSON. If a write from a master or an AOF has a
 * value that this server cannot represent, the document is dropped. Later writes to that document
 * are skipped.
 *
 * <p>Owned by: executor thread.
 */
final class SkippedDocuments {

  private final JsonType type;
  private boolean isValueRefused;

  SkippedDocuments(JsonType type) {
    this.type = type;
  }

  /** Records that the command failed because of an unsupported value, and returns the error. */
  CommandError unsupportedValue(CommandError error) {
    isValueRefused = true;
    return error;
  }

  void clear() {
    isValueRefused = false;
  }

  /**
   * Whether {@code skip-unsupported-types} allows skipping this failed write. {@code key} is an
   * argument index.
   */
  boolean maySkip(Call call, int key, CommandError error) {
    return call.isReplayed()
        && call.command().isWrite()
        && SkippedKeys.mayBeNamedBy(call)
        && error.kind() != CommandError.Kind.CONFIGURATION
        && (isValueRefused
            || (hasSkippedKeys(call)
                && !call.database()
                    .exists(call.address(key), call.length(key), call.keyHash(key))));
  }

  /** Counts a skipped write, and deletes the document if the write had an unsupported value. */
  void skip(Call call, int key) {
    if (isValueRefused) {
      call.database().delete(call.address(key), call.length(key), call.keyHash(key));
      Commit.announce(call, key, "json.del");
    }
    call.keyspace()
        .skipped()
        .count(
            isValueRefused ? SkippedData.Kind.KEYS : SkippedData.Kind.COMMANDS,
            type.name(),
            call.address(key),
            call.length(key));
  }

  /**
   * If {@code skip-unsupported-types} would have prevented this error, returns the error with a
   * hint about that directive. Otherwise returns it unchanged.
   */
  CommandError withHint(Call call, CommandError error) {
    return isValueRefused && call.isReplayed()
        ? new CommandError(error.reply() + "; " + SkippedData.HINT)
        : error;
  }

  /**
   * Call before a partial update, such as JSON.MERGE, creates a missing key. Throws if {@code
   * skip-unsupported-types} may have dropped the document at that key. The update would recreate
   * only a part of that document.
   */
  void refuseCreation(Call call) {
    if (hasSkippedKeys(call)) {
      SkippedKeys.refuseMissing(call);
    }
  }

  private boolean hasSkippedKeys(Call call) {
    return SkippedKeys.mayBeNamedBy(call) && call.keyspace().skipped().lacksKeysOf(type.name());
  }
}
