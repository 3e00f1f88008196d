package dev.millrace.engine.offline;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.snapshot.StoredTypes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * Rebuilds selected keys as of an earlier point in time, by replaying a {@link PastStream} without
 * a server. Only the selected keys and the keys that they depend on are loaded, all off-heap.
 *
 * <p>Owned by: one thread.
 */
public final class PastKeys implements AutoCloseable {
  /**
   * The number of databases to create. The number is high, because an AOF does not record its
   * server's {@code databases} setting.
   */
  private static final String DATABASES = "1000";

  private static final int CHUNK_BYTES = 64 << 10;

  /** A key; valid until its {@link PastKeys} is closed. */
  public final class PastKey {
    private final int database;
    private final long entry;

    private PastKey(int database, long entry) {
      this.database = database;
      this.entry = entry;
    }

    /** The key's database number. */
    public int database() {
      return database;
    }

    /** A copy of the key's name. */
    public byte[] name() {
      return Memory.bytes(Entry.keyAddress(entry), Entry.keyLength(entry));
    }

    /** The key's hash slot. */
    public int slot() {
      return SlotHashing.slot(Entry.keyAddress(entry), Entry.keyLength(entry));
    }

    /** Whether this is an internal bookkeeping key ({@link CopyMarks}) rather than user data. */
    public boolean isCopyMark() {
      return CopyMarks.isMarker(Entry.keyAddress(entry), Entry.keyLength(entry));
    }

    /**
     * Whether both keys' values serialize to the same bytes. {@code other} must belong to a
     * different {@link PastKeys}.
     */
    public boolean hasSameValue(PastKey other) throws IOException {
      return payload().equals(other.payload());
    }

    /** The key's expiry time in Unix milliseconds, or 0 if it has none. */
    public long expireAtMillis() {
      return Entry.hasExpiry(entry) ? Entry.expireAt(entry) : 0;
    }

    /** Whether the key has expired by the given Unix time. */
    public boolean isExpiredAt(long millis) {
      return Entry.hasExpiry(entry) && Entry.expireAt(entry) < millis;
    }

    /**
     * Writes the key's value as the payload argument of RESTORE, without copying the whole value to
     * the heap.
     */
    public void writePayload(RequestWriter out) throws IOException {
      ByteBuffer payload = payload();
      out.beginArgument(payload.remaining());
      while (payload.hasRemaining()) {
        int length = Math.min(chunk.length, payload.remaining());
        payload.get(chunk, 0, length);
        out.raw(chunk, 0, length);
      }
      out.endArgument();
    }

    /**
     * Serializes the value in DUMP format. The buffer is valid until another value of the same
     * dataset is serialized.
     */
    private ByteBuffer payload() throws IOException {
      Dataset dataset = past.dataset();
      if (!dataset.payload.encode(entry, types, true)) {
        throw new IOException("a value is too large to send: the limit is 2 GiB");
      }
      return Memory.view(dataset.payload.address(), dataset.payload.length());
    }
  }

  /** A callback that receives keys. */
  @FunctionalInterface
  public interface Reader {
    /** Called once per key. */
    void accept(PastKey key) throws IOException;
  }

  private final PastDataset past;
  private final StoredTypes types;
  private final KeySelection.Filter selected;
  private final byte[] chunk = new byte[CHUNK_BYTES];
  private Region scratch = new Region(CHUNK_BYTES);
  private Set<String> skippedCommands = Set.of();

  private PastKeys(KeySelection selection) throws IOException {
    past =
        new PastDataset(
            ToolConfig.with(List.of("--databases", DATABASES)),
            ServerParts.load(),
            EvictionPolicy.NOEVICTION);
    types = new StoredTypes(past.dataset().keyspace);
    selected = selection.new Filter();
  }

  /** Rebuilds the selected keys, including those that have expired since. */
  public static PastKeys load(PastStream stream, KeySelection selection) throws IOException {
    PastKeys keys = new PastKeys(selection);
    try {
      if (selection.isAll()) {
        keys.loadAll(stream);
      } else {
        keys.loadNeeded(stream);
      }
      return keys;
    } catch (IOException | RuntimeException e) {
      keys.close();
      throw e;
    }
  }

  private void loadAll(PastStream stream) throws IOException {
    past.load(
        stream.baseFile(),
        _ -> true,
        target -> {
          for (int part = 0; part < stream.parts(); part++) {
            stream.read(part, target);
          }
        });
  }

  private void loadNeeded(PastStream stream) throws IOException {
    NeededKeys needed = new NeededKeys(past.commands(), selected, stream);
    past.load(
        stream.baseFile(),
        key -> needed.isNeeded(key.keyAddress(), key.keyLength(), 0),
        target -> {
          for (int part = 0; part < stream.parts(); part++) {
            stream.read(part, (start, bytes) -> needed.filter(start, bytes, target));
          }
        });
    skippedCommands = needed.skippedCommands();
  }

  /** Whether the dataset has function libraries besides its keys. */
  public boolean hasFunctionLibraries() {
    return !past.libraries().isEmpty();
  }

  /**
   * The names of the unknown commands that the replay skipped. An unknown command is skipped if
   * none of its arguments names a key that is being rebuilt.
   */
  public Set<String> skippedCommands() {
    return skippedCommands;
  }

  /** Whether a key name matches the selection. */
  public boolean selects(byte[] name) {
    if (scratch.bytes() < name.length) {
      scratch = scratch.exchange(name.length);
    }
    Memory.put(scratch.address(), name, 0, name.length);
    return selected.matches(scratch.address(), name.length);
  }

  /** How much memory the loaded keys take. */
  public long usedBytes() {
    return past.usedBytes();
  }

  /** Visits the selected keys in database order. */
  public void forEach(Reader reader) throws IOException {
    Dataset dataset = past.dataset();
    for (int i = 0; i < dataset.keyspace.databases(); i++) {
      Database database = dataset.keyspace.database(i);
      Queue<Long> found = new ArrayDeque<>();
      long cursor = 0;
      do {
        cursor = database.iteration().scan(cursor, found::add);
        while (!found.isEmpty()) {
          long entry = found.remove();
          if (selected.matches(Entry.keyAddress(entry), Entry.keyLength(entry))) {
            reader.accept(new PastKey(i, entry));
          }
        }
      } while (cursor != 0);
    }
  }

  @Override
  public void close() {
    scratch.close();
    selected.close();
    past.close();
  }
}
