package dev.millrace.engine.snapshot;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.keyspace.EntryWriter;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Inspection;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Loan;
import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.Walk;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Writes the entries from a snapshot's keyspace scan to its {@link SnapshotChannel}.
 *
 * <p>As in Redis, idle times are saved only under an LRU policy, and access counters only under an
 * LFU policy. The policy in effect at the start of the snapshot applies. The caller that drives the
 * scan must check the channel for failure.
 *
 * <p>Owned by: executor thread.
 */
public final class SnapshotEntries implements EntryWriter {
  /** Values larger than this are saved incrementally. */
  private static final long COPIED_BYTES_MAX = 1 << 20;

  /** From this length on, a string that is saved at once is lent instead of copied. */
  private static final long LENT_BYTES_MIN = 128 << 10;

  /** A large value that is being written. */
  private record Sliced(FragmentSink sink, Walk walk) {}

  private final Keyspace keyspace;
  private final SnapshotChannel channel;
  private final ChannelSink sink;
  private final StoredTypes types;
  private final Inspection inspection;
  private final ArrayDeque<Sliced> sliced = new ArrayDeque<>();
  private final boolean lru;
  private final boolean lfu;
  private final BlockWalks blockWalks;
  private final long copiedBytesMax;
  private int lastSliced;

  /**
   * @param channel the destination for the entries
   * @param keyspace the keyspace being snapshotted
   */
  public SnapshotEntries(SnapshotChannel channel, Keyspace keyspace) {
    this(channel, keyspace, COPIED_BYTES_MAX);
  }

  SnapshotEntries(SnapshotChannel channel, Keyspace keyspace, long copiedBytesMax) {
    EvictionPolicy policy = keyspace.evictionPolicy();
    this.keyspace = keyspace;
    this.channel = channel;
    this.sink = new ChannelSink(channel);
    this.blockWalks = keyspace.blockWalks();
    this.copiedBytesMax = copiedBytesMax;
    this.types = new StoredTypes(keyspace);
    this.inspection = keyspace.inspection();
    this.lru = policy == EvictionPolicy.ALLKEYS_LRU || policy == EvictionPolicy.VOLATILE_LRU;
    this.lfu = policy.isLfu();
  }

  @Override
  public void write(int database, long entry) {
    long keyAddress = Entry.keyAddress(entry);
    int keyLength = Entry.keyLength(entry);
    long expireAt = Entry.hasExpiry(entry) ? Entry.expireAt(entry) : RdbEntry.NONE;
    long idle = lru ? inspection.idleSeconds(entry) : RdbEntry.NONE;
    int frequency = lfu ? inspection.frequency(entry) : RdbEntry.NONE;
    Loan loan = isLent(entry) ? keyspace.lendString(entry) : null;
    if (loan != null) {
      int bytes = (int) Entry.valueLength(entry);
      channel.beginString(database, keyAddress, keyLength, expireAt, idle, frequency, bytes);
      channel.borrow(loan, bytes);
    } else if (isSavedInSlices(entry)) {
      FragmentSink into = new FragmentSink(channel, ++lastSliced);
      into.key(database, keyAddress, keyLength, expireAt, idle, frequency);
      sliced.add(new Sliced(into, startSaving(entry, into)));
    } else if (Entry.type(entry) != Entry.STRING) {
      sink.key(database, keyAddress, keyLength, expireAt, idle, frequency);
      types.of(entry).save(entry, sink);
      sink.end();
    } else if (Entry.isInt(entry)) {
      channel.putInteger(
          database, keyAddress, keyLength, expireAt, idle, frequency, Entry.longValue(entry));
    } else {
      channel.put(
          database,
          keyAddress,
          keyLength,
          expireAt,
          idle,
          frequency,
          Entry.valueAddress(entry),
          Entry.valueLength(entry));
    }
  }

  private boolean isLent(long entry) {
    return Entry.isExternal(entry)
        && Entry.type(entry) == Entry.STRING
        && Entry.valueLength(entry) >= LENT_BYTES_MIN
        && Entry.valueLength(entry) <= copiedBytesMax;
  }

  private boolean isSavedInSlices(long entry) {
    if (!Entry.isExternal(entry)) {
      return false;
    }
    return Entry.type(entry) == Entry.STRING
        ? Entry.valueLength(entry) > copiedBytesMax && BlockWalks.canWalk(Entry.valueLength(entry))
        : types.of(entry).isSavedInSlices(entry, copiedBytesMax);
  }

  private Walk startSaving(long entry, FragmentSink into) {
    if (Entry.type(entry) != Entry.STRING) {
      return types.of(entry).startSaving(entry, into);
    }
    into.type(RdbFormat.TYPE_STRING);
    return into.stringInSlices(blockWalks, Entry.valueAddress(entry), Entry.valueLength(entry));
  }

  /**
   * Whether the keyspace scan may continue. It pauses while the channel is full. It also pauses
   * while a large value is being saved, which keeps the number of partly saved values low.
   */
  @Override
  public boolean hasRoom() {
    return channel.hasRoom() && sliced.isEmpty();
  }

  /** Whether any large value is still being saved incrementally. */
  public boolean isWritingValues() {
    return !sliced.isEmpty();
  }

  /** Continues saving large values for about {@code budgetNanos}, or until the channel is full. */
  public void advance(LongSupplier nanoClock, long budgetNanos) {
    long start = nanoClock.getAsLong();
    while (!sliced.isEmpty() && channel.hasRoom() && nanoClock.getAsLong() - start < budgetNanos) {
      Sliced first = sliced.element();
      if (!first.walk.advance(1)) {
        sliced.remove();
        first.sink.end();
      }
    }
  }

  /** Cancels all incremental saves. */
  public void cancel() {
    for (Sliced one : sliced) {
      one.walk.cancel();
    }
    sliced.clear();
  }
}
