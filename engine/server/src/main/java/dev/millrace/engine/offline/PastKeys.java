package dev.millrace.engine.offline;

import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.recovery.PastDataset;
import dev.millrace.engine.recovery.ReplayTimes;
import dev.millrace.engine.snapshot.StoredTypes;
import dev.millrace.engine.value.ModuleType;
import dev.millrace.engine.value.ModuleTypes;
import dev.millrace.engine.value.stream.StreamType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds selected keys as of an earlier point in time, by replaying a {@link PastStream} without
 * a server. Only the selected keys and the keys that they depend on are loaded, all off-heap.
 *
 * <p>Owned by: one thread.
 */
public final class PastKeys implements AutoCloseable {
  private static final int CHUNK_BYTES = 64 << 10;

  /** Compressing takes longer than sending, but keeps a large value within the target's limits. */
  private static final int UNCOMPRESSED_BYTES_MAX = 64 << 10;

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

    /** The keys that this key was linked to, as by a compaction rule. */
    public List<byte[]> linkedKeys() {
      if (!Entry.isModuleValue(entry) || !(types.of(entry) instanceof ModuleType type)) {
        return List.of();
      }
      Set<ByteBuffer> named = batchLinks.get(ByteBuffer.wrap(name()));
      return named == null
          ? type.linkedKeys(keyspace().database(database), entry)
          : named.stream().map(ByteBuffer::array).toList();
    }

    /** Whether commands on this key also write others, as on the source of a compaction rule. */
    public boolean writesOtherKeys() {
      return Entry.isModuleValue(entry)
          && types.of(entry) instanceof ModuleType type
          && type.writesOtherKeys(entry);
    }

    /** Those of the {@link #linkedKeys} that the selection leaves out. */
    public List<byte[]> unselectedLinkedKeys() {
      return linkedKeys().stream().filter(name -> !selects(name)).toList();
    }

    /** Whether the value is a Redis hash. */
    public boolean isHash() {
      return Entry.type(entry) == Entry.HASH;
    }

    /** Whether its name matches. */
    public boolean isIn(KeySelection.Filter filter) {
      return filter.matches(Entry.keyAddress(entry), Entry.keyLength(entry));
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
      return payload(true).equals(other.payload(true));
    }

    /** The key's expiry time in Unix milliseconds, or 0 if it has none. */
    public long expireAtMillis() {
      return Entry.hasExpiry(entry) ? Entry.expireAt(entry) : 0;
    }

    /** Whether the key has expired by the given Unix time. */
    public boolean isExpiredAt(long millis) {
      return Entry.hasExpiry(entry) && Entry.expireAt(entry) < millis;
    }

    /** Whether the key, or each field of its hash, has expired by the given Unix time. */
    public boolean isGoneAt(long millis) {
      return isExpiredAt(millis)
          || past.dataset().types.hashes().allFieldsExpireBefore(entry, millis);
    }

    /** The last Unix time at which the key is not {@link #isGoneAt gone}. */
    public long lastMillis() {
      long alive = Entry.hasExpiry(entry) ? Entry.expireAt(entry) : Long.MAX_VALUE;
      if (!Entry.hasExpiringFields(entry) || !isGoneAt(alive)) {
        return alive;
      }
      long gone = alive;
      for (alive = 0; gone - alive > 1; ) {
        long middle = alive + (gone - alive) / 2;
        if (isGoneAt(middle)) {
          gone = middle;
        } else {
          alive = middle;
        }
      }
      return alive;
    }

    /** A copy of the key's value, as the payload argument of RESTORE. */
    public byte[] copyOfPayload() throws IOException {
      ByteBuffer payload = payload(true);
      byte[] copy = new byte[payload.remaining()];
      payload.get(copy);
      return copy;
    }

    /** Deletes the key, which is then no longer valid. */
    public void delete() {
      keyspace().database(database).delete(entry, keyspace().hashOf(entry));
    }

