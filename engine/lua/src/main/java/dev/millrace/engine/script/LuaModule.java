package dev.millrace.engine.script;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A table of functions and constants that is exposed to scripts.
 *
 * <p>It belongs to one Lua state, and does not change once it is given to a {@link Sandbox}.
 */
public final class LuaModule {
  private final String name;
  private final List<String> aliases = new ArrayList<>();
  private final Map<String, LuaFunction> functions = new LinkedHashMap<>();
  private final Map<String, Long> addresses = new LinkedHashMap<>();
  private final Map<String, Object> constants = new LinkedHashMap<>();

  public LuaModule(String name) {
    this.name = name;
  }

  /** The name of the Lua global that holds this module. */
  public String name() {
    return name;
  }

  /** Offers the same table under a second name. */
  public LuaModule alsoNamed(String alias) {
    aliases.add(alias);
    return this;
  }

  List<String> aliases() {
    return aliases;
  }

  public LuaModule function(String field, LuaFunction function) {
    functions.put(field, function);
    return this;
  }

  public LuaModule number(String field, double value) {
    constants.put(field, value);
    return this;
  }

  public LuaModule text(String field, String value) {
    constants.put(field, value);
    return this;
  }

  /**
   * Adds a constant that holds a null pointer (a light userdata), such as {@code cjson.null}. It
   * differs from every other Lua value, including nil.
   */
  LuaModule nullPointer(String field) {
    constants.put(field, Void.class);
    return this;
  }

  /** Pushes a new table with all functions and constants. */
  void push(LuaState state, long lua) {
    LuaApi.createTable(lua, 0, functions.size() + constants.size());
    int table = LuaApi.top(lua);
    functions.forEach((field, function) -> {
      long address = addresses.computeIfAbsent(field, each -> state.address(function));
      LuaApi.pushClosure(lua, address, 0);
      LuaValues.setField(lua, table, field);
    });
    constants.forEach((field, value) -> {
      if (value instanceof Double number) {
        LuaApi.pushNumber(lua, number);
      } else if (value instanceof String text) {
        LuaValues.push(lua, text);
      } else {
        LuaApi.pushLightUserData(lua, 0);
      }
      LuaValues.setField(lua, table, field);
    });
  }
}
