package dev.millrace.engine.command.hash;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.value.hash.HashType;
import java.nio.charset.StandardCharsets;

/**
 * Parses the NX/XX/GT/LT condition and the FIELDS list of HEXPIRE and related commands. As in Redis
 * 8.8, they may come in any order.
 *
 * <p>Owned by: executor thread.
 */
final class ExpiryOptions {
  private static final int NX = 1;
  private static final int XX = 2;
  private static final int GT = 4;
  private static final int LT = 8;
  private static final byte[][] KEYWORDS = {ascii("nx"), ascii("xx"), ascii("gt"), ascii("lt")};
  private static final CommandError NO_COUNT =
      new CommandError("ERR Parameter `numFields` should be greater than 0");
  private static final CommandError NO_FIELD =
      new CommandError("ERR FIELDS requires at least numfields and one field argument");
  private static final CommandError TOO_FEW = new CommandError("ERR wrong number of arguments");
  private static final CommandError TWO_CONDITIONS =
      new CommandError("ERR Multiple condition flags specified");

  /** Index of the first field. */
  int first;

  /** Index after the last field. */
  int end;

  /** Bit mask of the given conditions. */
  private int conditions;

  private static byte[] ascii(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  /** Parses the arguments that follow the expiry time: NX/XX/GT/LT and the FIELDS list. */
  void parse(Call call) {
    if (!call.acceptsLaterOptions()) {
      conditions = condition(call, 3);
      first = NamedFields.first(call, conditions == 0 ? 3 : 4, NO_COUNT);
      end = call.argc();
      return;
    }
    conditions = 0;
    first = 0;
    for (int i = 3; i < call.argc(); i++) {
      if (call.is(i, NamedFields.FIELDS)) {
        readFields(call, i + 1);
        i = end - 1;
      } else if (condition(call, i) != 0) {
        conditions |= condition(call, i);
      } else {
        throw new CommandError("ERR unknown argument: " + call.text(i));
      }
    }
    if (first == 0) {
      throw NamedFields.ABSENT;
    }
    // A client may give only one condition, but a master may send several. A Valkey master accepts
    // XX together with GT or LT, as EXPIRE does.
    if (Integer.bitCount(conditions) > 1 && !call.client().isMasterOrInternal()) {
      throw TWO_CONDITIONS;
    }
  }

  private void readFields(Call call, int countAt) {
    if (first != 0) {
      throw NamedFields.TWICE;
    }
    if (countAt + 1 >= call.argc()) {
      throw NO_FIELD;
    }
    long count = call.longArgument(countAt, NO_COUNT);
    if (count < 1 || count > Integer.MAX_VALUE) {
      throw NO_COUNT;
    }
    first = countAt + 1;
    if (count > call.argc() - first) {
      throw TOO_FEW;
    }
    end = first + (int) count;
  }

  private static int condition(Call call, int argument) {
    for (int i = 0; i < KEYWORDS.length; i++) {
      if (call.is(argument, KEYWORDS[i])) {
        return 1 << i;
      }
    }
    return 0;
  }

  /**
   * Whether the NX/XX/GT/LT conditions allow a field's expiry time to be changed.
   *
   * @param before the current expiry time
   * @param at the new expiry time
   */
  boolean allows(long before, long at) {
    boolean has = before != HashType.NO_EXPIRY;
    // A field without an expiry has an infinite TTL: GT never holds and LT always does.
    int met = (has ? XX : NX) | (has && at > before ? GT : 0) | (!has || at < before ? LT : 0);
    return (conditions & met) == conditions;
  }
}
