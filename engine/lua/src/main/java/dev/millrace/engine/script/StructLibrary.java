package dev.millrace.engine.script;

/**
 * The {@code struct} library: packs and unpacks C structures. It supports the format options of
 * Roberto Ierusalimschy's original: {@code > < ! b B h H l L T i I f d x c s}. Type sizes match
 * 64-bit Linux.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class StructLibrary {
  private static final int INTEGER_BYTES_MAX = 32;
  private static final int ALIGNMENT_DEFAULT = 8;

  private final LuaState state;
  private final ByteBuilder out;

  StructLibrary(LuaState state) {
    this.state = state;
    this.out = state.builder();
  }

  LuaModule module() {
    return new LuaModule("struct")
        .function("pack", this::pack)
        .function("unpack", this::unpack)
        .function("size", StructLibrary::size);
  }

  /** A cursor over a format string. */
  private static final class Format {
    private final LuaBytes text;
    private int at;
    private boolean bigEndian;
    private int align = 1;

    Format(LuaBytes text) {
      this.text = text;
    }

    boolean hasNext() {
      return text.at(at) != 0;
    }

    int option() {
      int option = text.at(at);
      at++;
      return option;
    }

    private int number(int otherwise) {
      if (text.at(at) < '0' || text.at(at) > '9') {
        return otherwise;
      }
      int value = 0;
      while (text.at(at) >= '0' && text.at(at) <= '9') {
        int digit = text.at(at) - '0';
        if (value > Integer.MAX_VALUE / 10 || value * 10 > Integer.MAX_VALUE - digit) {
          throw LuaError.positioned("integral size overflow");
        }
        value = value * 10 + digit;
        at++;
      }
      return value;
    }

    int sizeOf(int option) {
      return switch (option) {
        case 'B', 'b', 'x' -> 1;
        case 'H', 'h' -> 2;
        case 'L', 'l', 'T', 'd' -> 8;
        case 'f' -> 4;
        case 'c' -> number(1);
        case 'i', 'I' -> {
          int bytes = number(4);
          if (bytes > INTEGER_BYTES_MAX) {
            throw LuaError.positioned(
                "integral size %d is larger than limit of %d".formatted(bytes, INTEGER_BYTES_MAX));
          }
          yield bytes;
        }
        default -> 0;
      };
    }

    int padding(int position, int option, int bytes) {
      if (bytes == 0 || option == 'c') {
        return 0;
      }
      int unit = Math.min(bytes, align);
      return (unit - (position & (unit - 1))) & (unit - 1);
    }

    void control(int option) {
      switch (option) {
        case ' ' -> {}
        case '>' -> bigEndian = true;
        case '<' -> bigEndian = false;
        case '!' -> {
          int value = number(ALIGNMENT_DEFAULT);
          if (value <= 0 || (value & (value - 1)) != 0) {
            throw LuaError.positioned("alignment " + value + " is not a power of 2");
          }
          align = value;
        }
        default -> throw LuaError.argument(1, "invalid format option '" + (char) option + "'");
      }
    }
  }

  private static double numberAt(long lua, int index) {
    return LuaValues.checkNumber(lua, index);
  }

  private int pack(long lua) {
    Format format = new Format(LuaBytes.ofArgument(lua, 1));
    // Makes error messages report a missing argument as "nil" rather than "no value".
    LuaApi.pushNil(lua);
    out.clear();
    int argument = 2;
    while (format.hasNext()) {
      int option = format.option();
      int bytes = format.sizeOf(option);
      write(0, format.padding(out.length(), option, bytes), false);
      switch (option) {
        case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I' -> {
          integer(numberAt(lua, argument), bytes, format.bigEndian);
          argument++;
        }
        case 'x' -> out.add(0);
        case 'f' -> {
          int bits = Float.floatToRawIntBits((float) numberAt(lua, argument));
          write(bits, 4, format.bigEndian);
          argument++;
        }
        case 'd' -> {
          long bits = Double.doubleToRawLongBits(numberAt(lua, argument));
          write(bits, 8, format.bigEndian);
          argument++;
        }
        case 'c', 's' -> {
          LuaBytes text = LuaBytes.ofArgument(lua, argument);
          argument++;
          int length = bytes == 0 ? text.length() : bytes;
          if (text.length() < length) {
            throw LuaError.argument(argument, "string too short");
          }
          out.add(text.slice(0, length));
          if (option == 's') {
            out.add(0);
          }
        }
        default -> format.control(option);
      }
    }
    out.push(lua);
    return 1;
  }

  private void integer(double value, int bytes, boolean bigEndian) {
    long bits =
        value >= 0x1p63 ? (long) (value - 0x1p63) ^ Long.MIN_VALUE : LuaValues.toLong(value);
    write(bits, bytes, bigEndian);
  }

  private void write(long bits, int bytes, boolean bigEndian) {
    for (int i = 0; i < bytes; i++) {
      int place = bigEndian ? bytes - 1 - i : i;
      out.add(place < 8 ? (int) (bits >>> (8 * place)) : 0);
    }
  }

  private static long read(LuaBytes data, int at, int bytes, boolean bigEndian) {
    long bits = 0;
    for (int i = 0; i < bytes; i++) {
      bits = (bits << 8) | data.at(bigEndian ? at + i : at + bytes - 1 - i);
    }
    return bits;
  }

  private static void pushInteger(long lua, long bits, int bytes, boolean signed) {
    if (!signed) {
      double value = bits >= 0 ? (double) bits : ((bits >>> 1) | (bits & 1)) * 2.0;
      LuaApi.pushNumber(lua, value);
      return;
    }
    long mask = -1L << (8 * bytes - 1);
    LuaApi.pushNumber(lua, (double) ((bits & mask) != 0 ? bits | mask : bits));
  }

  private static void requireData(LuaBytes data, long at, long bytes) {
    if (at < 0 || bytes > data.length() || at > data.length() - bytes) {
      throw LuaError.argument(2, "data string too short");
    }
  }

  private int unpack(long lua) {
    Format format = new Format(LuaBytes.ofArgument(lua, 1));
    LuaBytes data = LuaBytes.ofArgument(lua, 2);
    int start = LuaApi.type(lua, 3) <= LuaApi.TYPE_NIL ? 1 : LuaValues.checkInt(lua, 3);
    if (start < 1) {
      throw LuaError.argument(3, "offset must be 1 or greater");
    }
    int at = start - 1;
    int results = 0;
    while (format.hasNext()) {
      int option = format.option();
      int bytes = format.sizeOf(option);
      at += format.padding(at, option, bytes);
      requireData(data, at, bytes);
      if (!LuaApi.checkStack(lua, 8)) {
        throw LuaError.positioned("stack overflow (too many results)");
      }
      switch (option) {
        case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I' -> {
          long bits = read(data, at, bytes, format.bigEndian);
          pushInteger(lua, bits, bytes, Character.isLowerCase(option));
          results++;
        }
        case 'x' -> {}
        case 'f' -> {
          int bits = (int) read(data, at, 4, format.bigEndian);
          LuaApi.pushNumber(lua, Float.intBitsToFloat(bits));
          results++;
        }
        case 'd' -> {
          long bits = read(data, at, 8, format.bigEndian);
          LuaApi.pushNumber(lua, Double.longBitsToDouble(bits));
          results++;
        }
        case 'c' -> {
          if (bytes == 0) {
            if (results == 0 || !LuaApi.isNumber(lua, -1)) {
              throw LuaError.positioned("format 'c0' needs a previous size");
            }
            long wanted = LuaValues.toLong(LuaApi.toNumber(lua, -1));
            LuaApi.setTop(lua, -2);
            results--;
            requireData(data, at, wanted < 0 ? Long.MAX_VALUE : wanted);
            bytes = (int) wanted;
          }
          data.slice(at, bytes).push(state, lua);
          results++;
        }
        case 's' -> {
          int end = at;
          while (data.at(end) != 0) {
            end++;
          }
          if (end >= data.length()) {
            throw LuaError.positioned("unfinished string in data");
          }
          data.slice(at, end - at).push(state, lua);
          bytes = end - at + 1;
          results++;
        }
        default -> format.control(option);
      }
      at += bytes;
    }
    LuaApi.pushNumber(lua, at + 1);
    return results + 1;
  }

  private static int size(long lua) {
    Format format = new Format(LuaBytes.ofArgument(lua, 1));
    int at = 0;
    while (format.hasNext()) {
      int option = format.option();
      int bytes = format.sizeOf(option);
      at += format.padding(at, option, bytes);
      if (option == 's') {
        throw LuaError.argument(1, "option 's' has no fixed size");
      }
      if (option == 'c' && bytes == 0) {
        throw LuaError.argument(1, "option 'c0' has no fixed size");
      }
      if (!Character.isLetterOrDigit(option)) {
        format.control(option);
      }
      at += bytes;
    }
    LuaApi.pushNumber(lua, at);
    return 1;
  }
}
