package dev.millrace.engine.consensus.group;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a node proposes to the voters. Each proposal may be retried when no reply came. */
public sealed interface Proposal {
  /** The name of the group that it is about. */
  String group();

  /** The words that {@link #of} reads. */
  List<String> words();

  /**
   * A member that has lost its leader tells how much it has.
   *
   * @param epoch of the lost leader
   * @param offset where its stream ends
   */
  record Stand(String group, String id, long epoch, String node, long offset) implements Proposal {
    @Override
    public List<String> words() {
      return List.of("stand", group, id, text(epoch), node, text(offset));
    }
  }

  /**
   * A restarted candidate has stopped waiting for the other members. If it is elected, those that
   * may have more are recorded as {@link Bypassed}.
   */
  record Bypass(String group, String id, long epoch, String node, long offset) implements Proposal {
    @Override
    public List<String> words() {
      // In a form that a voter of an older release parses, and refuses.
      return new Stand(group, id, epoch, Group.BYPASSING + node, offset).words();
    }
  }

  /**
   * A node is to lead.
   *
   * @param epoch that it would begin
   * @param byForce whether it need not be a member: what only members have is lost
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
   * The leader takes a node in that has all it has told clients.
   *
   * @param version of the group that it knows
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
   * The leader will not wait for that node any more.
   *
   * @param version of the group that it knows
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
   * @param version of the group that it knows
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

  /** The proposal that these words are; null when they are none. */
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
