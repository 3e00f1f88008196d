package dev.millrace.engine.command.generic;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Interception;
import dev.millrace.engine.snapshot.DumpPayload;
import java.util.function.LongSupplier;

/**
 * Applies {@code proto-max-bulk-len} to the compressed strings in a client's RESTORE, which can
 * expand nearly a hundredfold. A master or the AOF is not limited.
 */
record RestoreLimit(DumpPayload payload, LongSupplier valueBytesMax) implements Interception {
  private static final CommandError TOO_LONG =
      new CommandError("ERR string exceeds maximum allowed size (proto-max-bulk-len)");

  @Override
  public CommandHandler around(String command, CommandHandler handler) {
    if (!command.startsWith("restore")) {
      return handler;
    }
    return call -> {
      payload.limitStrings(
          call.client().isMasterOrInternal() ? Long.MAX_VALUE : valueBytesMax.getAsLong());
      try {
        handler.run(call);
      } catch (CommandError e) {
        throw payload.isTooLong() ? TOO_LONG : e;
      } finally {
        payload.limitStrings(Long.MAX_VALUE);
      }
    };
  }
}
