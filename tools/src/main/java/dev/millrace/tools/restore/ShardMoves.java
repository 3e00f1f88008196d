package dev.millrace.tools.restore;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.engine.protocol.Request;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of one shard's slot migrations at a {@link RestorePoint}. It is derived from MIGRATE
 * commands and from marker keys ({@link CopyMarks}). A marker key says that the shard's keys in
 * some slots are only copies of another shard's keys.
 *
 * <p>All times come from this shard's clock. They are upper bounds: an event may have happened
 * earlier than its time, but not later.
 *
 * <p>Owned by: one thread.
 */
final class ShardMoves {
  /**
   * The largest assumed difference between the clocks of two shards. If events on two shards are
   * closer in time than this, their order is unknown.
   */
  static final long CLOCK_SKEW_MILLIS = 5000;

  private static final byte[] MSET = ascii("mset");
  private static final byte[] DEL = ascii("del");
  private static final byte[] PING = ascii("ping");
  private static final byte[] HPEXPIREAT = ascii("hpexpireat");
  private static final byte[] MULTI = ascii("multi");
  private static final byte[] EXEC = ascii("exec");
  private static final byte[] FLUSHALL = ascii("flushall");
  private static final byte[] FLUSHDB = ascii("flushdb");
  private static final byte[] RESTORE_ASKING = ascii("restore-asking");

  /** What a migration last did to a slot. */
  enum Event {
    NONE,
    /**
     * The shard started to import the slot, or lost the slot. In both cases another shard owns the
     * slot, so the local keys are marked as copies.
     */
    MARKED,
    /**
     * The shard became the owner of the slot. The keys that it imported are now its own, and are no
     * longer marked as copies.
     */
    TAKEN_OVER,
    /** The shard deleted its copy of the slot's keys. */
    DISCARDED,
    KEY_ARRIVED,
    KEY_LEFT
  }

  /** The time of the last write to a key, and whether MIGRATE made that write. */
  record LastWrite(long millis, boolean byMigrate) {}

  private final RestorePoint point;
  private final StreamKeys stream;
  private final Map<Integer, BitSet> marks = new HashMap<>();
  private final BitSet copies = new BitSet();
  private final BitSet finalCopies = new BitSet();
  private final Event[] events = new Event[SlotHashing.SLOTS];
  private final long[] eventMillis = new long[SlotHashing.SLOTS];
  private final long[] writeMillis = new long[SlotHashing.SLOTS];
  private final Map<String, Long> departures = new HashMap<>();
  private final long baseMillis;
  private @Nullable MigrationLabel label;

