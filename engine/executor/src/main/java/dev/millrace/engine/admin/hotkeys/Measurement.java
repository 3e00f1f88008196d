package dev.millrace.engine.admin.hotkeys;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.info.ProcessFigures;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The results of one tracking session, begun by HOTKEYS START. As in Redis, only commands with keys
 * are counted, and a command's cost is divided equally among its keys.
 *
 * <p>Owned by: executor thread.
 */
final class Measurement {
  private final StartOptions options;
  private final KeyHashing hashing;
  private final SplittableRandom random;
  private final HeavyKeys byNanos;
  private final HeavyKeys byBytes;
  private final Cost all = new Cost();
  private final Cost selected = new Cost();
  private final Cost sampled = new Cost();
  private final Reading start;
  private final long startUnixMillis;
  private @Nullable Reading end;

  // Working state for a multi-key command. It is kept in fields to avoid allocating a capturing
  // lambda per command.
  private final Cost share = new Cost();
  private int keys;
  private int lastKey;
  private final ObjIntConsumer<Request> countKey =
      (_, key) -> {
        keys++;
        lastKey = key;
      };
  private final ObjIntConsumer<Request> chargeShare =
      (request, key) -> charge(request, key, hash(request, key), share.nanos, share.bytes);

  private static final class Cost {
    long nanos;
    long bytes;

    void add(long moreNanos, long moreBytes) {
      nanos += moreNanos;
      bytes += moreBytes;
    }
  }

  private record Reading(long millis, ProcessFigures.Usage cpu) {
    Reading(long millis) {
      this(millis, ProcessFigures.of(ProcessFigures.Who.PROCESS));
    }
  }

  Measurement(StartOptions options, KeyHashing hashing, Environment environment, long nowMillis) {
    SplittableRandom random = environment.newRandom();
    this.options = options;
    this.hashing = hashing;
    this.random = random;
    this.byNanos = new HeavyKeys(random);
    this.byBytes = new HeavyKeys(random);
    this.start = new Reading(nowMillis);
    this.startUnixMillis = environment.currentTimeMillis();
  }

  boolean isActive() {
    return end == null;
  }

  void stop(long nowMillis) {
    end = new Reading(nowMillis);
  }

  void stopIfDue(long nowMillis) {
    if (isActive() && nowMillis - start.millis() >= options.durationMillis()) {
      stop(nowMillis);
    }
  }

  void add(Request request, Command command, long nanos, long bytes) {
    if (KeyFinder.hasOneKey(command) && request.command() == command) {
      if (tally(request.keyHash(), nanos, bytes)) {
        charge(request, command.firstKey(), request.keyHash(), nanos, bytes);
      }
      return;
    }
    keys = 0;
    KeyFinder.forEach(command, request, countKey);
    if (keys > 0 && tally(hash(request, lastKey), nanos, bytes)) {
      share.nanos = nanos / keys;
      share.bytes = bytes / keys;
      KeyFinder.forEach(command, request, chargeShare);
    }
  }

  /**
   * Adds a command's cost to the totals. Returns true if the command passes the SLOTS and SAMPLE
   * filters of HOTKEYS START. The caller then also charges the cost to the command's keys.
   */
  private boolean tally(long keyHash, long nanos, long bytes) {
    all.add(nanos, bytes);
    if (options.slots() != null && !options.slots().get(SlotHashing.slotOf(keyHash))) {
      return false;
    }
    selected.add(nanos, bytes);
    if (options.sampleRatio() > 1 && random.nextInt(options.sampleRatio()) != 0) {
      return false;
    }
    sampled.add(nanos, bytes);
    return true;
  }

  private long hash(Request request, int key) {
    return hashing.hash(request.address(key), request.length(key));
  }

  private void charge(Request request, int key, long hash, long nanos, long bytes) {
    if (options.cpu()) {
      byNanos.add(hash, request.address(key), request.length(key), nanos);
    }
    if (options.net()) {
      byBytes.add(hash, request.address(key), request.length(key), bytes);
    }
  }

  /** The fields of HOTKEYS GET, in order. A value is a Long, a byte array, or a list of values. */
  Map<String, Object> fields(long nowMillis, IntPredicate ownSlots) {
    Reading last = end != null ? end : new Reading(nowMillis);
    BitSet slots = options.slots();
    Map<String, Cost> costs = new LinkedHashMap<>();
    if (slots != null) {
      if (options.sampleRatio() > 1) {
        costs.put("sampled-commands-selected-slots", sampled);
      }
      costs.put("all-commands-selected-slots", selected);
    }
    costs.put("all-commands-all-slots", all);

    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("tracking-active", isActive() ? 1L : 0L);
    fields.put("sample-ratio", (long) options.sampleRatio());
    fields.put("selected-slots", ranges(slots != null ? slots::get : ownSlots));
    costs.forEach((name, cost) -> fields.put(name + "-us", Math.ceilDiv(cost.nanos, 1000)));
    costs.forEach((name, cost) -> fields.put("net-bytes-" + name, cost.bytes));
    fields.put("collection-start-time-unix-ms", startUnixMillis);
    fields.put("collection-duration-ms", last.millis() - start.millis());
    if (options.cpu()) {
      fields.put("total-cpu-time-user-ms", (last.cpu.userMicros() - start.cpu.userMicros()) / 1000);
      fields.put(
          "total-cpu-time-sys-ms", (last.cpu.systemMicros() - start.cpu.systemMicros()) / 1000);
    }
    if (options.net()) {
      fields.put("total-net-bytes", byBytes.total());
    }
    if (options.cpu()) {
      fields.put("by-cpu-time-us", top(byNanos, 1000));
    }
    if (options.net()) {
      fields.put("by-net-bytes", top(byBytes, 1));
    }
    return fields;
  }

  private List<Object> top(HeavyKeys from, int unit) {
    List<Object> pairs = new ArrayList<>();
    for (HeavyKeys.Key key : from.top(options.count())) {
      pairs.add(key.name().getBytes(StandardCharsets.ISO_8859_1));
      pairs.add(Math.ceilDiv(key.weight(), unit));
    }
    return pairs;
  }

  private static List<List<Long>> ranges(IntPredicate slots) {
    List<List<Long>> ranges = new ArrayList<>();
    long first = 0;
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      if (!slots.test(slot)) {
        first = slot + 1L;
      } else if (slot == SlotHashing.SLOTS - 1 || !slots.test(slot + 1)) {
        ranges.add(first == slot ? List.of(first) : List.of(first, (long) slot));
      }
    }
    return ranges;
  }
}
