package dev.millrace.engine.recovery;

import dev.millrace.aof.zstd.UndecodableException;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The auxiliary fields of an RDB file: when it was written, and at which replication offset. */
public final class RdbAux {
  private RdbAux() {}

  /** Reads the fields without loading any key; empty if the file does not exist. */
  public static Map<String, String> of(Path file, Config config) throws IOException {
    if (!Files.exists(file)) {
      return Map.of();
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        RdbReader reader = new RdbReader(channel, config.server.databases.intValue(), false)) {
      return reader.readHeader();
    } catch (RdbFormatException | UndecodableException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  /** As {@link #of}; null if there is no such file, or it cannot be read. */
  public static @Nullable Map<String, String> ifReadable(Path file, Config config) {
    try {
      return Files.isRegularFile(file) ? of(file, config) : null;
    } catch (IOException unreadable) {
      return null;
    }
  }

  /** Whether an RDB file ends after its auxiliary fields, and so has no keys or functions. */
  public static boolean hasNoData(Path file, Config config) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        RdbReader reader = new RdbReader(channel, config.server.databases.intValue(), false)) {
      return reader.endsAfterHeader();
    }
  }

  /** The database that was selected in the replication stream at the snapshot's offset. */
  public static int selectedDatabase(Map<String, String> aux) {
    String database = aux.getOrDefault("repl-stream-db", "0");
    return database.matches("\\d{1,9}") ? Integer.parseInt(database) : 0;
  }
}
