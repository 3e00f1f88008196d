package dev.millrace.engine.following.link;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterHandshake;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The replication ID and offset of the dataset that a master is about to send.
 *
 * <p>If the RDB comes over a second connection (the RDB channel), this class also performs the
 * replica's part of that handshake. {@code RdbChannels} has the master's part.
 *
 * @param offset the offset at which the replication stream continues after the dataset
 */
record DatasetPoint(ReplicationId id, long offset) {
  private static final Pattern FULLRESYNC =
      Pattern.compile("\\+(?:FULLRESYNC|BASEFIRST) ([0-9a-f]{40}) (\\d{1,18})");
  private static final Pattern ENDOFF =
      Pattern.compile("\\$ENDOFF:(\\d{1,18}) ([0-9a-f]{40}) (-?\\d{1,9}) (\\d{1,18})");

  /** Parses {@code +FULLRESYNC replid offset}, or the same after {@code +BASEFIRST}. */
  static DatasetPoint parseFullResync(String reply) throws IOException {
    Matcher matcher = FULLRESYNC.matcher(reply);
    if (!matcher.matches()) {
      throw new IOException("the master replied to PSYNC with " + reply);
    }
    return new DatasetPoint(
        ReplicationId.parse(matcher.group(1)), Long.parseLong(matcher.group(2)));
  }

  /**
   * Starts a full sync over two connections. The RDB will arrive on the second connection, and the
   * replication stream on the first.
   *
   * @param psyncReply the master's reply to PSYNC on the first connection
   * @param listeningPort our port, which the master shows when it lists its replicas
   */
  static DatasetPoint requestOnRdbChannel(
      MasterConnection first, MasterConnection second, String psyncReply, int listeningPort)
      throws IOException {
    if (psyncReply.equals("+DUALCHANNELSYNC")) {
      return requestOnValkeyChannel(first, second, listeningPort);
    }
    String[] words = psyncReply.split(" ", -1);
    if (words.length != 2) {
      throw new IOException("the master replied to PSYNC with " + psyncReply);
    }
    // Announce that we accept an RDB of unknown length. Otherwise the master would first write the
    // RDB to disk to learn its length.
    require(second, "+", "REPLCONF", "capa", "eof");
    require(second, "+", "REPLCONF", "rdb-channel", "1", "main-ch-client-id", words[1]);
    return parseFullResync(second.request("PSYNC", "?", "-1"));
  }

  private static DatasetPoint requestOnValkeyChannel(
      MasterConnection first, MasterConnection second, int listeningPort) throws IOException {
    MasterHandshake.announceVersion(second);
    String port = Integer.toString(listeningPort);
    require(
        second,
        "+",
        "REPLCONF",
        "capa",
        "eof",
        "rdb-only",
        "1",
        "rdb-channel",
        "1",
        "listening-port",
        port);
    String reply = second.request("SYNC");
    Matcher matcher = ENDOFF.matcher(reply);
    if (!matcher.matches()) {
      throw new IOException("the master replied to SYNC on the RDB channel with " + reply);
    }
    // Ignore the database number in the reply, because the RDB contains it too.
    String id = matcher.group(2);
    long offset = Long.parseLong(matcher.group(1));
    require(first, "+", "REPLCONF", "set-rdb-client-id", matcher.group(4));
    require(first, "+CONTINUE", "PSYNC", id, Long.toString(offset + 1));
    return new DatasetPoint(ReplicationId.parse(id), offset);
  }

  private static void require(MasterConnection from, String replyPrefix, String... words)
      throws IOException {
    String reply = from.request(words);
    if (!reply.startsWith(replyPrefix)) {
      throw new IOException("the master replied to " + String.join(" ", words) + " with " + reply);
    }
  }
}
