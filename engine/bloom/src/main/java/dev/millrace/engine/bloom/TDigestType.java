package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Scratch;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Merging t-digests. The value is one ascending run of {@link Centroids}, in which each new
 * observation has weight 1. The run is compressed only when it is full, and a read compresses a
 * copy, so the value depends on the writes alone.
 *
 * <pre>
 *  head:  compression 8 | minimum 8 | maximum 8 | weight 8 | centroids 4 | of them in order 4 |
 *         compressions 8 | centroids added since the last one 8 | their weight 8 | ID of the copy 8
 * </pre>
 *
 * New centroids wait at the array's end, and are sorted into the run together. The result is the
 * same whenever that happens.
 *
 * <p>An RDB calls all centroids merged, because Redis loads no others. The counts of new ones,
 * which only TDIGEST.INFO shows, follow as an annotation.
 *
 * <p>Owned by: executor thread.
 */
final class TDigestType extends SketchType {
  /** The total weight stays below this, because replies count observations in 64 bits. */
  static final double WEIGHT_LIMIT = 0x1p63;

  private static final int COMPRESSION = Layout.HEAD_FIELDS;
  private static final int MIN = COMPRESSION + 8;
  private static final int MAX = MIN + 8;
  private static final int WEIGHT = MAX + 8;
  private static final int COUNT = WEIGHT + 8;
  private static final int ORDERED = COUNT + 4;
  private static final int COMPRESSIONS = ORDERED + 4;
  private static final int UNMERGED = COMPRESSIONS + 8;
  private static final int UNMERGED_WEIGHT = UNMERGED + 8;
  private static final int COPY_ID = UNMERGED_WEIGHT + 8;
  private static final int ANNOTATION_BYTES = 16;
  private static final Layout LAYOUT = new Layout(COPY_ID + 8, Layout.SLOT_FIELDS);
  private static final long COMPRESSION_MAX = (Layout.ARRAY_BYTES_MAX / Centroids.BYTES - 10) / 6;
  private static final int WAITING_MAX = 1024;

  /** Shared, because values move between keyspaces. */
  private static final AtomicLong COPY_IDS = new AtomicLong();

  private final double[] waitingMeans = new double[WAITING_MAX];
  private final double[] waitingWeights = new double[WAITING_MAX];
  private final Centroids compressed = new Centroids();

  // The latest read's copy serves further reads, until a write clears its ID in the head.
  private final Centroids copy = new Centroids();
  private final Scratch copyMemory = new Scratch();
  private long copyId = -1;

  TDigestType(int entryType, SlabAllocator memory, Keyspace keyspace) {
    super("TDIS-TYPE", 0, LAYOUT, entryType, memory, keyspace);
  }

  static int compression(long head) {
    return (int) Memory.getLong(head + COMPRESSION);
  }

  static long capacity(long head) {
    return capacityFor(compression(head));
  }

  private static long capacityFor(long compression) {
    return 6 * compression + 10;
  }

  static double min(long head) {
    return Layout.getDouble(head + MIN);
  }

  static double max(long head) {
    return Layout.getDouble(head + MAX);
  }

  static double weight(long head) {
    return Layout.getDouble(head + WEIGHT);
  }

  static int count(long head) {
    return Memory.getInt(head + COUNT);
  }

  static long compressions(long head) {
    return Memory.getLong(head + COMPRESSIONS);
  }

  static long unmerged(long head) {
    return Memory.getLong(head + UNMERGED);
  }

  static double unmergedWeight(long head) {
    return Layout.getDouble(head + UNMERGED_WEIGHT);
  }

  private static long centroid(long head, long index) {
    return LAYOUT.array(head, 0) + index * Centroids.BYTES;
  }

  /** Whether a digest fits once it has grown to its capacity. */
  boolean fits(Call call, long compression) {
    return compression <= COMPRESSION_MAX
        && hasRoomFor(call, capacityFor(compression) * Centroids.BYTES);
  }

  /** Makes a draft an empty digest, and returns its head. */
  static long initialize(Draft digest, long compression) {
    digest.append(Centroids.BYTES);
    Memory.putLong(digest.head() + COMPRESSION, compression);
    reset(digest.head());
    return digest.head();
  }

  static void reset(long head) {
    Memory.fill(head + WEIGHT, LAYOUT.headBytes() - WEIGHT, (byte) 0);
    Layout.putDouble(head + MIN, Double.MAX_VALUE);
    Layout.putDouble(head + MAX, -Double.MAX_VALUE);
  }

