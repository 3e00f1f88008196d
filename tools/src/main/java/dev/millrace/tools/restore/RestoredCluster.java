package dev.millrace.tools.restore;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Makes a cluster of restored shards: writes the {@code nodes.conf} of each, and prints the steps
 * that join them. Without that file a server claims each slot in which it has keys, and of two
 * servers that claim a slot, one deletes its keys when they meet.
 *
 * <p>The nodes get new IDs, so that the original cluster never takes them for its own.
 */
final class RestoredCluster {
  static final String UNKNOWN =
      "the slots of the shards at that time are not known (they were changing, or a release up to 0.6.0 wrote the backup), nor whether one was half moved."
          + " Each server claims the slots in which it has keys. If CLUSTER NODES shows a slot on two servers, joining them deletes one half: restore with --into instead";

  private static final int FIRST_PORT = 7000;
  private static final int ID_BYTES = 20;

  /** How many nodes each one is told to meet. It finds the others by gossip, which takes longer. */
  private static final int MEETS_MAX = 4;

  /** A half-moved slot, with the indexes of its shards. */
  private record Move(int slot, int source, int target) {}

  private final boolean isKnown;
  private final List<ShardSlots> slots = new ArrayList<>();
  private final List<String> ids = new ArrayList<>();
  private final List<Move> moves = new ArrayList<>();

  /** If the layout does not fit the shards or their keys, the slots count as unknown. */
  RestoredCluster(List<RestorePoint> points, List<BaseSurvey> bases, SlotHistory.Layout layout)
      throws IOException {
    Map<String, ShardSlots> recorded = layout.shards();
    List<String> names = points.stream().map(point -> point.branch().shard()).toList();
    SecureRandom random = new SecureRandom();
    for (String name : names) {
      byte[] id = new byte[ID_BYTES];
      random.nextBytes(id);
      ids.add(HexFormat.of().formatHex(id));
      slots.add(recorded.getOrDefault(name, ShardSlots.NONE));
    }
    isKnown =
        recorded.size() == names.size()
            && recorded.keySet().containsAll(names)
            && findMoves(points, bases);
    if (!isKnown) {
      moves.clear();
    }
  }

  /**
   * Returns false if the keys contradict the slots. Valkey would delete those keys at its start. A
   * single slot that a shard shares with the owner counts as half moved: its move was abandoned, or
   * began after the last poll.
   */
  private boolean findMoves(List<RestorePoint> points, List<BaseSurvey> bases) throws IOException {
    List<OccupiedSlots> occupied = new ArrayList<>();
    for (int shard = 0; shard < points.size(); shard++) {
      occupied.add(new OccupiedSlots(points.get(shard), bases.get(shard)));
    }
    for (int target = 0; target < slots.size(); target++) {
      BitSet stray = occupied.get(target).certain();
      stray.andNot(slots.get(target).all());
      for (int source = 0; source < slots.size(); source++) {
        BitSet open = (BitSet) stray.clone();
        open.or(slots.get(target).imported());
        open.and(slots.get(source).owned());
        for (int slot : open.stream().toArray()) {
          if (stray.get(slot)
              && (stray.cardinality() > 1 || !occupied.get(source).mayInclude(slot))) {
            return false;
          }
          moves.add(new Move(slot, source, target));
        }
      }
    }
    return true;
  }

  boolean hasHalfMovedSlot() {
    return !moves.isEmpty();
  }

  /**
   * Writes a shard's {@code nodes.conf} if the slots are known, and returns its server's options.
   */
  String write(int shard, Path data) throws IOException {
    if (isKnown) {
      new DirectoryLocation(data)
          .write("nodes.conf", nodesFile(shard).getBytes(StandardCharsets.US_ASCII));
    }
    return ids.size() > 1 ? " --port " + (FIRST_PORT + shard) : "";
  }

  /**
   * The file has no addresses, so the servers may run anywhere. A server accepts an address from
   * gossip only for a node that it suspects to have failed. It has to know the slots of the others,
   * or it would claim one for a stranded key.
   */
  private String nodesFile(int self) {
    StringBuilder file = new StringBuilder();
    for (int node = 0; node < ids.size(); node++) {
      String flags = node == self ? "myself,master" : "master,fail?,noaddr";
      String owned = ShardSlots.ranges(slots.get(node).owned());
      file.append(
          (ids.get(node) + " :0@0 " + flags + " - 0 0 " + (node + 1) + " connected " + owned)
              .strip());
      for (Move move : node == self ? moves : List.<Move>of()) {
        if (move.source == self) {
          file.append(" [" + move.slot + "->-" + ids.get(move.target) + "]");
        } else if (move.target == self) {
          file.append(" [" + move.slot + "-<-" + ids.get(move.source) + "]");
        }
      }
      file.append('\n');
    }
    return file + "vars currentEpoch " + ids.size() + " lastVoteEpoch 0\n";
  }

  /** Prints what to run, with this command-line client, once the servers have started. */
  void printSteps(PrintWriter out, String cli) {
    if (!isKnown) {
      out.println("note: " + UNKNOWN);
    }
    if (ids.size() > 1) {
      out.println(
          "When all servers have loaded their data, join them (on several machines, by their addresses). The cluster may take 40 s to come up:");
    }
    for (int node = 1; node < ids.size(); node++) {
      for (int other = 0; other < Math.min(node, MEETS_MAX); other++) {
        out.println(step(cli, node, "MEET 127.0.0.1 " + (FIRST_PORT + other)));
      }
    }
    for (Move move : moves) {
      out.printf(
          "Slot %d was half moved. Open it again; `%s --cluster fix` can then finish the move:%n",
          move.slot, cli);
      String setSlot = "SETSLOT " + move.slot;
      out.println(step(cli, move.target, setSlot + " IMPORTING " + ids.get(move.source)));
      out.println(step(cli, move.source, setSlot + " MIGRATING " + ids.get(move.target)));
    }
    BitSet assigned = new BitSet();
    slots.forEach(shard -> assigned.or(shard.owned()));
    if (!isKnown || assigned.cardinality() < SlotHashing.SLOTS) {
      out.println("When CLUSTER NODES lists all servers, assign the slots that none of them has:");
      out.println("  " + cli + " --cluster fix 127.0.0.1:" + (ids.size() > 1 ? FIRST_PORT : 6379));
    }
  }

  private static String step(String cli, int node, String subcommand) {
    return "  " + cli + " -h 127.0.0.1 -p " + (FIRST_PORT + node) + " CLUSTER " + subcommand;
  }
}
