package dev.millrace.engine.simulation.scenario;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A RESP command parser that is independent of the server's code. */
final class Wire {

  private final byte[] bytes;
  private int position;

  Wire(byte[] bytes) {
    this.bytes = bytes;
  }

  static String name(List<byte[]> command) {
    return new String(command.getFirst(), StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
  }

  /** Returns the position after the last complete command or transaction. */
  static int unitsEnd(byte[] bytes) {
    Wire wire = new Wire(bytes);
    int end = 0;
    boolean isInTransaction = false;
    for (List<byte[]> command = wire.next(); command != null; command = wire.next()) {
      isInTransaction =
          name(command).equals("MULTI") || (isInTransaction && !name(command).equals("EXEC"));
      end = isInTransaction ? end : wire.position;
    }
    return end;
  }

  /** Parses the next command. Returns null if no complete command remains. */
  @Nullable List<byte[]> next() {
    List<byte[]> command = new ArrayList<>();
    for (int left = number('*'); left > 0; left--) {
      int length = number('$');
      if (length < 0 || length + 2L > bytes.length - position) {
        return null;
      }
      command.add(Arrays.copyOfRange(bytes, position, position + length));
      position += length + 2;
    }
    return command.isEmpty() ? null : command;
  }

  private int number(char type) {
    if (position >= bytes.length || bytes[position] != type) {
      return -1;
    }
    int value = 0;
    for (position++; position < bytes.length && Character.isDigit(bytes[position]); position++) {
      value = value * 10 + bytes[position] - '0';
    }
    position += 2;
    return position <= bytes.length ? value : -1;
  }
}