  /** Grows the array, so that this many calls of {@link #add} allocate nothing. */
  void reserve(long head, long more) {
    long needed = Math.min(count(head) + more, capacity(head)) * Centroids.BYTES;
    if (needed > LAYOUT.bytes(head, 0)) {
      long bytes = Math.clamp(2 * LAYOUT.bytes(head, 0), needed, capacity(head) * Centroids.BYTES);
      long array = memory.reallocate(centroid(head, 0), bytes);
      walks.moved(centroid(head, 0), array);
      LAYOUT.putArray(head, 0, array, bytes);
    }
  }

  /** Adds an observation, for which there must be {@linkplain #reserve room}. */
  void add(long head, double value) {
    add(head, value, 1);
  }

  private void add(long head, double mean, double weight) {
    // One pass almost always makes room. A tiny compression with a huge weight may need a coarser
    // one.
    for (double limit = compression(head); count(head) >= capacity(head) - 1; limit /= 2) {
      compress(head, limit);
    }
    if (count(head) - Memory.getInt(head + ORDERED) == WAITING_MAX) {
      order(head);
    }
    int index = count(head);
    walks.aboutToWrite(
        centroid(head, 0), (long) index * Centroids.BYTES, (index + 1L) * Centroids.BYTES);
    // Adding 0.0 turns -0.0 into 0.0, so that equal means have equal bits.
    Centroids.put(centroid(head, index), mean + 0.0, weight);
    Memory.putInt(head + COUNT, index + 1);
    Memory.putLong(head + COPY_ID, 0);
    Layout.addLong(head + UNMERGED, 1);
    Layout.putDouble(head + WEIGHT, weight(head) + weight);
    Layout.putDouble(head + UNMERGED_WEIGHT, unmergedWeight(head) + weight);
    if (mean < min(head)) {
      Layout.putDouble(head + MIN, mean);
    }
    if (mean > max(head)) {
      Layout.putDouble(head + MAX, mean);
    }
  }

  /** Adds the observations of another digest. */
  void addAll(long head, long source) {
    if (unmerged(head) > 0 && weight(head) > 1) {
      compress(head, compression(head));
    }
    if (count(source) > 0) {
      Centroids added = compressedCopy(source);
      reserve(head, added.count());
      for (long i = 0; i < added.count(); i++) {
        long centroid = added.address() + i * Centroids.BYTES;
        add(head, Centroids.mean(centroid), Centroids.weight(centroid));
      }
      order(head);
    }
  }

  /** The estimates of a digest that is not empty. They are valid until the next call. */
  Centroids compressedCopy(long head) {
    if (Memory.getLong(head + COPY_ID) != copyId) {
      order(head);
      copyId = COPY_IDS.incrementAndGet();
      copyMemory.done();
      long to = copyMemory.reserve((long) count(head) * Centroids.BYTES);
      copy.compress(centroid(head, 0), count(head), weight(head), compression(head), to);
      Memory.putLong(head + COPY_ID, copyId);
    }
    return copy;
  }

  @Override
  public void close() {
    copyMemory.close();
  }

  private void compress(long head, double compression) {
    order(head);
    walks.finish(centroid(head, 0));
    compressed.compress(
        centroid(head, 0), count(head), weight(head), compression, centroid(head, 0));
    Memory.putInt(head + COUNT, compressed.count());
    Memory.putInt(head + ORDERED, compressed.count());
    Layout.addLong(head + COMPRESSIONS, 1);
    Memory.fill(head + UNMERGED, ANNOTATION_BYTES, (byte) 0);
  }

  /** Sorts the waiting centroids into the run, each after those with an equal mean. */
  private void order(long head) {
    long ordered = Memory.getInt(head + ORDERED);
    int waiting = (int) (count(head) - ordered);
    if (waiting == 0) {
      return;
    }
    long first = centroid(head, 0);
    walks.finish(first);
    for (int i = 0; i < waiting; i++) {
      waitingMeans[i] = Centroids.mean(centroid(head, ordered + i));
      waitingWeights[i] = Centroids.weight(centroid(head, ordered + i));
    }
    // The weights need not move: either all are 1, or they came in order from another digest.
    Arrays.sort(waitingMeans, 0, waiting);
    long old = centroid(head, ordered - 1);
    for (long to = centroid(head, count(head) - 1L); waiting > 0; to -= Centroids.BYTES) {
      if (old >= first && Centroids.mean(old) > waitingMeans[waiting - 1]) {
        Centroids.put(to, Centroids.mean(old), Centroids.weight(old));
        old -= Centroids.BYTES;
      } else {
        waiting--;
        Centroids.put(to, waitingMeans[waiting], waitingWeights[waiting]);
      }
    }
    Memory.putInt(head + ORDERED, count(head));
  }

