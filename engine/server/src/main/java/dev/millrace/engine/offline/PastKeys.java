package dev.millrace.engine.offline;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.persistence.DiskLogSettings;
import dev.millrace.engine.recovery.LoadProgress;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.snapshot.StoredTypes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.LongConsumer;

/**
 * All keys as they were where a log ends, for somebody who has the log and no server.
 *
 * <p>Owned by: one thread.
 */
public final class PastKeys implements AutoCloseable {
  /** More than anybody has: the log does not say how many its server had. */
  private static final String DATABASES = "1000";

  /**
   * A key.
   *
   * @param database its number
   * @param name its bytes
   * @param expireAtMillis when it expires, or 0 for never
   * @param payload its value, as DUMP answers and RESTORE takes it
   */
  public record PastKey(int database, byte[] name, long expireAtMillis, byte[] payload) {}

  /** Is given keys. */
  @FunctionalInterface
  public interface Reader {
    /** One of them. */
    void take(PastKey key) throws IOException;
  }

  private final PastDataset past;

  private PastKeys(PastDataset past) {
    this.past = past;
  }

  /**
   * Opens a log as a start does, so that it must be nobody else's, and makes its dataset.
   *
   * @param name the log's, from which its manifest has its own
   * @param read told how many bytes were read so far
   */
  public static PastKeys load(Path directory, String name, LongConsumer read) throws IOException {
    Config config = ConfigOfTool.with(List.of("--databases", DATABASES, "--appendfilename", name));
    PastDataset past = new PastDataset(config, ServerParts.found(), EvictionPolicy.NOEVICTION);
    boolean loaded = false;
    try (SegmentedLog log = DiskLogSettings.open(config, directory)) {
      List<BaseInfo> bases = log.bases();
      past.load(
          log, bases.isEmpty() ? null : bases.getFirst(), log.recovery().end(), progress(read));
      loaded = true;
      return new PastKeys(past);
    } finally {
      if (!loaded) {
        past.close();
      }
    }
  }

  private static LoadProgress progress(LongConsumer read) {
    return new LoadProgress() {
      @Override
      public void read(long bytes) {
        read.accept(bytes);
      }

      @Override
      public void afterEach() {}
    };
  }

  /**
   * Gives the keys whose names match a pattern, as KEYS has them, but for those that have expired
   * since.
   */
  public void forEach(byte[] pattern, Reader reader) throws IOException {
    try (Region glob = new Region(Math.max(1, pattern.length))) {
      Memory.put(glob.address(), pattern, 0, pattern.length);
      boolean all = GlobPattern.isEverything(glob.address(), pattern.length);
      Dataset dataset = past.dataset();
      dataset.clock.refresh();
      for (int i = 0; i < dataset.keyspace.databases(); i++) {
        Database database = dataset.keyspace.database(i);
        Queue<Long> found = new ArrayDeque<>();
        long cursor = 0;
        do {
          cursor = database.iteration().scan(cursor, found::add);
          while (!found.isEmpty()) {
            long entry = found.remove();
            long key = Entry.keyAddress(entry);
            int length = Entry.keyLength(entry);
            if (all || GlobPattern.matches(glob.address(), pattern.length, key, length)) {
              reader.take(keyOf(dataset, i, entry));
            }
          }
        } while (cursor != 0);
      }
    }
  }

  private static PastKey keyOf(Dataset dataset, int database, long entry) throws IOException {
    byte[] name = Memory.bytes(Entry.keyAddress(entry), Entry.keyLength(entry));
    if (!dataset.payload.encode(entry, new StoredTypes(dataset.keyspace), true)) {
      throw new IOException("a value is too large to send: the limit is 2 GiB");
    }
    return new PastKey(
        database,
        name,
        Entry.hasExpiry(entry) ? Entry.expireAt(entry) : 0,
        Memory.bytes(dataset.payload.address(), dataset.payload.length()));
  }

  @Override
  public void close() {
    past.close();
  }
}
