package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.LaterType;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.value.ModuleRdb;
import java.nio.charset.StandardCharsets;

/**
 * Keeps skipped what an earlier release skipped: the replayed writes of the {@link LaterType}s.
 *
 * <p>Clients of a master can use these types all the same. Their first write follows a PING with
 * {@link LaterType#MARK}, from which on every replica and every replay applies them.
 *
 * <p>Stateless; executor thread.
 */
public final class LaterTypeGuard {
  private static final byte[] PING = "ping".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] MARK = LaterType.MARK.getBytes(StandardCharsets.US_ASCII);
  private static final CommandError WITHHELD =
      CommandError.ofConfiguration(
          "ERR an earlier release skipped this type, so it needs a full sync; " + SkippedData.HINT);

  private LaterTypeGuard() {}

  /** Guards the handler if its command belongs to one of the types. */
  static CommandHandler around(String command, CommandHandler handler) {
    LaterType type = LaterType.ofCommand(command);
    if (type == null) {
      return handler;
    }
    return call -> {
      SkippedData skipped = call.keyspace().skipped();
      if (!skipped.predatesLaterTypes() || !call.command().isWrite() || admit(call)) {
        handler.run(call);
      } else if (SkippedKeys.mayBeNamedBy(call)) {
        skipped.count(SkippedData.Kind.COMMANDS, type.feature(), call.address(1), call.length(1));
        call.reply().ok();
      } else {
        throw WITHHELD;
      }
    };
  }

  /**
   * Call before RESTORE loads a payload. If its type is not admitted, loading reports it as
   * unsupported.
   */
  public static void beforeRestore(Call call, long payload, int bytes) {
    if (call.keyspace().skipped().predatesLaterTypes()
        && LaterType.isNamed(ModuleRdb.nameIn(payload, bytes))) {
      boolean _ = admit(call);
    }
  }

  private static boolean admit(Call call) {
    SkippedData skipped = call.keyspace().skipped();
    if (!call.isReplayed() && !call.isOnReplica()) {
      // The mark precedes the command's own propagation, and does not replace it.
      Call.SavedState command = call.saveState();
      call.effect(2).argument(PING).argument(MARK);
      call.restoreState(command);
    } else if (skipped.withholdsLaterTypes()) {
      return false;
    }
    skipped.predatesLaterTypes(false);
    return true;
  }

  /** Whether a command of a replication stream is the mark. */
  public static boolean isMark(Request request) {
    return request.argc() == 2 && request.is(0, PING) && request.is(1, MARK);
  }
}
