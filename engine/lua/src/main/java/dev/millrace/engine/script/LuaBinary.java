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
import java.util.Locale;

/**
 * The C library of PUC Lua 5.1 as the class path holds it (the jar of {@code lua51-platform} has
 * one for each platform), and how it comes into the process.
 *
 * <p>The system's loader wants a file that it may map as code. The best one has no name and lies in
 * memory: no mount option, full disk or other user gets in its way, and a crash leaves nothing
 * behind. Where there is none, it is a file in a folder, for as long as the loader takes.
 *
 * <p>Any thread.
 */
final class LuaBinary {
  private static final boolean LINUX = system().contains("linux");
  private static final long CLOSE_ON_EXEC = 1;

  private LuaBinary() {}

  /**
   * Loads it for the rest of the process's life.
   *
   * @param folders where a file may be put if there can be none in memory, best first
   * @throws IOException when it can be loaded from nowhere: what was tried, and why not
   */
  static SymbolLookup load(List<Path> folders) throws IOException {
    byte[] library = read();
    List<String> refusals = new ArrayList<>();
    if (LINUX) {
      try {
        return loadFromMemory(library);
      } catch (IOException e) {
        refusals.add("from memory: " + e.getMessage());
      }
    }
    return loadFromFolder(library, folders, refusals);
  }

  private static String system() {
    return System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
  }

  private static String resource() {
    boolean arm = System.getProperty("os.arch", "").equals("aarch64");
    String ending = LINUX ? ".so" : ".dylib";
    return (arm ? "liblua51arm64" : "liblua5164") + ending;
  }

  static byte[] read() throws IOException {
    String name = resource();
    try (InputStream packed = LuaBinary.class.getResourceAsStream("/" + name)) {
      if (packed == null) {
        throw new FileNotFoundException(name + " is not on the class path");
      }
      return packed.readAllBytes();
    }
  }

  private static SymbolLookup loadFromMemory(byte[] library) throws IOException {
    long descriptor;
    try (Arena arena = Arena.ofConfined()) {
      long name = Native.cString(arena, "lua");
      descriptor = Calls.MEMFD_CREATE.call(name, CLOSE_ON_EXEC);
    }
    if (descriptor < 0) {
      throw new IOException(SystemCall.describe(descriptor));
    }
    try {
      String file = "/proc/self/fd/" + descriptor;
      Files.write(Path.of(file), library);
      return open(file);
    } finally {
      Calls.CLOSE.call(descriptor);
    }
  }

  /** Bound when they are called, for not every system has them. */
  private static final class Calls {
    static final SystemCall MEMFD_CREATE = SystemCall.returningInt("memfd_create");
    static final SystemCall CLOSE = SystemCall.returningInt("close");
  }

  /** Tries one folder after the other; {@code refusals} has what was tried before. */
  static SymbolLookup loadFromFolder(byte[] library, List<Path> folders, List<String> refusals)
      throws IOException {
    List<String> all = new ArrayList<>(refusals);
    for (Path folder : folders) {
      try {
        // Made anew, and for nobody else to read or write.
        Path file = Files.createTempFile(folder, "millrace-lua-", null);
        try {
          Files.write(file, library);
          return open(file.toString());
        } finally {
          Files.deleteIfExists(file);
        }
      } catch (IOException e) {
        String why = e.getMessage();
        all.add("from " + folder + ": " + (why == null ? e : why));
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
