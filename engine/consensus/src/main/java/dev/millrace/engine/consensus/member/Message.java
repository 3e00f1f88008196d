package dev.millrace.engine.consensus.member;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node-to-node message. The receiver replies with a {@link Verdict}. */
public sealed interface Message {
  /** The ID of the sender's group. */
  String groupId();

  /** The epoch that the message is about. */
  long epoch();

  /** The line that {@link #of} reads. */
  String text();

  /**
   * The handshake of every replication link. Identifies the follower and the expected leader.
   *
   * @param leader the name of the expected leader
   * @param leaseMillis how long the follower will not replace the leader after hearing from it
   * @param committed the highest offset that the follower knows to be acknowledged
   * @param profile also needed by the other followers, which get this message without a link
   */
  record Hello(
      String groupId,
      long epoch,
      String leader,
      String node,
      long incarnation,
      String address,
      long leaseMillis,
      Committed committed,
      Profile profile)
      implements Message {
    @Override
    public String text() {
      return line(
          "hello",
          groupId,
          epoch,
          leader,
          node,
          incarnation,
          address,
          leaseMillis,
          committed.epoch(),
          committed.offset(),
          profile.text());
    }
  }

  /** A node with keys and without a group asks whether the leader's stream contains its own. */
  record Join(String groupId, long epoch, String replicationId, long offset) implements Message {
    @Override
    public String text() {
      return line("join", groupId, epoch, replicationId, offset);
    }
  }

  /**
   * A follower asks its leader to confirm reads that it has run: see {@link FollowerReads}.
   *
   * @param from no read ran before this offset
   * @param to no read ran after this offset
   * @param slots in a cluster, the slots that were read, encoded as one token
   */
  record Reads(
      String groupId, long epoch, String node, long incarnation, long from, long to, String slots)
      implements Message {
    @Override
    public String text() {
      return "reads "
          + groupId
          + ' '
          + epoch
          + ' '
          + node
          + ' '
          + incarnation
          + ' '
          + from
          + ' '
          + to
          + ' '
          + slots;
    }
  }

  /** A short notification from the named node. */
  record Notice(Kind kind, String groupId, long epoch, String node) implements Message {
    @Override
    public String text() {
      return line(kind, groupId, epoch, node);
    }
  }

  /** The type of a {@link Notice}. The names are sent over the network. */
  enum Kind {
    /** To the leader: hand over to the sender. */
    HAND_OVER,
    /** To the leader: the sender is about to stop. */
    LEAVING,
    /** To the leader: does the sender have every acknowledged write? */
    CONFIRM,
    /** To the successor: the sender never serves this epoch again, so its lease is void. */
    RESIGNED,
    /** From a new leader: ask the voters now. */
    ELECTED,
    /** Between a leader and a follower: the sender is silent because it runs a long command. */
    BUSY
  }

  private static String line(Object... words) {
    return Stream.of(words).map(String::valueOf).collect(Collectors.joining(" "));
  }

  /** Parses a message; null if it is malformed. Extra fields from a later version are ignored. */
  static @Nullable Message of(String text) {
    String[] words = text.split(" ", -1);
    try {
      long epoch = Long.parseLong(words[2]);
      return switch (words[0]) {
        case "hello" ->
            new Hello(
                words[1],
                epoch,
                words[3],
                words[4],
                Long.parseLong(words[5]),
                words[6],
                Long.parseLong(words[7]),
                new Committed(Long.parseLong(words[8]), Long.parseLong(words[9])),
                Profile.of(words, 10));
        case "reads" ->
            new Reads(
                words[1],
                epoch,
                words[3],
                Long.parseLong(words[4]),
                Long.parseLong(words[5]),
                Long.parseLong(words[6]),
                words[7]);
        case "join" -> new Join(words[1], epoch, words[3], Long.parseLong(words[4]));
        default -> new Notice(Kind.valueOf(words[0]), words[1], epoch, words[3]);
      };
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      return null;
    }
  }
}
