package dev.millrace.engine.cluster.simulation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/** The text of nodes.conf or CLUSTER NODES, parsed without the server's code. */
record NodeTable(List<Row> rows, long currentEpoch, long lastVoteEpoch) {
  static final int SLOTS = 16384;
  static final NodeTable EMPTY = parse("");

  /** One node. {@code openSlots} are those that it is migrating or importing. */
  record Row(
      String id,
      String ip,
      List<String> flags,
      String master,
      long epoch,
      BitSet slots,
      BitSet openSlots) {
    static final Row UNKNOWN = parse("? ?:0 noflags - 0 0 0 disconnected".split(" ", -1));

    private static Row parse(String[] words) {
      BitSet slots = new BitSet();
      BitSet open = new BitSet();
      for (int i = 8; i < words.length; i++) {
        String[] range = words[i].split("-", -1);
        if (range[0].startsWith("[")) {
          open.set(Integer.parseInt(range[0].substring(1)));
        } else {
          slots.set(Integer.parseInt(range[0]), Integer.parseInt(range[range.length - 1]) + 1);
        }
      }
      String ip = words[1].substring(0, words[1].indexOf(':'));
      List<String> flags = List.of(words[2].split(",", -1));
      return new Row(words[0], ip, flags, words[3], Long.parseLong(words[6]), slots, open);
    }

    boolean isMaster() {
      return flags.contains("master");
    }

    boolean isReplica() {
      return flags.contains("slave");
    }

    boolean hasFailed() {
      return flags.contains("fail");
    }

    boolean hasSlots() {
      return !slots.isEmpty();
    }
  }

  static NodeTable parse(String text) {
    List<Row> rows = new ArrayList<>();
    for (String line : text.lines().toList()) {
      String[] words = line.split(" ", -1);
      if (words[0].equals("vars")) {
        return new NodeTable(rows, Long.parseLong(words[2]), Long.parseLong(words[4]));
      }
      rows.add(Row.parse(words));
    }
    return new NodeTable(rows, 0, 0);
  }

  Row self() {
    return find(row -> row.flags.contains("myself"));
  }

  Row row(String id) {
    return find(row -> row.id.equals(id));
  }

  boolean knows(String id) {
    return !row(id).equals(Row.UNKNOWN);
  }

  private Row find(Predicate<Row> wanted) {
    return rows.stream().filter(wanted).findFirst().orElse(Row.UNKNOWN);
  }
}
