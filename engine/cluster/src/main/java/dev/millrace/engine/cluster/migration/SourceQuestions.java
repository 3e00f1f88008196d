package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.SlotRange;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.MasterConnection;
import dev.millrace.engine.following.MasterLinkSettings;
import dev.millrace.engine.replication.ReplicationCounters;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a move asks of its source beside the stream: how far that is, and to hold writes for a
 * moment. A Millrace server holds those to the moving slots, any other all.
 *
 * <p>Owned by: the move's thread, which waits for the answers.
 */
final class SourceQuestions implements AutoCloseable {
  private static final int INFO_BYTES_MAX = 1 << 20;
  private static final int TIMEOUT_SECONDS = 5;
  private static final Pattern OFFSET = Pattern.compile("(?m)^master_repl_offset:(\\d{1,18})\r?$");

  private final MasterConnection connection;
  private boolean holdsAll;

  /** Connects, and says who we are. */
  SourceQuestions(ReplicaOf source, MasterLinkSettings settings) throws IOException {
    connection =
        new MasterConnection(
            source,
            settings.sourceAddress(),
            () -> TIMEOUT_SECONDS,
            settings.layer(),
            new ReplicationCounters());
    try {
      connection.authenticate(settings.user(), settings.password());
    } catch (IOException e) {
      connection.close();
      throw e;
    }
  }

  /** Where the source's stream ends now. */
  long offset() throws IOException {
    String info = connection.askForText(INFO_BYTES_MAX, "INFO", "replication");
    Matcher found = OFFSET.matcher(info == null ? "" : info);
    if (!found.find()) {
      throw new IOException("the source does not report its replication offset");
    }
    return Long.parseLong(found.group(1));
  }

  /**
   * Has the source hold writes to the slots; after so long it lets them run by itself.
   *
   * @return where its stream ends, as far as it is about the slots
   */
  long holdWrites(BitSet slots, long millis) throws IOException {
    if (!holdsAll) {
      String answer = connection.ask(hold(slots, millis));
      if (answer.matches(":\\d{1,18}")) {
        return Long.parseLong(answer.substring(1));
      }
      if (!isUnknown(answer)) {
        throw new IOException("the source refused to pause writes: " + answer);
      }
      holdsAll = true;
    }
    String answer = connection.ask("CLIENT", "PAUSE", Long.toString(millis), "WRITE");
    if (!answer.startsWith("+")) {
      throw new IOException("the source refused to pause writes: " + answer);
    }
    return offset();
  }

  /** Other servers have no such command, or know other words after it. */
  private static boolean isUnknown(String answer) {
    return answer.matches("(?i)-ERR (unknown|syntax|wrong number).*");
  }

  private static String[] hold(BitSet slots, long millis) {
    List<String> words = new ArrayList<>(List.of("CLUSTER", "MIGRATION", "HOLD"));
    words.add(Long.toString(millis));
    for (SlotRange range : SlotRange.of(slots)) {
      words.add(Integer.toString(range.first()));
      words.add(Integer.toString(range.last()));
    }
    return words.toArray(String[]::new);
  }

  /** Whether it holds writes to all slots until it is told to let them run. */
  boolean holdsAll() {
    return holdsAll;
  }

  /** Has it let them run: for those that are not served there any more it says so. */
  void letWritesRun(BitSet slots) throws IOException {
    if (holdsAll) {
      connection.ask("CLIENT", "UNPAUSE");
    } else {
      connection.ask(hold(slots, 0));
    }
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
