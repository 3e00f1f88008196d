package dev.millrace.engine.consensus.group;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A change that a node proposes to the voters. It is safe to retry if no reply arrives. */
public sealed interface Proposal {
  /** The name of the affected group. */
  String group();

  /** Encodes this as tokens for {@link #of}. */
  List<String> words();

  /**
   * Tells the voters an in-sync replica's offset, for the next election. The replica sends this
   * when it has lost contact with the leader.
   *
   * @param epoch the epoch of the unreachable leader
   * @param offset the end of the replica's replication stream
   */
  record Stand(String group, String id, long epoch, String node, long offset) implements Proposal {
    @Override
    public List<String> words() {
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
    public List<String> words() {
      // Voters of older releases do not know Bypass, so encode it as a Stand with a prefixed node
      // name. They can parse that, and refuse it because no member has such a name.
      return new Stand(group, id, epoch, Group.BYPASSING + node, offset).words();
    }
  }

  /**
   * A request to become the leader.
   *
   * @param epoch the new epoch
   * @param byForce allows a node that is not in sync to lead, losing the writes that it lacks
   */
  record Lead(String group, String id, long epoch, Leader leader, boolean byForce)
      implements Proposal {
    @Override
    public List<String> words() {
      return List.of(
          byForce ? "force" : "lead",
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
    public List<String> words() {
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
    public List<String> words() {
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
    public List<String> words() {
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

  private static String text(long number) {
    return Long.toString(number);
  }

  /** Parses a proposal; null if it is malformed. */
  static @Nullable Proposal of(List<String> words) {
    if (words.stream().anyMatch(word -> !word.matches("[\\x21-\\x7e]{1,255}"))) {
      return null;
    }
    try {
      return words.isEmpty() ? null : parsed(words);
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private static @Nullable Proposal parsed(List<String> words) {
    int count = words.size();
    return switch (words.getFirst()) {
      case "stand" -> count != 6 ? null : stand(words);
      case "lead", "force" ->
          count != 7
              ? null
              : new Lead(
                  words.get(1),
                  words.get(2),
                  number(words, 3),
                  leader(words),
                  words.getFirst().equals("force"));
      case "admit" ->
          count != 9
              ? null
              : new Admit(
                  words.get(1),
                  words.get(2),
                  number(words, 3),
                  leader(words),
                  words.get(7),
                  words.get(8));
      case "dismiss" ->
          count != 8
              ? null
              : new Dismiss(
                  words.get(1), words.get(2), number(words, 3), leader(words), words.get(7));
      case "checkpoint" ->
          count != 8
              ? null
              : new Checkpoint(
                  words.get(1), words.get(2), number(words, 3), leader(words), number(words, 7));
      default -> null;
    };
  }

  private static Proposal stand(List<String> words) {
    String node = words.get(4);
    if (node.startsWith(Group.BYPASSING)) {
      String name = node.substring(Group.BYPASSING.length());
      return new Bypass(words.get(1), words.get(2), number(words, 3), name, number(words, 5));
    }
    return new Stand(words.get(1), words.get(2), number(words, 3), node, number(words, 5));
  }

  private static Leader leader(List<String> words) {
    return new Leader(words.get(4), number(words, 5), words.get(6));
  }

  private static long number(List<String> words, int at) {
    return Long.parseLong(words.get(at));
  }
}
