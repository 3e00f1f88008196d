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

  /** Encodes the message as one line, which {@link #of} parses. */
  String text();

  /**
   * The handshake that a follower sends when it connects to the leader. It also sends a copy to the
   * other followers, because they need its profile.
   *
   * @param leader the name of the expected leader
   * @param leaseMillis the follower promises not to replace the leader for this long after each
   *     contact
   * @param committed if the follower is a former leader, its commit offset when it last stepped
   *     down
   * @param profile the follower's properties, such as its priority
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

  /**
   * Asks the leader whether it has all of the sender's data. Sent by a node that has keys but no
   * group.
   */
  record Join(String groupId, long epoch, String replicationId, long offset) implements Message {
    @Override
    public String text() {
      return line("join", groupId, epoch, replicationId, offset);
    }
  }

  /**
   * Asks the leader to confirm reads that a follower has run; see {@link FollowerReads}.
   *
   * @param from the lowest replication offset at which a read ran
   * @param to the highest replication offset at which a read ran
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

  /**
   * Tells the leader that the sender is getting on with a large write; see {@link ProgressWatch}.
   * On the wire it is a {@link Kind#BUSY} notice with one more token.
   */
  record Progress(String groupId, long epoch, String node) implements Message {
    private static final String MARK = "progress";

    @Override
    public String text() {
      return line(Kind.BUSY, groupId, epoch, node, MARK);
    }
  }

  /** The type of a {@link Notice}. The names are sent over the network. */
  enum Kind {
    /** Asks the leader to hand leadership over to the sender. */
    HAND_OVER,
    /** Tells the leader that the sender is about to shut down. */
    LEAVING,
    /** Asks the leader whether the sender has every acknowledged write. */
    CONFIRM,
    /**
     * Tells the next leader that the sender has stepped down for this epoch and released its lease.
     */
    RESIGNED,
    /** Announces a new leader, so that the receiver polls the voters immediately. */
    ELECTED,
    /** Tells the leader or a follower that the sender is alive but running a long command. */
    BUSY
  }

  private static String line(Object... tokens) {
    return Stream.of(tokens).map(String::valueOf).collect(Collectors.joining(" "));
  }

  /** Parses a message; null if it is malformed. Extra fields from a later version are ignored. */
  static @Nullable Message of(String text) {
    String[] tokens = text.split(" ", -1);
    try {
      long epoch = Long.parseLong(tokens[2]);
      return switch (tokens[0]) {
        case "hello" ->
            new Hello(
                tokens[1],
                epoch,
                tokens[3],
                tokens[4],
                Long.parseLong(tokens[5]),
                tokens[6],
                Long.parseLong(tokens[7]),
                new Committed(Long.parseLong(tokens[8]), Long.parseLong(tokens[9])),
                Profile.of(tokens, 10));
        case "reads" ->
            new Reads(
                tokens[1],
                epoch,
                tokens[3],
                Long.parseLong(tokens[4]),
                Long.parseLong(tokens[5]),
                Long.parseLong(tokens[6]),
                tokens[7]);
        case "join" -> new Join(tokens[1], epoch, tokens[3], Long.parseLong(tokens[4]));
        default -> {
          Kind kind = Kind.valueOf(tokens[0]);
          yield kind == Kind.BUSY && tokens.length > 4 && tokens[4].equals(Progress.MARK)
              ? new Progress(tokens[1], epoch, tokens[3])
              : new Notice(kind, tokens[1], epoch, tokens[3]);
        }
      };
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      return null;
    }
  }
}
