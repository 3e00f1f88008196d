package dev.millrace.engine.script;

import java.io.ByteArrayOutputStream;

/**
 * The Lua functions that catch errors, with Redis's semantics: {@code pcall} returns an error
 * table's message instead of the table.
 *
 * <p>Owned by: the thread that runs the Lua state.
 */
final class ProtectedCalls {
  private static final String READER_MUST_RETURN_A_STRING = "reader function must return a string";

  private final LuaState state;

  ProtectedCalls(LuaState state) {
    this.state = state;
  }

  int pcall(long lua) {
    int arguments = LuaApi.top(lua);
    LuaApi.checkStack(lua, 4);
    LuaApi.pushBoolean(lua, 1);
    LuaApi.insert(lua, 1);
    if (arguments == 0) {
      // Return the same error as Redis, where pcall() without arguments ends up calling a boolean.
      LuaApi.setTop(lua, 0);
      LuaApi.pushBoolean(lua, 0);
      LuaValues.push(lua, "attempt to call a boolean value");
      return 2;
    }
    if (!state.protectedCall(lua, arguments - 1, LuaApi.MULTIPLE_RESULTS)) {
      LuaApi.remove(lua, 1);
      int top = LuaApi.top(lua);
      if (LuaApi.type(lua, top) == LuaApi.TYPE_TABLE) {
        LuaValues.field(lua, top, "err");
        if (LuaValues.isText(lua, -1)) {
          LuaApi.replace(lua, top);
        } else {
          LuaApi.setTop(lua, top);
        }
      }
      LuaApi.pushBoolean(lua, 0);
      LuaApi.insert(lua, 1);
    }
    return LuaApi.top(lua);
  }

  LuaFunction xpcall(long nativeXpcall) {
    return lua -> {
      if (LuaApi.top(lua) < 2) {
        throw LuaError.raisedBy(nativeXpcall);
      }
      LuaApi.setTop(lua, 2);
      LuaApi.pushValue(lua, 1);
      if (state.protectedCall(lua, 0, LuaApi.MULTIPLE_RESULTS)) {
        LuaApi.pushBoolean(lua, 1);
        LuaApi.replace(lua, 2);
        return LuaApi.top(lua) - 1;
      }
      // Unlike Lua's own xpcall, run the error handler after the stack has unwound. A script would
      // need the debug library to notice the difference.
      LuaApi.pushBoolean(lua, 0);
      LuaApi.insert(lua, 1);
      LuaApi.pushValue(lua, 3);
      LuaApi.insert(lua, 4);
      LuaApi.remove(lua, 3);
      if (LuaApi.type(lua, 3) != LuaApi.TYPE_FUNCTION || !state.protectedCall(lua, 1, 1)) {
        LuaApi.setTop(lua, 2);
        LuaValues.push(lua, "error in error handling");
      }
      LuaApi.replace(lua, 2);
      LuaApi.setTop(lua, 2);
      return 2;
    };
  }

  LuaFunction load(long nativeLoad) {
    return lua -> {
      if (LuaApi.type(lua, 1) != LuaApi.TYPE_FUNCTION) {
        throw LuaError.raisedBy(nativeLoad);
      }
      String name = LuaValues.isText(lua, 2) ? LuaValues.text(lua, 2) : "=(load)";
      ByteArrayOutputStream source = new ByteArrayOutputStream();
      LuaApi.setTop(lua, 1);
      while (true) {
        LuaApi.pushValue(lua, 1);
        if (!state.protectedCall(lua, 0, 1)) {
          return failed(lua);
        }
        if (LuaApi.type(lua, -1) == LuaApi.TYPE_NIL) {
          break;
        }
        if (!LuaValues.isText(lua, -1)) {
          LuaValues.push(lua, LuaValues.position(lua, 1) + READER_MUST_RETURN_A_STRING);
          return failed(lua);
        }
        byte[] piece = LuaValues.bytes(lua, -1);
        if (piece.length == 0) {
          break;
        }
        LuaValues.requireHeap((long) source.size() + piece.length);
        boolean binary = source.size() == 0 && piece[0] == Native.BINARY_CHUNK;
        source.writeBytes(piece);
        if (binary) {
          // Bytecode is rejected anyway, so stop reading.
          break;
        }
        LuaApi.setTop(lua, 1);
      }
      return compile(lua, source.toByteArray(), name);
    };
  }

  LuaFunction loadString(long nativeLoadString) {
    return lua -> {
      if (!LuaValues.isText(lua, 1)) {
        throw LuaError.raisedBy(nativeLoadString);
      }
      return compile(
          lua, LuaValues.bytes(lua, 1), LuaValues.text(lua, LuaValues.isText(lua, 2) ? 2 : 1));
    };
  }

  private int compile(long lua, byte[] source, String name) {
    return state.load(lua, source, name) ? 1 : failed(lua);
  }

  /** Returns two results to Lua: nil, and the error message that is on top of the stack. */
  private static int failed(long lua) {
    LuaApi.pushNil(lua);
    LuaApi.insert(lua, -2);
    return 2;
  }
}
