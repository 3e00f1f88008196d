package dev.millrace.engine.command.string;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.string.StringOptions.Expiry;
import java.nio.charset.StandardCharsets;

/**
 * The options of INCREX. An argument index is 0 if its option is absent.
 *
 * <p>Owned by: executor thread.
 */
final class IncrementOptions {
  private static final byte[] BYINT = word("byint");
  private static final byte[] BYFLOAT = word("byfloat");
  private static final byte[] LBOUND = word("lbound");
  private static final byte[] UBOUND = word("ubound");
  private static final byte[] SATURATE = word("saturate");
  private static final byte[] PERSIST = word("persist");
  private static final byte[] ENX = word("enx");
  private static final byte[] NX = word("nx");
  private static final byte[] XX = word("xx");
  private static final CommandError NO_EXPIRATION =
      new CommandError("ERR ENX flag requires an expiration");

  int incrementArgument;
  int lowerArgument;
  int upperArgument;
  int expiryArgument;
  Expiry expiry = Expiry.NONE;
  boolean byFloat;
  boolean saturates;
  boolean persists;
  boolean onlyWithoutExpiry;
  private boolean onlyIfAbsent;
  private boolean onlyIfPresent;

  private static byte[] word(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  void read(Call call) {
    incrementArgument = 0;
    lowerArgument = 0;
    upperArgument = 0;
    expiryArgument = 0;
    expiry = Expiry.NONE;
    byFloat = false;
    saturates = false;
    persists = false;
    onlyWithoutExpiry = false;
    onlyIfAbsent = false;
    onlyIfPresent = false;
    for (int i = 2; i < call.argc(); i++) {
      if (i + 1 < call.argc() && readPair(call, i)) {
        i++;
      } else if (!saturates && call.is(i, SATURATE)) {
        saturates = true;
      } else if (!persists && !onlyWithoutExpiry && expiryArgument == 0 && call.is(i, PERSIST)) {
        persists = true;
      } else if (!persists && !onlyWithoutExpiry && call.is(i, ENX)) {
        onlyWithoutExpiry = true;
      } else if (!onlyIfPresent && call.is(i, NX)) {
        onlyIfAbsent = true;
      } else if (!onlyIfAbsent && call.is(i, XX)) {
        onlyIfPresent = true;
      } else {
        throw CommandError.SYNTAX;
      }
    }
    if (onlyWithoutExpiry && expiryArgument == 0) {
      throw NO_EXPIRATION;
    }
  }

  /** Whether NX or XX rules out this entry, which is 0 for a missing key. */
  boolean skips(long entry) {
    return entry == 0 ? onlyIfPresent : onlyIfAbsent;
  }

  private boolean readPair(Call call, int i) {
    if (incrementArgument == 0 && (call.is(i, BYINT) || call.is(i, BYFLOAT))) {
      byFloat = call.is(i, BYFLOAT);
      incrementArgument = i + 1;
    } else if (lowerArgument == 0 && call.is(i, LBOUND)) {
      lowerArgument = i + 1;
    } else if (upperArgument == 0 && call.is(i, UBOUND)) {
      upperArgument = i + 1;
    } else if (expiryArgument == 0 && !persists && StringOptions.kind(call, i) != Expiry.NONE) {
      expiry = StringOptions.kind(call, i);
      expiryArgument = i + 1;
    } else {
      return false;
    }
    return true;
  }
}