  /**
   * Scans the base snapshot and the replication stream for slot migrations.
   *
   * @param isOnlyShard whether only this shard is being restored. If so, commands need to be
   *     decoded only while the shard has a migration marker key ({@link CopyMarks})
   */
  ShardMoves(RestorePoint point, StreamKeys stream, boolean isOnlyShard) throws IOException {
    this.point = point;
    this.stream = stream;
    Arrays.fill(events, Event.NONE);
    Times times = new Times();
    baseMillis = times.of(point.segments().getFirst().start());
    BaseMarks.of(point.baseFile()).forEach(slots -> marked(slots, baseMillis));
    for (int part = 0; part < point.parts(); part++) {
      point.read(
          part,
          (start, bytes) -> {
            if (!isOnlyShard || !marks.isEmpty() || BaseMarks.containsPrefix(bytes)) {
              stream.decode(start, bytes, (end, request) -> scanCommand(request, times.of(end)));
            }
          });
    }
    marks.values().forEach(copies::or);
    findFinalCopies();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private void scanCommand(Request request, long millis) {
    if (request.is(0, PING)) {
      // A slot migration starts each transaction with a PING, whose argument labels the writes up
      // to EXEC. A second PING must not replace that label: it may just carry the checksum of a
      // long command.
      label = label == null ? MigrationLabel.of(request) : label;
    } else if (request.is(0, EXEC)) {
      label = null;
    } else if (isFlush(request)) {
      marks.clear();
    } else if (CopyMarks.areChangedBy(request)) {
      scanMarks(request, millis);
    } else {
      stream.forEachKey(request, key -> scanWrite(request, key, millis));
    }
  }

  private static boolean isFlush(Request request) {
    return request.is(0, FLUSHALL) || request.is(0, FLUSHDB);
  }

  private static int slot(Request request, int key) {
    return SlotHashing.slot(request.address(key), request.length(key));
  }

  private void scanMarks(Request request, long millis) {
    if (request.is(0, MSET)) {
      slotsMarkedBy(request).forEach(slots -> marked(slots, millis));
      return;
    }
    Event event = request.is(0, DEL) ? Event.TAKEN_OVER : Event.DISCARDED;
    for (int key = 1; key < request.argc(); key++) {
      BitSet slots = marks.remove(slot(request, key));
      if (slots != null) {
        slots.stream().forEach(slot -> recordEvent(slot, event, millis));
      }
    }
  }

  private static List<BitSet> slotsMarkedBy(Request mset) {
    List<BitSet> ranges = new ArrayList<>();
    for (int key = 1; key + 1 < mset.argc(); key += 2) {
      String last = mset.text(key + 1);
      if (CopyMarks.isMarker(mset.address(key), mset.length(key)) && last.matches("\\d{1,5}")) {
        ranges.add(CopyMarks.slots(mset.address(key), Integer.parseInt(last)));
      }
    }
    return ranges;
  }

  private void marked(BitSet slots, long millis) {
    marks.put(slots.nextSetBit(0), slots);
    slots.stream().forEach(slot -> recordEvent(slot, Event.MARKED, millis));
  }

  private void scanWrite(Request request, int key, long millis) {
    int slot = slot(request, key);
    writeMillis[slot] = millis;
    if (label != MigrationLabel.OUT) {
      // A write from a slot import shows that another shard still owns the slot, so the local keys
      // are copies. Do not rely on the migration's marker keys alone: an import continues briefly
      // after FLUSHALL has deleted them.
      copies.set(slot, label == MigrationLabel.IN);
    }
    if (request.is(0, RESTORE_ASKING)) {
      // This key arrived through MIGRATE. Before that, CLUSTER SETSLOT IMPORTING deleted any copies
      // of another shard's keys in this slot. So remove just this slot from the ranges that are
      // marked as copies.
      marks.values().forEach(slots -> slots.clear(slot));
      recordEvent(slot, Event.KEY_ARRIVED, millis);
    } else if (label == MigrationLabel.OUT && request.is(0, DEL)) {
      recordEvent(slot, Event.KEY_LEFT, millis);
      if (millis() - millis <= 2 * CLOCK_SKEW_MILLIS) {
        departures.put(MigratedKeys.name(request.bytes(key)), millis);
      }
    }
  }

  private void recordEvent(int slot, Event event, long millis) {
    copies.clear(slot);
    events[slot] = event;
    eventMillis[slot] = millis;
  }

  /**
   * Finds the slots whose import was already complete at the restore point (see {@link
   * #isFinalCopy}). Only later commands show this, so it reads the replication stream past the
   * restore point. It stops when it has an answer for every copied slot, or at missing or corrupt
   * data.
   */
  private void findFinalCopies() {
    BitSet unchanged = (BitSet) copies.clone();
    long reached = point.offset();
    try {
      for (Branch.Segment segment : point.branch().segments()) {
        if (!unchanged.isEmpty() && segment.start() <= reached && reached < segment.end()) {
          point.branch().verify(segment, segment.end());
          point
              .branch()
              .read(
                  reached,
                  segment.end(),
                  (start, bytes) ->
                      stream.decode(
                          start, bytes, (_, request) -> scanLaterCommand(request, unchanged)));
          reached = segment.end();
        }
      }
    } catch (IOException corruptAfterThePoint) {
      // Without the stream after the restore point, the remaining slot imports cannot be proven
      // complete. A restore that needs that proof will fail later.
    }
  }

  private void scanLaterCommand(Request request, BitSet unchanged) {
    if (isFlush(request)) {
      unchanged.clear();
    } else if (!CopyMarks.areChangedBy(request)) {
      stream.forEachKey(request, key -> unchanged.clear(slot(request, key)));
    } else if (request.is(0, MSET)) {
      slotsMarkedBy(request).forEach(unchanged::andNot);
    } else {
      for (int key = 1; key < request.argc(); key++) {
        BitSet slots = (BitSet) marks.getOrDefault(slot(request, key), new BitSet()).clone();
        slots.and(unchanged);
        unchanged.andNot(slots);
        if (request.is(0, DEL)) {
          finalCopies.or(slots);
        }
      }
    }
  }

  /**
   * Finds the last write to each of the given keys. The result has only the keys that were written
   * after the base snapshot.
   */
  Map<String, LastWrite> lastWrites(Set<String> keys) throws IOException {
    Map<String, LastWrite> found = new HashMap<>();
    Times times = new Times();
    StreamKeys.Visitor collect =
        new StreamKeys.Visitor() {
          private boolean isInTransaction;
          private boolean isArrival;

          @Override
          public void visit(long end, Request request) {
            // The expiries of a migrated hash's fields follow it in one transaction.
            isArrival =
                request.is(0, RESTORE_ASKING)
                    || (isArrival && isInTransaction && request.is(0, HPEXPIREAT));
            isInTransaction = isInTransaction ? !request.is(0, EXEC) : request.is(0, MULTI);
            stream.forEachKey(
                request,
                key -> {
                  String name = MigratedKeys.name(request.bytes(key));
                  if (keys.contains(name)) {
                    found.put(name, new LastWrite(times.of(end), isArrival));
                  }
                });
          }
        };
    for (int part = 0; !keys.isEmpty() && part < point.parts(); part++) {
      point.read(part, (start, bytes) -> stream.decode(start, bytes, collect));
    }
    return found;
  }

  RestorePoint point() {
    return point;
  }

  /** The shard's name. */
  String name() {
    return point.branch().shard();
  }

  /** The time of the restore point; {@code Long.MAX_VALUE} if it is unknown. */
  long millis() {
    TimeMark time = point.time();
    return time == null ? Long.MAX_VALUE : time.millis();
  }

  /**
   * The time of the base snapshot. The scan starts at the snapshot, so earlier migration events are
   * unknown.
   */
  long baseMillis() {
    return baseMillis;
  }

  /** Whether this shard's keys in the slot are only copies of keys that another shard owns. */
  boolean isCopy(int slot) {
    return copies.get(slot);
  }

  /**
   * Whether this shard had finished importing the slot at the restore point. True if the slot
   * received no writes between the restore point and its handoff to this shard.
   */
  boolean isFinalCopy(int slot) {
    return finalCopies.get(slot);
  }

  Event event(int slot) {
    return events[slot];
  }

  /** The time of the slot's last migration {@link #event}; 0 if there is none. */
  long eventMillis(int slot) {
    return eventMillis[slot];
  }

  /** The time of the last write to the slot; 0 if there was none since the base snapshot. */
  long writeMillis(int slot) {
    return writeMillis[slot];
  }

  /**
   * Maps each key that MIGRATE moved out of this shard to the time of the move. Covers only moves
   * shortly before the restore point.
   */
  Map<String, Long> departures() {
    return departures;
  }

  /**
   * Gives an upper bound for the time at which an offset was written. The caller must query offsets
   * in ascending order.
   */
  private final class Times {
    private final Iterator<TimeMark> later;
    private @Nullable TimeMark current;

    Times() throws IOException {
      later = point.branch().times().from(point.segments().getFirst().start());
    }

    long of(long offset) {
      while ((current == null || current.offset() < offset) && later.hasNext()) {
        current = later.next();
      }
      return current == null || current.offset() < offset
          ? millis()
          : Math.min(current.millis(), millis());
    }
  }
}
