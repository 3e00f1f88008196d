package dev.millrace.aof.zstd;

import com.github.luben.zstd.util.Native;
import com.github.luben.zstd.util.ZstdVersion;
import dev.millrace.aof.files.MemoryFileStore;
import dev.millrace.aof.files.SegmentFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Loads the native library of zstd-jni on first use, from an in-memory file. By default, zstd-jni
 * unpacks the library into the temporary directory, which may be full, read-only or mounted {@code
 * noexec}.
 *
 * <p>Threads: any but the executor.
 */
public final class ZstdLibrary {
  private static final String NAME = "libzstd-jni-" + ZstdVersion.VERSION + ".so";

  private ZstdLibrary() {}

  /**
   * Loads the library. Call before using any zstd-jni class, because a class stays unusable once
   * its initializer has failed.
   *
   * @throws IOException naming what was tried and why it failed
   */
  public static synchronized void load() throws IOException {
    if (Native.isLoaded()) {
      return;
    }
    try {
      loadFromMemory();
    } catch (IOException | LinkageError fromMemory) {
      try {
        Native.load();
      } catch (LinkageError fromDirectory) {
        throw new IOException(
            "cannot load the zstd library from memory ("
                + fromMemory.getMessage()
                + ") or from the temporary directory ("
                + String.valueOf(fromDirectory.getMessage()).lines().findFirst().orElse("")
                + "); set -DZstdTempFolder to a directory that is writable and not mounted noexec",
            fromDirectory);
      }
    }
  }

  private static void loadFromMemory() throws IOException {
    String resource = "/linux/" + System.getProperty("os.arch") + "/" + NAME;
    MemoryFileStore memory = new MemoryFileStore();
    try (InputStream library = Native.class.getResourceAsStream(resource);
        SegmentFile file = memory.create(NAME)) {
      if (library == null) {
        throw new FileNotFoundException(resource + " is not on the class path");
      }
      file.write(ByteBuffer.wrap(library.readAllBytes()), 0);
      System.load(memory.path(NAME).toString());
    } catch (IOException | LinkageError e) {
      memory.close();
      throw e;
    }
    // Leave the in-memory file open, so that its descriptor number N is never reused. Loaded
    // libraries are identified by their path, so another library at /proc/self/fd/N would be
    // mistaken for this one.
    Native.assumeLoaded();
  }
}
