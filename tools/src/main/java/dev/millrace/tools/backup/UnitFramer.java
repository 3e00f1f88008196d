package dev.millrace.tools.backup;

import java.io.IOException;

/**
 * Finds where the units of a replication stream end: a command, or a transaction from MULTI to
 * EXEC. It knows only RESP, so it passes commands of any server version, and buffers nothing.
 *
 * <p>Owned by: one thread.
 */
final class UnitFramer {
  private enum Expected {
    ARRAY,
    BULK,
    NUMBER,
    PAYLOAD
  }

  private static final int NAME_BYTES_MAX = 8;

  private final StringBuilder name = new StringBuilder();
  private Expected expected = Expected.ARRAY;
  private long number;
  private long arguments;
  private long argument;
  private long payloadLeft;
  private boolean inTransaction;
  private boolean ackRequested;

  /** Returns the position after the first unit that ends in {@code [from, to)}, or else -1. */
  int nextUnitEnd(byte[] bytes, int from, int to) throws IOException {
    int at = from;
    while (at < to) {
      if (expected != Expected.PAYLOAD) {
        header(bytes[at++]);
        continue;
      }
      int taken = (int) Math.min(payloadLeft, to - at);
      for (int i = 0;
          argument == 1 && number <= NAME_BYTES_MAX && i < Math.min(taken, payloadLeft - 2);
          i++) {
        name.append((char) (bytes[at + i] | 0x20));
      }
      at += taken;
      payloadLeft -= taken;
      if (payloadLeft == 0 && endArgument()) {
        return at;
      }
    }
    return -1;
  }

  private void header(byte octet) throws IOException {
    if (expected != Expected.NUMBER) {
      require(octet == (expected == Expected.ARRAY ? '*' : '$'));
      argument = expected == Expected.ARRAY ? 0 : argument + 1;
      number = 0;
      expected = Expected.NUMBER;
    } else if (octet == '\n' && argument == 0) {
      require(number > 0);
      arguments = number;
      name.setLength(0);
      expected = Expected.BULK;
    } else if (octet == '\n') {
      payloadLeft = number + 2;
      expected = Expected.PAYLOAD;
    } else if (octet != '\r') {
      require(octet >= '0' && octet <= '9' && number < Integer.MAX_VALUE);
      number = number * 10 + octet - '0';
    }
  }

  private boolean endArgument() {
    if (argument < arguments) {
      expected = Expected.BULK;
      return false;
    }
    expected = Expected.ARRAY;
    inTransaction = "multi".contentEquals(name) || (inTransaction && !"exec".contentEquals(name));
    ackRequested |= "replconf".contentEquals(name);
    return !inTransaction;
  }

  /** Whether a REPLCONF GETACK has passed since the last call. */
  boolean takeAckRequest() {
    boolean requested = ackRequested;
    ackRequested = false;
    return requested;
  }

  private static void require(boolean valid) throws IOException {
    if (!valid) {
      throw new IOException("the server sent data that is not a command");
    }
  }
}