    /**
     * Writes the key's value as the payload argument of RESTORE, without copying the whole value to
     * the heap.
     */
    public void writePayload(RequestWriter out) throws IOException {
      ByteBuffer payload =
          payload(keyspace().inspection().memoryUsage(entry) > UNCOMPRESSED_BYTES_MAX);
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
    private ByteBuffer payload(boolean compress) throws IOException {
      Dataset dataset = past.dataset();
      if (Entry.type(entry) == Entry.STREAM) {
        dataset.types.streams().recount(StreamType.of(entry));
      }
      if (!dataset.payload.encode(entry, types, compress)) {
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

  /** Looks at the keys in the course of a replay. */
  @FunctionalInterface
  public interface Observer {
    /**
     * Called when the keys are as they were before the command at {@code offset}, and last with
     * {@code Long.MAX_VALUE}. Commands that change no selected key may get no call. The keys are
     * valid only during the call.
     */
    void reached(long offset, PastKeys keys) throws IOException;
  }

  private final PastDataset past;
  private final StoredTypes types;
  private final KeySelection.Filter selected;
  private final byte[] chunk = new byte[CHUNK_BYTES];
  private Region scratch = new Region(CHUNK_BYTES);
  private Set<String> skippedCommands = Set.of();

  private final Set<ByteBuffer> writers = new LinkedHashSet<>();

  /** The links that the keys of a batch name, because their partners may be in another batch. */
  private final Map<ByteBuffer, Set<ByteBuffer>> batchLinks = new HashMap<>();

  private long undatedCommands;

  private PastKeys(KeySelection selection) throws IOException {
    past =
        new PastDataset(
            ToolConfig.with(List.of("--databases", Integer.toString(RdbFile.DATABASES))),
            Plugins.load(),
            EvictionPolicy.NOEVICTION);
    types = new StoredTypes(past.dataset().keyspace);
    selected = selection.new Filter();
  }

  /** Creates an empty dataset, which {@link KeyBatches} fills and clears. */
  static PastKeys forBatches(KeySelection selection) throws IOException {
    PastKeys keys = new PastKeys(selection);
    keys.keyspace().expiryMode(ExpiryMode.IGNORE);
    for (ModuleType type : keys.past.dataset().types.modules()) {
      type.onLink((writer, written) -> {
        keys.link(writer, written);
        keys.link(written, writer);
      });
    }
    return keys;
  }

  private void link(byte[] from, byte[] to) {
    batchLinks
        .computeIfAbsent(ByteBuffer.wrap(from), _ -> new LinkedHashSet<>())
        .add(ByteBuffer.wrap(to));
  }

  Keyspace keyspace() {
    return past.dataset().keyspace;
  }

  void clear() {
    batchLinks.clear();
    keyspace().flush(true);
    while (!keyspace().lazyFree().isIdle()) {
      keyspace().lazyFree().slice(Long.MAX_VALUE);
    }
  }

  /** Rebuilds the selected keys, including those that have expired since. */
  public static PastKeys load(PastStream stream, KeySelection selection) throws IOException {
    return load(stream, selection, null);
  }

  /**
   * Replays the selected keys for an observer. The replay may have to be repeated, each time with a
   * new observer, of which only the last has seen the right values.
   */
  public static void observe(
      PastStream stream, KeySelection selection, Supplier<Observer> observers) throws IOException {
    try {
      load(stream, selection, observers).close();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static PastKeys load(
      PastStream stream, KeySelection selection, @Nullable Supplier<Observer> observers)
      throws IOException {
    // Only a replay shows which keys are linked to the selected ones. It is then repeated with
    // them.
    Set<ByteBuffer> linked = new HashSet<>();
    // Likewise, the times of writes are read only once a command has asked for one.
    ReplayTimes times = ReplayTimes.NONE;
    for (KeySelection loaded = selection; ; ) {
      PastKeys keys = new PastKeys(selection);
      int known = linked.size();
      try (KeySelection.Filter wanted = loaded.new Filter()) {
        if (!selection.isAll()) {
          keys.collectLinks(wanted, linked);
        }
        // A filtered replay has shown that the selected keys depend on no unsupported data.
        keys.keyspace().skipped().allow(loaded.isAll() && !selection.isAll());
        if (loaded.isAll() && observers == null) {
          keys.loadAll(stream);
          return keys;
        }
        keys.loadNeeded(stream, times, wanted, observers == null ? (_, _) -> {} : observers.get());
      } catch (IOException | RuntimeException e) {
        keys.close();
        throw e;
      }
      boolean needsAll = !loaded.isAll() && keys.needsWholeStream(selection);
      boolean needsTimes = keys.undatedCommands > 0 && !times.equals(stream);
      if (linked.size() == known && !needsAll && !needsTimes) {
        return keys;
      }
      times = needsTimes ? stream : times;
      loaded =
          needsAll
              ? KeySelection.all()
              : selection.and(linked.stream().map(ByteBuffer::array).toList());
      keys.close();
    }
  }

  private void collectLinks(KeySelection.Filter wanted, Set<ByteBuffer> linked) {
    for (ModuleType type : past.dataset().types.modules()) {
      type.onLink((writer, written) -> {
        if (selects(written)) {
          writers.add(ByteBuffer.wrap(writer));
        }
        Stream.of(writer, written)
            .filter(name -> !matches(wanted, name))
            .forEach(name -> linked.add(ByteBuffer.wrap(name)));
      });
    }
  }

  /** A filtered stream lacks the keys that no command names. */
  private boolean needsWholeStream(KeySelection selection) throws IOException {
    SourceFacts facts = past.dataset().keyspace.sourceFacts();
    if (ModuleTypes.SOURCE_FACTS.stream().noneMatch(fact -> fact.createsUnnamedKeys(facts))) {
      return false;
    }
    if (!selection.isByNameOnly()) {
      return true;
    }
    Set<ByteBuffer> doubtful =
        new HashSet<>(selection.names().stream().map(ByteBuffer::wrap).toList());
    forEach(key -> {
      if (!Entry.isModuleValue(key.entry)) {
        doubtful.remove(ByteBuffer.wrap(key.name()));
      }
    });
    return !doubtful.isEmpty();
  }

  /** The keys whose commands also wrote a selected key, as the source of a compaction rule does. */
  public List<byte[]> writers() {
    return writers.stream().map(ByteBuffer::array).toList();
  }

  private void loadAll(PastStream stream) throws IOException {
    undatedCommands =
        past.load(
            stream.baseFile(),
            _ -> true,
            stream,
            target -> {
              for (int part = 0; part < stream.parts(); part++) {
                stream.read(part, target);
              }
            });
  }

  private void loadNeeded(
      PastStream stream, ReplayTimes times, KeySelection.Filter wanted, Observer observer)
      throws IOException {
    // The filter runs ahead of the replay. It drops MULTI, so each command runs before the next.
    Queue<Long> kept = new ArrayDeque<>();
    NeededKeys needed = new NeededKeys(past.commands(), wanted, stream);
    undatedCommands =
        past.load(
            stream.baseFile(),
            key -> needed.isNeeded(key.keyAddress(), key.keyLength(), 0),
            times,
            new PastDataset.Commands() {
              @Override
              public void replayInto(ReplayTarget target) throws IOException {
                ReplayTarget slices =
                    new DatedSlices(
                        times, (start, bytes) -> needed.filter(start, bytes, kept::add, target));
                for (int part = 0; part < stream.parts(); part++) {
                  stream.read(part, slices);
                }
              }

              @Override
              public void beforeCommand() {
                try {
                  observer.reached(kept.remove(), PastKeys.this);
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              }
            });
    observer.reached(Long.MAX_VALUE, this);
    skippedCommands = needed.skippedCommands();
  }

  /** How many of the replayed commands depended on the clock, and had no recorded time. */
  public long undatedCommands() {
    return undatedCommands;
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
    return matches(selected, name);
  }

  private boolean matches(KeySelection.Filter filter, byte[] name) {
    return filter.matches(addressOf(name), name.length);
  }

  private long addressOf(byte[] name) {
    if (scratch.bytes() < name.length) {
      scratch = scratch.exchange(name.length);
    }
    Memory.put(scratch.address(), name, 0, name.length);
    return scratch.address();
  }

  /** Looks up a selected key, also an expired one. */
  public @Nullable PastKey find(int database, byte[] name) {
    return find(database, addressOf(name), name.length);
  }

  /** The same for a name outside the heap. */
  public @Nullable PastKey find(int database, long address, int length) {
    if (database >= keyspace().databases() || !selected.matches(address, length)) {
      return null;
    }
    long hash = keyspace().hash(address, length);
    long entry = keyspace().database(database).findIncludingExpired(address, length, hash);
    return entry == 0 ? null : new PastKey(database, entry);
  }

  /** The numbers of the databases that have keys. */
  public List<Integer> databases() {
    return IntStream.range(0, keyspace().databases())
        .filter(number -> keyspace().database(number).size() > 0)
        .boxed()
        .toList();
  }

  /** Deletes the keys of a database. */
  public void flush(int database) {
    keyspace().database(database).flush(false);
  }

  /** How much memory the loaded keys take. */
  public long usedBytes() {
    return past.usedBytes();
  }

  /** Visits the selected keys in database order. */
  public void forEach(Reader reader) throws IOException {
    for (int database : databases()) {
      forEach(database, reader);
    }
  }

  /** Visits the selected keys of one database. */
  public void forEach(int database, Reader reader) throws IOException {
    Queue<Long> found = new ArrayDeque<>();
    long cursor = 0;
    do {
      cursor = keyspace().database(database).iteration().scan(cursor, found::add);
      while (!found.isEmpty()) {
        long entry = found.remove();
        if (selected.matches(Entry.keyAddress(entry), Entry.keyLength(entry))) {
          reader.accept(new PastKey(database, entry));
        }
      }
    } while (cursor != 0);
  }

  @Override
  public void close() {
    scratch.close();
    selected.close();
    past.close();
  }
}
