package dev.millrace.engine.script;

import dev.millrace.backlog.SystemCall;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.SymbolLookup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Loads the native PUC Lua 5.1 library from the class path ({@code lua51-platform} has one per
 * platform).
 *
 * <p>The dynamic loader needs a file that it can map as executable. An anonymous in-memory file is
 * preferred: it is unaffected by mount options, full disks and other users, and a crash leaves
 * nothing behind. The fallback is a temporary file, which is deleted after loading.
 *
 * <p>Any thread.
 */
final class LuaBinary {
  private static final long CLOSE_ON_EXEC = 1;
  private static final SystemCall MEMFD_CREATE = SystemCall.returningInt("memfd_create");
  private static final SystemCall CLOSE = SystemCall.returningInt("close");

  private LuaBinary() {}

  /**
   * Loads the library for the lifetime of the process.
   *
   * @param directories fallback directories for a temporary file, in order of preference
   * @throws IOException if all attempts fail, with the reason for each
   */
  static SymbolLookup load(List<Path> directories) throws IOException {
    byte[] library = read();
    List<String> failures = new ArrayList<>();
    try {
      return loadFromMemory(library);
    } catch (IOException e) {
      failures.add("from memory: " + e.getMessage());
    }
    return loadFromDirectory(library, directories, failures);
  }

  private static String resource() {
    boolean arm = System.getProperty("os.arch", "").equals("aarch64");
    return arm ? "liblua51arm64.so" : "liblua5164.so";
  }

  static byte[] read() throws IOException {
    return read(resource());
  }

  static byte[] read(String name) throws IOException {
    try (InputStream packed = LuaBinary.class.getResourceAsStream("/" + name)) {
      if (packed == null) {
        throw new FileNotFoundException(name + " is not on the class path");
      }
      byte[] library = packed.readAllBytes();
      StringHashPatch.apply(library);
      return library;
    }
  }

  private static SymbolLookup loadFromMemory(byte[] library) throws IOException {
    long descriptor;
    try (Arena arena = Arena.ofConfined()) {
      long name = Native.cString(arena, "lua");
      descriptor = MEMFD_CREATE.call(name, CLOSE_ON_EXEC);
    }
    if (descriptor < 0) {
      throw new IOException(SystemCall.describe(descriptor));
    }
    try {
      String file = "/proc/self/fd/" + descriptor;
      Files.write(Path.of(file), library);
      return open(file);
    } finally {
      CLOSE.call(descriptor);
    }
  }

  /**
   * Loads the library from a temporary file, trying each directory in turn.
   *
   * @param failures the failures of earlier attempts, for the error message
   */
  static SymbolLookup loadFromDirectory(
      byte[] library, List<Path> directories, List<String> failures) throws IOException {
    List<String> all = new ArrayList<>(failures);
    for (Path directory : directories) {
      try {
        // Always a new file, accessible only to its owner.
        Path file = Files.createTempFile(directory, "millrace-lua-", null);
        try {
          Files.write(file, library);
          return open(file.toString());
        } finally {
          Files.deleteIfExists(file);
        }
      } catch (IOException e) {
        String why = e.getMessage();
        all.add("from " + directory + ": " + (why == null ? e : why));
      }
    }
    throw new IOException("cannot load the Lua library " + String.join("; or ", all));
  }

  private static SymbolLookup open(String file) throws IOException {
    try {
      return SymbolLookup.libraryLookup(file, Arena.global());
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "the system does not allow loading code from there (mounted noexec?)", e);
    }
  }
}
