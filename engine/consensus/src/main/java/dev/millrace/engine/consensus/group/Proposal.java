package dev.millrace.engine.consensus.group;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A change that a node proposes to the voters. It is safe to retry if no reply arrives. */
public sealed interface Proposal {
  /** The name of the affected group. */
  String group();

  /** Encodes this as tokens for {@link #of}. */
  List<String> tokens();

  /**
   * Tells the voters an in-sync replica's offset, for the next election. The replica sends this
   * when it has lost contact with the leader.
   *
   * @param epoch the epoch of the unreachable leader
   * @param offset the end of the replica's replication stream
   */
  record Stand(String group, String id, long epoch, String node, long offset) implements Proposal {
    @Override
    public List<String> tokens() {
      return List.of("stand", group, id, text(epoch), node, text(offset));
    }
  }

  /**
   * Tells the voters that a restarted node will stand for election although other in-sync replicas
   * may have more data.
   *
   * <p>A restarted node first waits for the other replicas to report their offsets. It sends this
   * proposal when that wait times out. If it is then elected, the replicas that may have more data
   * are recorded as {@link Bypassed}.
   */
  record Bypass(String group, String id, long epoch, String node, long offset) implements Proposal {
    @Override
    public List<String> tokens() {
      // Voters on older releases cannot parse a Bypass proposal. So send a Stand proposal, and mark
      // it with a prefix on the node name. An older voter sees an unknown node and simply refuses.
      return new Stand(group, id, epoch, Group.BYPASSING + node, offset).tokens();
    }
  }

  /**
   * A request to become the leader.
   *
   * @param epoch the new epoch
   * @param forced allows a node that is not in sync to lead, losing the writes that it lacks
   */
  record Lead(String group, String id, long epoch, Leader leader, boolean forced)
      implements Proposal {
    @Override
    public List<String> tokens() {
      return List.of(
          forced ? "force" : "lead",
          group,
          id,
          text(epoch),
          leader.node(),
          text(leader.incarnation()),
          leader.address());
    }
  }

  /**
   * Adds a node to the in-sync replicas. The leader proposes this once the node has every
   * acknowledged write.
   *
   * @param version the group version known to the leader
   */
  record Admit(String group, String id, long version, Leader by, String node, String address)
      implements Proposal {
    @Override
    public List<String> tokens() {
      return List.of(
          "admit",
          group,
          id,
          text(version),
          by.node(),
          text(by.incarnation()),
          by.address(),
          node,
          address);
    }
  }

  /**
   * The leader removes a node from the in-sync replicas.
   *
   * @param version the group version known to the leader
   */
  record Dismiss(String group, String id, long version, Leader by, String node)
      implements Proposal {
    @Override
    public List<String> tokens() {
      return List.of(
          "dismiss",
          group,
          id,
          text(version),
          by.node(),
          text(by.incarnation()),
          by.address(),
          node);
    }
  }

  /**
   * The leader records a commit offset.
   *
   * @param version the group version known to the leader
   */
  record Checkpoint(String group, String id, long version, Leader by, long offset)
      implements Proposal {
    @Override
    public List<String> tokens() {
      return List.of(
          "checkpoint",
          group,
          id,
          text(version),
          by.node(),
          text(by.incarnation()),
          by.address(),
          text(offset));
    }
  }

  /**
   * Changes the {@link Roster}.
   *
   * @param millis the sender's wall clock
   */
  record RosterChange(
      String group, String id, Roster.Event event, String node, String zone, long millis)
      implements Proposal {
    private static final String PREFIX = "@roster";

    @Override
    public List<String> tokens() {
      // Encoded like a Bypass, so that a voter of an older release refuses it.
      return new Stand(group, id, 0, String.join(",", PREFIX, event.name(), node, zone), millis)
          .tokens();
    }
  }

  private static String text(long number) {
    return Long.toString(number);
  }

  /** Parses a proposal; null if it is malformed. */
  static @Nullable Proposal of(List<String> tokens) {
    if (tokens.stream().anyMatch(word -> !word.matches("[\\x21-\\x7e]{1,255}"))) {
      return null;
    }
    try {
      return tokens.isEmpty() ? null : parsed(tokens);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static @Nullable Proposal parsed(List<String> tokens) {
    int count = tokens.size();
    return switch (tokens.getFirst()) {
      case "stand" -> count != 6 ? null : stand(tokens);
      case "lead", "force" ->
          count != 7
              ? null
              : new Lead(
                  tokens.get(1),
                  tokens.get(2),
                  number(tokens, 3),
                  leader(tokens),
                  tokens.getFirst().equals("force"));
      case "admit" ->
          count != 9
              ? null
              : new Admit(
                  tokens.get(1),
                  tokens.get(2),
                  number(tokens, 3),
                  leader(tokens),
                  tokens.get(7),
                  tokens.get(8));
      case "dismiss" ->
          count != 8
              ? null
              : new Dismiss(
                  tokens.get(1), tokens.get(2), number(tokens, 3), leader(tokens), tokens.get(7));
      case "checkpoint" ->
          count != 8
              ? null
              : new Checkpoint(
                  tokens.get(1),
                  tokens.get(2),
                  number(tokens, 3),
                  leader(tokens),
                  number(tokens, 7));
      default -> null;
    };
  }

  private static Proposal stand(List<String> tokens) {
    String node = tokens.get(4);
    String[] parts = node.split(",", -1);
    if (parts.length == 4 && parts[0].equals(RosterChange.PREFIX)) {
      return new RosterChange(
          tokens.get(1),
          tokens.get(2),
          Roster.Event.valueOf(parts[1]),
          parts[2],
          parts[3],
          number(tokens, 5));
    }
    if (node.startsWith(Group.BYPASSING)) {
      String name = node.substring(Group.BYPASSING.length());
      return new Bypass(tokens.get(1), tokens.get(2), number(tokens, 3), name, number(tokens, 5));
    }
    return new Stand(tokens.get(1), tokens.get(2), number(tokens, 3), node, number(tokens, 5));
  }

  private static Leader leader(List<String> tokens) {
    return new Leader(tokens.get(4), number(tokens, 5), tokens.get(6));
  }

  private static long number(List<String> tokens, int at) {
    return Long.parseLong(tokens.get(at));
  }
}
