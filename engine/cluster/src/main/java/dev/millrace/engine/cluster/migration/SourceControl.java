package dev.millrace.engine.cluster.migration;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.engine.cluster.state.SlotRange;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The importing node's control connection to a slot migration's source, separate from the
 * replication link.
 *
 * <p>Owned by: the migration thread, which blocks on the replies.
 */
final class SourceControl implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 5;

  /** The reply of a stock server, which lacks the command or expects other arguments. */
  private static final Pattern UNKNOWN =
      Pattern.compile("(?i)-ERR (unknown|syntax|wrong number).*");

  private final MasterConnection connection;
  private final ReplicaOf source;
  private final BitSet slots;

  /** Connects and authenticates. */
  SourceControl(ReplicaOf source, BitSet slots, MasterLinkSettings settings) throws IOException {
    this.source = source;
    this.slots = slots;
    connection =
        new MasterConnection(
            settings.machine(),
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

  /**
   * Asks the migration source for its replication offset. Do not call this while the source has
   * paused writes: it sends CLUSTER MIGRATION HOLD 0, which also resumes them.
   */
  long offset() throws IOException {
    return ask(hold(0));
  }

  private long ask(String... request) throws IOException {
    String reply = connection.request(request);
    if (reply.matches(":\\d{1,18}")) {
      return Long.parseLong(reply.substring(1));
    }
    if (UNKNOWN.matcher(reply).matches()) {
      throw new IOException(
          source.text()
              + " does not support Millrace's atomic import; move the slots key by key with"
              + " redis-cli --cluster reshard");
    }
    throw new IOException("the source refused CLUSTER MIGRATION " + request[2] + ": " + reply);
  }

  /**
   * Pauses writes to the slots; the source resumes them by itself after {@code millis}.
   *
   * @return the offset after the last write to the slots
   */
  long pauseWrites(long millis) throws IOException {
    return ask(hold(millis));
  }

  /**
   * Extends the write pause, and tells the source the config epoch with which this node will take
   * over the slots. If the pause expires, the source overrules that epoch.
   */
  void reserve(long epoch, long millis) throws IOException {
    long _ = ask("CLUSTER", "MIGRATION", "RESERVE", Long.toString(millis), Long.toString(epoch));
  }

  /** Extends the source's write pause. Call after {@link #reserve}. */
  void extendPause(long millis) throws IOException {
    reserve(0, millis);
  }

  private String[] hold(long millis) {
    List<String> arguments = new ArrayList<>(List.of("CLUSTER", "MIGRATION", "HOLD"));
    arguments.add(Long.toString(millis));
    for (SlotRange range : SlotRange.of(slots)) {
      arguments.add(Integer.toString(range.first()));
      arguments.add(Integer.toString(range.last()));
    }
    return arguments.toArray(String[]::new);
  }

  void resumeWrites() throws IOException {
    long _ = ask(hold(0));
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
