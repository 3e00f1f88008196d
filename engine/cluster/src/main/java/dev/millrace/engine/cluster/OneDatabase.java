package dev.millrace.engine.cluster;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Rejects requests that cluster mode does not allow, with Redis's error messages: using a database
 * other than 0, changing the master outside CLUSTER, and SORT patterns that may cross slots.
 */
final class OneDatabase {
  private static final String OTHER_SLOTS =
      " when keys formed by the pattern may be in different slots.";
  private static final byte[] DB = ascii("db");
  private static final byte[] BY = ascii("by");
  private static final byte[] GET = ascii("get");
  private static final byte[] LIMIT = ascii("limit");
  private static final byte[] STORE = ascii("store");

  private static final Set<String> RESTRICTED =
      Set.of(
          "select",
          "move",
          "swapdb",
          "replicaof",
          "slaveof",
          "failover",
          "copy",
          "sort",
          "sort_ro");

  private OneDatabase() {}

  /** Whether some forms of this command are rejected in cluster mode. */
  static boolean mayRefuse(Command command) {
    return RESTRICTED.contains(command.name());
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns the error if the request is not allowed in cluster mode, otherwise null. */
  static @Nullable String refusal(Request request, Command command) {
    return switch (command.name()) {
      case "select" -> isZero(request, 1) ? null : "ERR SELECT is not allowed in cluster mode";
      case "move" -> "ERR MOVE is not allowed in cluster mode";
      case "swapdb" -> "ERR SWAPDB is not allowed in cluster mode";
      case "replicaof", "slaveof" -> "ERR REPLICAOF not allowed in cluster mode.";
      case "failover" ->
          command.fullName().equals("failover")
              ? "ERR FAILOVER not allowed in cluster mode."
              : null;
      case "copy" -> copyRefusal(request);
      case "sort", "sort_ro" -> sortRefusal(request);
      default -> null;
    };
  }

  private static boolean isZero(Request request, int argument) {
    long address = request.address(argument);
    int length = request.length(argument);
    // Let a non-numeric argument pass, so that the command reports its usual error.
    return !Decimal.isLong(address, length) || Decimal.parse(address, length) == 0;
  }

  private static @Nullable String copyRefusal(Request request) {
    for (int i = 3; i + 1 < request.argc(); i++) {
      if (request.is(i, DB) && !isZero(request, i + 1)) {
        return "ERR Copying to another database is not allowed in cluster mode";
      }
    }
    return null;
  }

  private static @Nullable String sortRefusal(Request request) {
    for (int i = 2; i + 1 < request.argc(); i++) {
      if (request.is(i, LIMIT)) {
        i += 2;
      } else if (request.is(i, STORE)) {
        i++;
      } else if (request.is(i, GET)) {
        i++;
        if (!staysInSlot(request, i)) {
          return "ERR GET option of SORT denied in Cluster mode" + OTHER_SLOTS;
        }
      } else if (request.is(i, BY)) {
        i++;
        if (!staysInSlot(request, i)) {
          return "ERR BY option of SORT denied in Cluster mode" + OTHER_SLOTS;
        }
      }
    }
    return null;
  }

  /**
   * Whether a BY or GET pattern of SORT can refer only to keys in the slot of the key being sorted.
   * True if the pattern has no wildcard, or if a hash tag before the wildcard maps to that slot.
   */
  private static boolean staysInSlot(Request request, int argument) {
    String pattern = request.text(argument);
    int star = pattern.indexOf('*');
    int open = pattern.indexOf('{');
    int close = pattern.indexOf('}', open + 1);
    return star < 0
        || (open >= 0
            && close > open + 1
            && close < star
            && SlotHashing.slot(request.address(argument), request.length(argument))
                == SlotHashing.slot(request.address(1), request.length(1)));
  }
}
