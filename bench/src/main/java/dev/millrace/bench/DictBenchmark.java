package dev.millrace.bench;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Dict;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Compares the off-heap dict, including hashing, with {@link HashMap}, using 16-byte keys in random
 * order. The setup favors the HashMap: its keys are strings with cached hashes, which a server
 * would first have to create from the received bytes.
 */
@Fork(value = Microbenchmark.FORKS, jvmArgsAppend = "-Xmx1g")
@SuppressWarnings("NullAway.Init")
public class DictBenchmark extends Microbenchmark {
  private static final long SEED = 0x4d696c6cL;
  private static final int ENTRY_BYTES = Requests.KEY_BYTES + 8;

  /**
   * The random order in which keys are looked up. It is used both for the keys in the map and for
   * an equal number of missing keys.
   */
  @State(Scope.Thread)
  public static class Keys {
    /** How many keys the map holds. */
    @Param("1000000")
    public int keys;

    private int[] order;
    private int turn;

    /** Generates the random order. */
    @Setup
    public void shuffle() {
      SplittableRandom random = new SplittableRandom(SEED);
      order = new int[keys];
      for (int i = 0; i < keys; i++) {
        int other = random.nextInt(i + 1);
        order[i] = order[other];
        order[other] = i;
      }
    }

    int next() {
      turn = turn + 1 == keys ? 0 : turn + 1;
      return order[turn];
    }
  }

  /** The off-heap dict. Each entry holds the key and an 8-byte value. */
  @State(Scope.Thread)
  public static class OffHeap implements Dict.Keys {
    private SlabAllocator memory;
    private Dict dict;
    private Region keyBytes;

    /** Fills the dict. */
    @Setup
    public void fill(Keys keys) {
      memory = new SlabAllocator();
      dict = new Dict(memory, this);
      keyBytes = new Region(2L * keys.keys * Requests.KEY_BYTES);
      for (int i = 0; i < 2 * keys.keys; i++) {
        byte[] key = Requests.key(i).getBytes(StandardCharsets.US_ASCII);
        Memory.put(key(i), key, 0, key.length);
      }
      for (int i = 0; i < keys.keys; i++) {
        put(key(i));
      }
    }

    long key(int i) {
      return keyBytes.address() + (long) i * Requests.KEY_BYTES;
    }

    long find(long key) {
      return dict.find(key, Requests.KEY_BYTES, Memory.hash(key, Requests.KEY_BYTES));
    }

    void put(long key) {
      long entry = memory.allocate(ENTRY_BYTES);
      Memory.copy(key, entry, Requests.KEY_BYTES);
      Memory.putLong(entry + Requests.KEY_BYTES, key);
      dict.insert(entry, Memory.hash(key, Requests.KEY_BYTES));
    }

    void remove(long key) {
      memory.free(dict.remove(key, Requests.KEY_BYTES, Memory.hash(key, Requests.KEY_BYTES)));
    }

    void empty() {
      dict.forEach(memory::free);
      dict.close();
      dict = new Dict(memory, this);
    }

    @Override
    public boolean matches(long entry, long keyAddress, int keyLength) {
      return keyLength == Requests.KEY_BYTES && Memory.equal(entry, keyAddress, keyLength);
    }

    @Override
    public long hash(long entry) {
      return Memory.hash(entry, Requests.KEY_BYTES);
    }

    /** Frees everything. */
    @TearDown
    public void close() {
      dict.forEach(memory::free);
      dict.close();
      memory.close();
      keyBytes.close();
    }
  }

  /** The baseline: a {@link HashMap} on the Java heap. */
  @State(Scope.Thread)
  public static class OnHeap {
    private Map<String, Long> map;
    private String[] keyTexts;

    /** Fills the map. The lookup keys are equal to the stored ones, but are different objects. */
    @Setup
    public void fill(Keys keys) {
      map = new HashMap<>();
      keyTexts = new String[2 * keys.keys];
      for (int i = 0; i < keyTexts.length; i++) {
        keyTexts[i] = Requests.key(i);
        if (keyTexts[i].hashCode() != 0 && i < keys.keys) {
          map.put(Requests.key(i), (long) i);
        }
      }
    }
  }

  /** Looks up an existing key. */
  @Benchmark
  public long find(Keys keys, OffHeap ours) {
    return ours.find(ours.key(keys.next()));
  }

  /** Looks up a missing key. */
  @Benchmark
  public long findAbsent(Keys keys, OffHeap ours) {
    return ours.find(ours.key(keys.keys + keys.next()));
  }

  /** Inserts a new key and removes it again, so that the size stays constant. */
  @Benchmark
  public long putAndRemove(Keys keys, OffHeap ours) {
    long key = ours.key(keys.keys + keys.next());
    ours.put(key);
    ours.remove(key);
    return key;
  }

  /** The total time to fill an empty dict, including every resize. */
  @Benchmark
  @OutputTimeUnit(TimeUnit.MILLISECONDS)
  public long grow(Keys keys, OffHeap ours) {
    ours.empty();
    for (int i = 0; i < keys.keys; i++) {
      ours.put(ours.key(i));
    }
    return ours.dict.size();
  }

  /** Baseline of {@link #find}. */
  @Benchmark
  public @Nullable Long hashMapFind(Keys keys, OnHeap theirs) {
    return theirs.map.get(theirs.keyTexts[keys.next()]);
  }

  /** Baseline of {@link #findAbsent}. */
  @Benchmark
  public @Nullable Long hashMapFindAbsent(Keys keys, OnHeap theirs) {
    return theirs.map.get(theirs.keyTexts[keys.keys + keys.next()]);
  }

  /** Baseline of {@link #putAndRemove}. */
  @Benchmark
  public @Nullable Long hashMapPutAndRemove(Keys keys, OnHeap theirs) {
    int next = keys.next();
    String key = theirs.keyTexts[keys.keys + next];
    theirs.map.put(key, (long) next);
    return theirs.map.remove(key);
  }

  /** Baseline of {@link #grow}. */
  @Benchmark
  @OutputTimeUnit(TimeUnit.MILLISECONDS)
  public int hashMapGrow(Keys keys, OnHeap theirs) {
    Map<String, Long> map = new HashMap<>();
    for (int i = 0; i < keys.keys; i++) {
      map.put(theirs.keyTexts[i], (long) i);
    }
    theirs.map = map;
    return map.size();
  }
}
