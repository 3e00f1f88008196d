package dev.millrace.engine.command.script;

import dev.millrace.engine.memory.Memory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The functions of all libraries, by their names, which are ASCII and case-insensitive.
 *
 * <p>Owned by: executor thread.
 */
final class FunctionIndex {
  private final Map<ByteBuffer, Library.Function> functions = new HashMap<>();

  /** The key of a lookup by a request. It has room for the longest name. */
  private ByteBuffer wanted = ByteBuffer.allocate(0);

  private static ByteBuffer key(String name) {
    return ByteBuffer.wrap(name.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.US_ASCII));
  }

  void add(Library.Function function) {
    functions.put(key(function.name()), function);
    if (function.name().length() > wanted.capacity()) {
      wanted = ByteBuffer.allocate(function.name().length());
    }
  }

  void remove(String name) {
    functions.remove(key(name));
  }

  Library.@Nullable Function find(String name) {
    return functions.get(key(name));
  }

  /** Finds the function that an argument names, without allocating. */
  Library.@Nullable Function find(long address, int length) {
    if (length > wanted.capacity()) {
      return null;
    }
    wanted.limit(length);
    for (int i = 0; i < length; i++) {
      byte letter = Memory.getByte(address + i);
      wanted.put(i, letter >= 'A' && letter <= 'Z' ? (byte) (letter - 'A' + 'a') : letter);
    }
    return functions.get(wanted);
  }

  int size() {
    return functions.size();
  }

  void clear() {
    functions.clear();
    wanted = ByteBuffer.allocate(0);
  }
}
