package dev.millrace.tools.restore;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.engine.offline.StreamKeys;
import dev.millrace.engine.protocol.Request;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The slots in which a shard has keys at a restore point. It loads no data, which may be of types
 * that Millrace lacks, but follows one key in each slot until a command may have deleted it.
 */
final class OccupiedSlots {
  /** Commands whose keys exist afterwards. Migrations send their keys with these. */
  private static final Set<String> CREATING =
      Set.of(
          "restore-asking",
          "restore",
          "set",
          "mset",
          "rpush",
          "lpush",
          "sadd",
          "zadd",
          "hset",
          "hmset",
          "xadd");

  private final Map<Integer, byte[]> keyBySlot;
  private final BitSet possible = new BitSet();

  OccupiedSlots(RestorePoint point, BaseSurvey base) throws IOException {
    keyBySlot = new HashMap<>(base.keyBySlot());
    keyBySlot.keySet().forEach(possible::set);
    try (StreamKeys stream = new StreamKeys()) {
      for (int part = 0; part < point.parts(); part++) {
        point.read(
            part,
            (start, bytes) -> stream.decode(start, bytes, (_, request) -> scan(stream, request)));
      }
    }
  }

  private void scan(StreamKeys stream, Request request) {
    String name = request.text(0).toLowerCase(Locale.ROOT);
    switch (name) {
      case "flushall", "flushdb", "sflush" -> keyBySlot.clear();
      case "trimslots" -> {
        for (int i = 3; i + 1 < request.argc(); i += 2) {
          int last = Integer.parseInt(request.text(i + 1));
          for (int slot = Integer.parseInt(request.text(i)); slot <= last; slot++) {
            keyBySlot.remove(slot);
          }
        }
      }
      case "cluster" -> {
        if (request.argc() > 2 && request.text(1).equalsIgnoreCase("flushslot")) {
          keyBySlot.remove(Integer.valueOf(request.text(2)));
        }
      }
      case "pexpireat" -> {
        // A master sends DEL instead if the time has passed.
      }
      default -> stream.forEachKey(request, key -> scanKey(request, key, CREATING.contains(name)));
    }
  }

  private void scanKey(Request request, int key, boolean exists) {
    int slot = SlotHashing.slot(request.address(key), request.length(key));
    possible.set(slot);
    if (exists) {
      keyBySlot.computeIfAbsent(slot, _ -> request.bytes(key));
    } else if (Arrays.equals(keyBySlot.get(slot), request.bytes(key))) {
      keyBySlot.remove(slot);
    }
  }

  /** Returns a new set of the slots that are known to have keys. */
  BitSet certain() {
    BitSet slots = new BitSet();
    keyBySlot.keySet().forEach(slots::set);
    return slots;
  }

  boolean mayInclude(int slot) {
    return possible.get(slot);
  }
}
