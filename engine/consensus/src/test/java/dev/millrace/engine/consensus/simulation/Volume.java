package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.simulation.machine.Service;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.regex.Pattern;

/**
 * Reads a node's files directly from its disk. Each write creates a key with its number, which is
 * too short to be compressed, and so has the same bytes in a request, a segment and a base.
 */
final class Volume {
  private static final String AOF = "data/appendonlydir";
  private static final String IDENTITY = "consensus.node";
  private static final Pattern KEY = Pattern.compile("<write (\\d+)>");

  private Volume() {}

  static String keyOf(int write) {
    return "<write " + write + ">";
  }

  /** The numbers of the writes whose keys occur in the text. */
  static BitSet writesIn(String text) {
    BitSet writes = new BitSet();
    KEY.matcher(text).results().forEach(key -> writes.set(Integer.parseInt(key.group(1))));
    return writes;
  }

  static BitSet fsyncedWrites(Service node) {
    BitSet writes = new BitSet();
    node.disk
        .list(AOF)
        .forEach((name, length) -> {
          if (name.startsWith("base-") || name.startsWith("stream-")) {
            int fsynced = (int) Math.min(length.bytes(), length.syncedBytes());
            writes.or(writesIn(read(node, name).substring(0, fsynced)));
          }
        });
    return writes;
  }

  /** The name under which the voters know this disk. */
  static String nameOf(Service node) {
    return read(node, IDENTITY).split(" ", -1)[0];
  }

  static void removeAof(Service node) {
    node.disk.remove(AOF, "ledger");
    node.disk.list(AOF).keySet().stream()
        .filter(name -> !name.equals(IDENTITY))
        .forEach(name -> node.disk.remove(AOF, name));
  }

  private static String read(Service node, String name) {
    return new String(node.disk.read(AOF, name), StandardCharsets.ISO_8859_1);
  }
}