  @Override
  void write(long head, ValueSink to, ArraySink arrays) {
    order(head);
    ModuleRdb.writeDouble(to, compression(head));
    ModuleRdb.writeDouble(to, min(head));
    ModuleRdb.writeDouble(to, max(head));
    ModuleRdb.writeUnsigned(to, capacity(head));
    ModuleRdb.writeUnsigned(to, count(head));
    ModuleRdb.writeUnsigned(to, 0);
    ModuleRdb.writeUnsigned(to, compressions(head));
    ModuleRdb.writeDouble(to, weight(head));
    ModuleRdb.writeDouble(to, 0);
    arrays.columns(
        centroid(head, 0),
        (long) count(head) * Centroids.BYTES,
        centroid -> ModuleRdb.writeDouble(to, Centroids.mean(centroid)),
        centroid -> ModuleRdb.writeDouble(to, Centroids.weight(centroid)));
    ModuleRdb.end(to);
    if (unmerged(head) > 0) {
      to.annotation(head + UNMERGED, ANNOTATION_BYTES);
    }
  }

  @Override
  void read(int version, ValueSource from, Draft into) throws IOException {
    double compression = ModuleRdb.readDouble(from);
    require(compression >= 1 && compression <= COMPRESSION_MAX, "compression");
    long head = initialize(into, (long) compression);
    Layout.putDouble(head + MIN, ModuleRdb.readDouble(from));
    Layout.putDouble(head + MAX, ModuleRdb.readDouble(from));
    require(Double.isFinite(min(head)) && Double.isFinite(max(head)), "range");
    require(ModuleRdb.readUnsigned(from) == capacity(head), "capacity");
    long count = ModuleRdb.readUnsigned(from);
    long unmerged = ModuleRdb.readUnsigned(from);
    require(
        count >= 0 && count <= capacity(head) && (unmerged == 0 || count == 0), "centroid count");
    Memory.putLong(head + COMPRESSIONS, ModuleRdb.readUnsigned(from));
    double weight = ModuleRdb.readDouble(from);
    double unmergedWeight = ModuleRdb.readDouble(from);
    require(unmergedWeight == 0 || (unmergedWeight == 1 && count == 0), "unmerged weight");
    double sum = readCentroids(from, head, count);
    // Redis may have lost one observation, and sums are exact only up to 2^53.
    require(
        sum <= WEIGHT_LIMIT && Math.abs(weight - sum) <= (sum < 0x1p53 ? 1 : sum * 1e-6),
        "total weight");
    Layout.putDouble(head + WEIGHT, sum < 0x1p53 ? sum : weight);
    ModuleRdb.readEnd(from);
    if (unmergedWeight == 1) {
      // Redis neither merges nor saves a lone observation, but it is the minimum.
      add(head, min(head));
    } else if (from.annotation()) {
      require(from.bytes() == ANNOTATION_BYTES, "annotation");
      Memory.copy(from.address(), head + UNMERGED, ANNOTATION_BYTES);
      require(
          unmerged(head) > 0
              && unmerged(head) <= count(head)
              && unmergedWeight(head) >= 1
              && unmergedWeight(head) <= WEIGHT_LIMIT,
          "annotation");
    }
  }

  /** Returns the total weight. */
  private double readCentroids(ValueSource from, long head, long count) throws IOException {
    for (long i = 0; i < count; i++) {
      reserve(head, i + 1);
      Centroids.put(centroid(head, i), ModuleRdb.readDouble(from), 0);
    }
    double previous = min(head);
    double sum = 0;
    for (long i = 0; i < count; i++) {
      double mean = Centroids.mean(centroid(head, i));
      double weight = ModuleRdb.readDouble(from);
      // When Redis loads a lone observation, that becomes a centroid without weight.
      if (weight != 0) {
        require(
            weight >= 1 && weight == Math.rint(weight) && mean >= previous && mean <= max(head),
            "centroid");
        Centroids.put(centroid(head, count(head)), mean, weight);
        Memory.putInt(head + COUNT, count(head) + 1);
        previous = mean;
        sum += weight;
      }
    }
    Memory.putInt(head + ORDERED, count(head));
    return sum;
  }
}
