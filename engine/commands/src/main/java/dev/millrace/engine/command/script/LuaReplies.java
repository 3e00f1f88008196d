package dev.millrace.engine.command.script;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.script.LuaApi;
import dev.millrace.engine.script.LuaError;
import dev.millrace.engine.script.LuaText;
import dev.millrace.engine.script.LuaValues;
import java.nio.charset.StandardCharsets;

/**
 * Converts between RESP replies and Lua values.
 *
 * <pre>
 *   reply            to Lua                               from Lua          to reply
 *   integer          number                               number            integer, truncated
 *   bulk string      string                               string            bulk string
 *   status, error    {ok=…}, {err=…}                      same tables       status, error
 *   array            table                                table             array, up to the first nil
 *   RESP2 null       false                                false             null (RESP3: boolean)
 *   RESP3 null       nil                                  nil, other types  null
 *   boolean          boolean                              true              1 (RESP3: boolean)
 *   double           {double=…}                           same table        double
 *   map, set         {map={k=v}}, {set={k=true}}          same tables       map, set
 *   big number       {big_number=…}                       same table        big number
 *   verbatim string  {verbatim_string={format=, string=}} same table        verbatim string
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class LuaReplies {
  private static final LuaText OK = new LuaText("ok");
  private static final LuaText ERR = new LuaText("err");
  private static final LuaText COUNTED = new LuaText("ignore_error_stats_update");
  private static final LuaText DOUBLE = new LuaText("double");
  private static final LuaText MAP = new LuaText("map");
  private static final LuaText SET = new LuaText("set");
  private static final LuaText BIG_NUMBER = new LuaText("big_number");
  private static final LuaText VERBATIM = new LuaText("verbatim_string");
  private static final LuaText FORMAT = new LuaText("format");
  private static final LuaText STRING = new LuaText("string");
  private static final String TOO_DEEP = "ERR reached lua stack limit";
  private static final int SLOTS = 10;
  private static final int PRESIZED_MAX = 1 << 16;

  private long at;

  /** The RESP version of the reply at {@link #at}. */
  private int replyProtocol;

  /**
   * Pushes a complete reply onto the Lua stack and releases its buffers.
   *
   * @return false if the reply is an error, which is pushed as a table
   */
  boolean push(long lua, ReplyBuffer first, int protocol) {
    replyProtocol = protocol;
    try {
      if (first.next() == null) {
        return push(lua, first.address());
      }
      try (Region whole = new Region(first.chainBytes())) {
        long to = whole.address();
        for (ReplyBuffer b = first; b != null; b = b.next()) {
          Memory.copy(b.address(), to, b.length());
          to += b.length();
        }
        return push(lua, whole.address());
      }
    } finally {
      first.discardChain();
    }
  }

  private boolean push(long lua, long address) {
    at = address;
    boolean error = Memory.getByte(address) == '-';
    value(lua);
    return !error;
  }

  private long number() {
    boolean negative = Memory.getByte(at) == '-';
    if (negative) {
      at++;
    }
    long value = 0;
    for (byte c = Memory.getByte(at); c != '\r'; c = Memory.getByte(at)) {
      value = value * 10 + (c - '0');
      at++;
    }
    at += 2;
    return negative ? -value : value;
  }

  /** Advances {@code at} to the next line. Returns the number of bytes skipped, excluding CRLF. */
  private int line() {
    long end = at;
    while (Memory.getByte(end) != '\r') {
      end++;
    }
    int length = (int) (end - at);
    at = end + 2;
    return length;
  }

  private void pushLine(long lua) {
    long from = at;
    int length = line();
    LuaApi.pushLString(lua, from, length);
  }

  private String text() {
    long from = at;
    int length = line();
    return new String(Memory.bytes(from, length), StandardCharsets.ISO_8859_1);
  }

  private void value(long lua) {
    if (!LuaApi.checkStack(lua, SLOTS)) {
      throw LuaError.table(TOO_DEEP);
    }
    byte kind = Memory.getByte(at);
    at++;
    switch (kind) {
      case ':' -> LuaApi.pushNumber(lua, (double) number());
      case '$' -> bulk(lua);
      case '+' -> wrapped(lua, OK);
      case '-' -> {
        LuaApi.createTable(lua, 0, 2);
        int table = LuaApi.top(lua);
        pushLine(lua);
        ERR.set(lua, table);
        LuaApi.pushBoolean(lua, 1);
        COUNTED.set(lua, table);
      }
      case '*', '>' -> array(lua);
      case '%' -> map(lua);
      case '~' -> set(lua);
      case '_' -> {
        line();
        LuaApi.pushNil(lua);
      }
      case '#' -> {
        LuaApi.pushBoolean(lua, Memory.getByte(at) == 't' ? 1 : 0);
        line();
      }
      case ',' -> {
        LuaApi.createTable(lua, 0, 1);
        LuaApi.pushNumber(lua, parseDouble(text()));
        DOUBLE.set(lua, LuaApi.top(lua) - 1);
      }
      case '(' -> wrapped(lua, BIG_NUMBER);
      case '=' -> verbatim(lua);
      case '|' -> {
        // Skip attributes.
        long pairs = number();
        for (long i = 0; i < 2 * pairs; i++) {
          value(lua);
          LuaApi.setTop(lua, -2);
        }
        value(lua);
      }
      default -> throw new IllegalStateException("a reply begins with " + (char) kind);
    }
  }

  private static double parseDouble(String text) {
    return switch (text) {
      case "inf" -> Double.POSITIVE_INFINITY;
      case "-inf" -> Double.NEGATIVE_INFINITY;
      case "nan" -> Double.NaN;
      default -> Double.parseDouble(text);
    };
  }

  private void bulk(long lua) {
    long length = number();
    if (length < 0) {
      LuaApi.pushBoolean(lua, 0);
      return;
    }
    LuaApi.pushLString(lua, at, length);
    at += length + 2;
  }

  private void wrapped(long lua, LuaText field) {
    LuaApi.createTable(lua, 0, 1);
    pushLine(lua);
    field.set(lua, LuaApi.top(lua) - 1);
  }

  private void array(long lua) {
    long count = number();
    if (count < 0) {
      LuaApi.pushBoolean(lua, 0);
      return;
    }
    // A table's capacity affects Lua's length operator, so it must be what appending would give:
    // the next power of two. That holds only without nils, which RESP3 can have.
    int capacity = replyProtocol == 2 && count > 0 ? (int) Long.highestOneBit(2 * count - 1) : 0;
    LuaApi.createTable(lua, Math.min(capacity, PRESIZED_MAX), 0);
    for (int i = 1; i <= count; i++) {
      value(lua);
      LuaApi.rawSetAt(lua, -2, i);
    }
  }

  private void map(long lua) {
    long count = number();
    LuaApi.createTable(lua, 0, 1);
    LuaApi.createTable(lua, 0, (int) count);
    for (long i = 0; i < count; i++) {
      value(lua);
      value(lua);
      setIfKey(lua);
    }
    MAP.set(lua, LuaApi.top(lua) - 1);
  }

  private void set(long lua) {
    long count = number();
    LuaApi.createTable(lua, 0, 1);
    LuaApi.createTable(lua, 0, (int) count);
    for (long i = 0; i < count; i++) {
      value(lua);
      LuaApi.pushBoolean(lua, 1);
      setIfKey(lua);
    }
    SET.set(lua, LuaApi.top(lua) - 1);
  }

  private static void setIfKey(long lua) {
    if (LuaApi.type(lua, -2) == LuaApi.TYPE_NIL) {
      LuaApi.setTop(lua, -3);
    } else {
      LuaApi.rawSet(lua, -3);
    }
  }

  private void verbatim(long lua) {
    long length = number();
    LuaApi.createTable(lua, 0, 1);
    LuaApi.createTable(lua, 0, 2);
    LuaApi.pushLString(lua, at, 3);
    FORMAT.set(lua, LuaApi.top(lua) - 1);
    LuaApi.pushLString(lua, at + 4, length - 4);
    STRING.set(lua, LuaApi.top(lua) - 1);
    VERBATIM.set(lua, LuaApi.top(lua) - 1);
    at += length + 2;
  }

  /**
   * Pops the top Lua value and writes it as a reply.
   *
   * @param protocol the RESP version that the script selected with {@code redis.setresp}
   * @param runner counts error replies for INFO errorstats; no error is counted twice
   */
  static void write(long lua, ReplyWriter out, int protocol, ScriptRunner runner) {
    if (!LuaApi.checkStack(lua, SLOTS)) {
      out.error(TOO_DEEP);
      LuaApi.setTop(lua, -2);
      return;
    }
    int top = LuaApi.top(lua);
    switch (LuaApi.type(lua, top)) {
      case LuaApi.TYPE_STRING -> bulk(lua, top, out);
      case LuaApi.TYPE_NUMBER -> out.integer(LuaValues.toLong(LuaApi.toNumber(lua, top)));
      case LuaApi.TYPE_BOOLEAN -> bool(out, LuaApi.toBoolean(lua, top), protocol);
      case LuaApi.TYPE_TABLE -> table(lua, top, out, protocol, runner);
      default -> out.nullBulk();
    }
    LuaApi.setTop(lua, top - 1);
  }

  /**
   * Writes a Lua string as a bulk reply. It is copied directly from Lua's memory, because it may
   * not fit on the Java heap.
   */
  private static void bulk(long lua, int index, ReplyWriter out) {
    long address = LuaApi.toText(lua, index);
    long bytes = LuaApi.objectLength(lua, index);
    if (bytes == 0) {
      out.bulk("");
      return;
    }
    Memory.adopt(address, bytes);
    try {
      out.bulk(address, bytes);
    } finally {
      Memory.disown(address);
    }
  }

  private static void bool(ReplyWriter out, boolean value, int protocol) {
    if (protocol == 3) {
      out.bool(value);
    } else if (value) {
      out.integer(1);
    } else {
      out.nullBulk();
    }
  }

  private static void table(
      long lua, int table, ReplyWriter out, int protocol, ScriptRunner runner) {
    if (!LuaApi.hasHashPart(lua, table)) {
      elements(lua, table, out, protocol, runner);
      return;
    }
    if (isText(ERR.get(lua, table))) {
      String text = LuaValues.textUntilNul(lua, -1);
      COUNTED.get(lua, table);
      if (!LuaApi.toBoolean(lua, -1)) {
        // The reply has spaces for line breaks, so its code ends at the first of either.
        runner.errorReplied(text.replace('\r', ' ').replace('\n', ' '));
      }
      out.error(text);
      return;
    }
    LuaApi.setTop(lua, table);
    if (isText(OK.get(lua, table))) {
      out.simple(LuaValues.textUntilNul(lua, -1));
      return;
    }
    LuaApi.setTop(lua, table);
    if (DOUBLE.get(lua, table) == LuaApi.TYPE_NUMBER) {
      out.doubleValue(LuaApi.toNumber(lua, -1));
      return;
    }
    LuaApi.setTop(lua, table);
    if (MAP.get(lua, table) == LuaApi.TYPE_TABLE) {
      entries(lua, out, protocol, true, runner);
      return;
    }
    LuaApi.setTop(lua, table);
    if (SET.get(lua, table) == LuaApi.TYPE_TABLE) {
      entries(lua, out, protocol, false, runner);
      return;
    }
    LuaApi.setTop(lua, table);
    if (isText(BIG_NUMBER.get(lua, table))) {
      out.bigNumber(LuaValues.text(lua, -1).replace('\r', ' ').replace('\n', ' '));
      return;
    }
    LuaApi.setTop(lua, table);
    if (VERBATIM.get(lua, table) == LuaApi.TYPE_TABLE && verbatim(lua, out)) {
      return;
    }
    LuaApi.setTop(lua, table);
    elements(lua, table, out, protocol, runner);
  }

  private static void elements(
      long lua, int table, ReplyWriter out, int protocol, ScriptRunner runner) {
    out.begin();
    int count = 0;
    while (true) {
      LuaApi.rawGetAt(lua, table, count + 1);
      if (LuaApi.type(lua, -1) == LuaApi.TYPE_NIL) {
        break;
      }
      write(lua, out, protocol, runner);
      count++;
    }
    out.endArray(count);
  }

  private static boolean isText(int type) {
    return type == LuaApi.TYPE_STRING;
  }

  private static void entries(
      long lua, ReplyWriter out, int protocol, boolean withValues, ScriptRunner runner) {
    int table = LuaApi.top(lua);
    int count = 0;
    out.begin();
    LuaApi.pushNil(lua);
    while (LuaApi.next(lua, table)) {
      // Write a copy of the key; lua_next needs the original to continue.
      LuaApi.pushValue(lua, -2);
      write(lua, out, protocol, runner);
      if (withValues) {
        write(lua, out, protocol, runner);
      } else {
        LuaApi.setTop(lua, -2);
      }
      count++;
    }
    if (withValues) {
      out.endMap(count);
    } else {
      out.endSet(count);
    }
  }

  private static boolean verbatim(long lua, ReplyWriter out) {
    int table = LuaApi.top(lua);
    if (!isText(STRING.get(lua, table)) || !isText(FORMAT.get(lua, table))) {
      return false;
    }
    String format = LuaValues.text(lua, -1);
    String three = (format + "   ").substring(0, 3);
    out.verbatim(three, LuaValues.bytes(lua, table + 1));
    return true;
  }
}
