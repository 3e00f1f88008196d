package dev.millrace.engine.script;

import java.util.List;

/**
 * The {@code cjson} library: converts between JSON and Lua values, with the settings, limits and
 * messages of lua-cjson 2.1. As in Redis, all scripts share the settings.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class JsonLibrary {
  private static final List<String> OFF_ON = List.of("off", "on");
  private static final List<String> OFF_ON_NULL = List.of("off", "on", "null");
  private static final int INVALID_REFUSED = 0;
  private static final int INVALID_NULL = 2;
  private static final int DEFAULT_PRECISION = 14;

  /** The field of a metatable that marks its tables as arrays, even if they are empty. */
  private static final String IS_ARRAY = "__is_cjson_array";

  private final Sandbox.Dialect dialect;
  private final LuaState state;
  private final ByteBuilder out;
  private final LuaModule module;

  private int sparseConvert;
  private int sparseRatio = 2;
  private int sparseSafe = 10;
  private int encodeDepth = 1000;
  private int decodeDepth = 1000;
  private int precision = DEFAULT_PRECISION;
  private int keepBuffer = 1;
  private int encodeInvalid;
  private int decodeInvalid = 1;
  private int markArrays;

  JsonLibrary(LuaState state, Sandbox.Dialect dialect) {
    this.dialect = dialect;
    this.state = state;
    this.out = state.builder();
    this.module =
        new LuaModule("cjson")
            .function("encode", this::encode)
            .function("decode", this::decode)
            .function("encode_sparse_array", this::sparseArray)
            .function("encode_max_depth", this::setEncodeDepth)
            .function("decode_max_depth", this::setDecodeDepth)
            .function("encode_number_precision", this::setPrecision)
            .function("encode_keep_buffer", this::setKeepBuffer)
            .function("encode_invalid_numbers", this::setEncodeInvalid)
            .function("decode_invalid_numbers", this::setDecodeInvalid)
            .function("new", this::newInstance)
            .nullPointer("null")
            .text("_NAME", "cjson")
            .text("_VERSION", "2.1.0");
    if (dialect == Sandbox.Dialect.LATER) {
      module.function("decode_array_with_array_mt", this::setMarkArrays);
    }
  }

  LuaModule module() {
    return module;
  }

  /** {@code cjson.new}: returns a new module table, which still uses the shared settings. */
  private int newInstance(long lua) {
    module.push(state, lua);
    return 1;
  }

  private static void requireOne(long lua) {
    if (LuaApi.top(lua) != 1) {
      throw LuaError.argument(1, "expected 1 argument");
    }
  }

  private int encode(long lua) {
    requireOne(lua);
    out.clear();
    value(lua, 0);
    out.push(lua);
    return 1;
  }

  private void value(long lua, int depth) {
    int type = LuaApi.type(lua, -1);
    switch (type) {
      case LuaApi.TYPE_STRING -> string(LuaBytes.of(lua, -1));
      case LuaApi.TYPE_NUMBER -> number(LuaApi.toNumber(lua, -1));
      case LuaApi.TYPE_BOOLEAN -> out.add(LuaApi.toBoolean(lua, -1) ? "true" : "false");
      case LuaApi.TYPE_TABLE -> table(lua, depth + 1);
      case LuaApi.TYPE_NIL -> out.add("null");
      default -> {
        if (type != LuaApi.TYPE_LIGHT_USER_DATA || LuaApi.toUserData(lua, -1) != 0) {
          throw cannotSerialize(type, "type not supported");
        }
        out.add("null");
      }
    }
  }

  private static LuaError cannotSerialize(int type, String why) {
    return LuaError.positioned("Cannot serialise " + LuaValues.typeName(type) + ": " + why);
  }

  private void table(long lua, int depth) {
    if (depth > encodeDepth || !LuaApi.checkStack(lua, 8)) {
      throw LuaError.positioned("Cannot serialise, excessive nesting (" + depth + ")");
    }
    if (dialect == Sandbox.Dialect.LATER && isMarkedAsArray(lua)) {
      array(lua, depth, (int) LuaApi.objectLength(lua, -1));
      return;
    }
    int length = arrayLength(lua);
    if (length > 0) {
      array(lua, depth, length);
    } else {
      object(lua, depth);
    }
  }

  private static boolean isMarkedAsArray(long lua) {
    int top = LuaApi.top(lua);
    boolean marked =
        LuaApi.getMetatable(lua, top)
            && LuaValues.field(lua, top + 1, IS_ARRAY) != LuaApi.TYPE_NIL
            && LuaApi.toBoolean(lua, -1);
    LuaApi.setTop(lua, top);
    return marked;
  }

  /**
   * Returns the array length of the table on top of the stack, which is its highest key. Returns -1
   * if the table is too sparse, or has a key that is not a positive integer.
   */
  private int arrayLength(long lua) {
    double max = 0;
    long items = 0;
    LuaApi.pushNil(lua);
    while (LuaApi.next(lua, -2)) {
      double key = LuaApi.type(lua, -2) == LuaApi.TYPE_NUMBER ? LuaApi.toNumber(lua, -2) : 0;
      if (key < 1 || key != Math.floor(key) || key > Integer.MAX_VALUE) {
        LuaApi.setTop(lua, -3);
        return -1;
      }
      max = Math.max(max, key);
      items++;
      LuaApi.setTop(lua, -2);
    }
    if (sparseRatio > 0 && max > (double) items * sparseRatio && max > sparseSafe) {
      if (sparseConvert == 0) {
        throw cannotSerialize(LuaApi.TYPE_TABLE, "excessively sparse array");
      }
      return -1;
    }
    return (int) max;
  }

  private void array(long lua, int depth, int length) {
    out.add('[');
    for (int i = 1; i <= length; i++) {
      if (i > 1) {
        out.add(',');
      }
      LuaApi.rawGetAt(lua, -1, i);
      value(lua, depth);
      LuaApi.setTop(lua, -2);
    }
    out.add(']');
  }

  private void object(long lua, int depth) {
    out.add('{');
    boolean first = true;
    LuaApi.pushNil(lua);
    while (LuaApi.next(lua, -2)) {
      if (!first) {
        out.add(',');
      }
      first = false;
      int type = LuaApi.type(lua, -2);
      if (type == LuaApi.TYPE_NUMBER) {
        out.add('"');
        number(LuaApi.toNumber(lua, -2));
        out.add('"');
      } else if (type == LuaApi.TYPE_STRING) {
        string(LuaBytes.of(lua, -2));
      } else {
        throw cannotSerialize(type, "table key must be a number or string");
      }
      out.add(':');
      value(lua, depth);
      LuaApi.setTop(lua, -2);
    }
    out.add('}');
  }

  private void number(double value) {
    if (Double.isNaN(value) || Double.isInfinite(value)) {
      if (encodeInvalid == INVALID_REFUSED) {
        throw cannotSerialize(LuaApi.TYPE_NUMBER, "must not be NaN or Inf");
      }
      if (encodeInvalid == INVALID_NULL) {
        out.add("null");
      } else {
        out.add(Double.isNaN(value) ? "nan" : value > 0 ? "inf" : "-inf");
      }
    } else {
      out.addNumber(value, precision);
    }
  }

  private void string(LuaBytes bytes) {
    out.add('"');
    for (int i = 0; i < bytes.length(); i++) {
      int c = bytes.at(i);
      switch (c) {
        case '"' -> out.add("\\\"");
        case '\\' -> out.add("\\\\");
        case '/' -> out.add("\\/");
        case '\b' -> out.add("\\b");
        case '\t' -> out.add("\\t");
        case '\n' -> out.add("\\n");
        case '\f' -> out.add("\\f");
        case '\r' -> out.add("\\r");
        default -> {
          if (c < ' ' || c == 127) {
            out.add("\\u00")
                .add(Character.forDigit(c >> 4, 16))
                .add(Character.forDigit(c & 15, 16));
          } else {
            out.add(c);
          }
        }
      }
    }
    out.add('"');
  }

  private int decode(long lua) {
    requireOne(lua);
    LuaBytes text = LuaBytes.ofArgument(lua, 1);
    if (text.length() >= 2 && (text.at(0) == 0 || text.at(1) == 0)) {
      throw LuaError.positioned("JSON parser does not support UTF-16 or UTF-32");
    }
    int arrayMetatable = 0;
    if (markArrays != 0) {
      // Create a new metatable per call, so that one script cannot affect another.
      LuaApi.createTable(lua, 0, 1);
      arrayMetatable = LuaApi.top(lua);
      LuaApi.pushBoolean(lua, 1);
      LuaValues.setField(lua, arrayMetatable, IS_ARRAY);
    }
    new JsonParser(state, text, decodeDepth, decodeInvalid != 0, arrayMetatable).parse(lua);
    return 1;
  }

  private static void padArguments(long lua, int arguments) {
    if (LuaApi.top(lua) > arguments) {
      throw LuaError.argument(arguments + 1, "found too many arguments");
    }
    LuaApi.setTop(lua, arguments);
  }

  private static int integer(long lua, int index, int current, int min, int max) {
    int value = current;
    if (LuaApi.type(lua, index) != LuaApi.TYPE_NIL) {
      value = LuaValues.checkInt(lua, index);
      if (value < min || value > max) {
        throw LuaError.argument(1, "expected integer between " + min + " and " + max);
      }
    }
    LuaApi.pushNumber(lua, value);
    return value;
  }

  private static int option(long lua, int index, int current, List<String> options) {
    int value = current;
    int type = LuaApi.type(lua, index);
    if (type == LuaApi.TYPE_BOOLEAN) {
      value = LuaApi.toBoolean(lua, index) ? 1 : 0;
    } else if (type != LuaApi.TYPE_NIL) {
      String word = LuaBytes.ofArgument(lua, index).text();
      value = options.indexOf(word);
      if (value < 0) {
        throw LuaError.argument(index, "invalid option '" + word + "'");
      }
    }
    if (value <= 1) {
      LuaApi.pushBoolean(lua, value);
    } else {
      LuaValues.push(lua, options.get(value));
    }
    return value;
  }

  private int sparseArray(long lua) {
    padArguments(lua, 3);
    sparseConvert = option(lua, 1, sparseConvert, OFF_ON);
    sparseRatio = integer(lua, 2, sparseRatio, 0, Integer.MAX_VALUE);
    sparseSafe = integer(lua, 3, sparseSafe, 0, Integer.MAX_VALUE);
    return 3;
  }

  private int setEncodeDepth(long lua) {
    padArguments(lua, 1);
    encodeDepth = integer(lua, 1, encodeDepth, 1, Integer.MAX_VALUE);
    return 1;
  }

  private int setDecodeDepth(long lua) {
    padArguments(lua, 1);
    decodeDepth = integer(lua, 1, decodeDepth, 1, Integer.MAX_VALUE);
    return 1;
  }

  private int setPrecision(long lua) {
    padArguments(lua, 1);
    precision = integer(lua, 1, precision, 1, DEFAULT_PRECISION);
    return 1;
  }

  private int setKeepBuffer(long lua) {
    padArguments(lua, 1);
    keepBuffer = option(lua, 1, keepBuffer, OFF_ON);
    return 1;
  }

  private int setEncodeInvalid(long lua) {
    padArguments(lua, 1);
    encodeInvalid = option(lua, 1, encodeInvalid, OFF_ON_NULL);
    return 1;
  }

  private int setMarkArrays(long lua) {
    padArguments(lua, 1);
    markArrays = option(lua, 1, markArrays, OFF_ON);
    return 1;
  }

  private int setDecodeInvalid(long lua) {
    padArguments(lua, 1);
    decodeInvalid = option(lua, 1, decodeInvalid, OFF_ON);
    return 1;
  }
}
