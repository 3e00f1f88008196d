package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.Tap;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Checks the disks at the moment when a client's socket gets a reply, and when the voters elect or
 * admit a node. It asks the nodes nothing.
 */
final class Promises {
  private final boolean followerReads;
  private final Map<String, Service> byAddress = new HashMap<>();
  private final Map<Service, Long> electedEpochs = new HashMap<>();

  /** The writes that were acknowledged, or shown to a reader. */
  private final BitSet promised = new BitSet();

  /**
   * What a member had fsynced when a fault took its data, by name. That is no reason to elect it.
   */
  private final Map<String, BitSet> destroyed = new HashMap<>();

  private Map<String, String> members = Map.of();
  private long epoch;
  private long servedEpoch;
  private int minReplicas;

  Promises(Layout layout) {
    minReplicas = layout.minReplicas();
    followerReads = layout.followerReads();
  }

  void minReplicasChanged(int value) {
    minReplicas = value;
  }

  void add(Service node) {
    byAddress.put(Sites.addressOf(node), node);
  }

  void beforeDataLoss(Service node) {
    destroyed
        .computeIfAbsent(Volume.nameOf(node), _ -> new BitSet())
        .or(Volume.fsyncedWrites(node));
  }

  /**
   * Forgets and returns the promised writes, before an election that the manual allows to lose
   * them.
   */
  BitSet waive() {
    BitSet waived = (BitSet) promised.clone();
    promised.clear();
    return waived;
  }

  /** Observes a connection of a client, which sends one short command at a time. */
  Tap tapFor(Service node) {
    return new Tap() {
      private String request = "";
      private long servedEpochAtRequest;

      @Override
      public void read(ByteBuffer bytes) {
        request = StandardCharsets.ISO_8859_1.decode(bytes).toString();
        servedEpochAtRequest = servedEpoch;
      }

      @Override
      public void wrote(ByteBuffer bytes) {
        String reply = StandardCharsets.ISO_8859_1.decode(bytes).toString();
        if (request.contains("\nMSET\r") && reply.startsWith("+")) {
          requireOnlyLeader(node, servedEpochAtRequest);
          promise(Volume.writesIn(request));
          requireCopies(Volume.writesIn(request));
        } else if (request.contains("\nGET\r") && reply.startsWith("$")) {
          if (!followerReads) {
            requireOnlyLeader(node, servedEpochAtRequest);
          }
          promise(Volume.writesIn(reply));
        }
      }
    };
  }

  /** Called with each new epoch or membership in the voters' register. */
  void decided(Group group) {
    if (group.epoch() != epoch) {
      Service leader = at(group.leader().address());
      require(promised, "the elected " + leader, Volume.fsyncedWrites(leader));
      epoch = group.epoch();
      electedEpochs.put(leader, epoch);
    }
    destroyed.keySet().removeIf(name -> members.containsKey(name) && !group.has(name));
    members = group.members();
    checkMembers("after a decision");
  }

  private void promise(BitSet write) {
    if (!write.intersects(promised)) {
      promised.or(write);
      checkMembers("at a reply");
    }
  }

  void checkMembers(String when) {
    members.forEach((name, address) -> {
      BitSet writes = Volume.fsyncedWrites(at(address));
      writes.or(destroyed.getOrDefault(name, new BitSet()));
      require(promised, when + ", the member " + at(address), writes);
    });
  }

  static void require(BitSet promised, String node, BitSet fsynced) {
    BitSet missing = (BitSet) promised.clone();
    missing.andNot(fsynced);
    if (!missing.isEmpty()) {
      throw new AssertionError(node + " has not fsynced the acknowledged writes " + missing);
    }
  }

  private void requireCopies(BitSet write) {
    // The members have just been checked.
    if (members.size() <= minReplicas
        && byAddress.values().stream().map(Volume::fsyncedWrites).filter(write::intersects).count()
            <= minReplicas) {
      throw new AssertionError("the acknowledged write " + write + " has too few copies");
    }
  }

  /** A reply may be late, but a request that arrives after a later leader has served gets none. */
  private void requireOnlyLeader(Service node, long servedEpochAtRequest) {
    long elected = electedEpochs.getOrDefault(node, -1L);
    if (elected < servedEpochAtRequest) {
      throw new AssertionError(
          "two leaders serve: " + node + ", and that of epoch " + servedEpochAtRequest);
    }
    servedEpoch = Math.max(servedEpoch, elected);
  }

  private Service at(String address) {
    return Objects.requireNonNull(byAddress.get(address), address);
  }
}
