package dev.millrace.tools.restore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.StreamCursor;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Corrects the hashes that Redis replays wrongly. While it loads an AOF, its HINCRBY counts from 0
 * if the field's expiry has passed by its own clock, although a later command extends or removes
 * that expiry. So those hashes are rebuilt here, and put at the end of the AOF.
 *
 * <p>Owned by: one thread.
 */
final class RedisCounters {
  private static final int KEY_HASHES = 1 << 27;

  /** Beyond this many names, the whole dataset is rebuilt instead. */
  private static final int NAMES_MAX = 100_000;

  // Both have a bit for the hash of each name. A collision only corrects a hash needlessly.
  private final BitSet incremented = new BitSet();
  private final BitSet affected = new BitSet();
  private final Set<String> names = new HashSet<>();

  /** Takes the next command of the stream, which has at least one argument. */
  void observe(StreamCursor command) {
    if (command.isNamed("hincrby")) {
      incremented.set(bit(command.text(1)));
    } else if (command.isNamed("hpexpireat") || command.isNamed("hpersist")) {
      if (incremented.get(bit(command.text(1)))) {
        affect(command.text(1));
      }
    } else if (command.count() > 2
        && (command.isNamed("rename") || command.isNamed("renamenx") || command.isNamed("copy"))) {
      int source = bit(command.text(1));
      if (incremented.get(source)) {
        incremented.set(bit(command.text(2)));
      }
      if (affected.get(source)) {
        affect(command.text(2));
      }
    }
  }

  private void affect(String name) {
    affected.set(bit(name));
    if (names.size() < NAMES_MAX) {
      names.add(name);
    }
  }

  private static int bit(String name) {
    return Math.floorMod(name.hashCode(), KEY_HASHES);
  }

  /** Writes a RESTORE of each such hash as of the point. Throws if one cannot be rebuilt. */
  void correct(RestorePoint point, RequestWriter out) throws IOException {
    if (names.isEmpty()) {
      return;
    }
    KeySelection selection =
        names.size() < NAMES_MAX
            ? new KeySelection(null, names.stream().map(name -> name.getBytes(ISO_8859_1)).toList())
            : KeySelection.all();
    try (PastKeys keys = load(point, selection)) {
      keys.forEach(key -> {
        if (key.isHash() && affected.get(bit(new String(key.name(), ISO_8859_1)))) {
          restore(key, out);
        }
      });
    }
    out.flush();
  }

  private static PastKeys load(RestorePoint point, KeySelection selection) throws IOException {
    try {
      return point.load(selection);
    } catch (IOException e) {
      throw new IOException(
          "Redis would replay HINCRBY from 0 in hashes whose field expiries were changed later, and"
              + " their counters cannot be rebuilt: "
              + e.getMessage()
              + ". Restore to an earlier time",
          e);
    }
  }

  private static void restore(PastKeys.PastKey key, RequestWriter out) throws IOException {
    out.command(ISO_8859_1, List.of("SELECT", Integer.toString(key.database())));
    out.beginCommand(6);
    out.argument("RESTORE".getBytes(ISO_8859_1));
    out.argument(key.name());
    out.argument(Long.toString(key.expireAtMillis()).getBytes(ISO_8859_1));
    key.writePayload(out);
    out.argument("REPLACE".getBytes(ISO_8859_1));
    out.argument("ABSTTL".getBytes(ISO_8859_1));
  }
}
