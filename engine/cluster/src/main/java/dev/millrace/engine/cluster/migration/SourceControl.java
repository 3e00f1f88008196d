package dev.millrace.engine.cluster.migration;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.engine.cluster.state.SlotRange;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.link.MasterConnection;
import dev.millrace.engine.following.link.MasterLinkSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The importing node's control connection to a slot migration's source, separate from the
 * replication link. A Millrace source pauses only writes to the migrating slots; a stock source can
 * only pause all writes.
 *
 * <p>Owned by: the migration thread, which blocks on the replies.
 */
final class SourceControl implements AutoCloseable {
  private static final int INFO_BYTES_MAX = 1 << 20;
  private static final int TIMEOUT_SECONDS = 5;
  private static final Pattern OFFSET = Pattern.compile("(?m)^master_repl_offset:(\\d{1,18})\r?$");

  /** Redis 7.2 or later. Valkey reports such a version too. */
  private static final Pattern LATER_REDIS =
      Pattern.compile("(?m)^redis_version:(7\\.[2-9]|[89]\\.|\\d\\d)");

  private final MasterConnection connection;
  private final BitSet slots;
  private Kind kind = Kind.MILLRACE;

  /** The detected capabilities of the source. */
  private enum Kind {
    MILLRACE,
    /** An earlier Millrace release, which supports CLUSTER MIGRATION HOLD but not RESERVE. */
    WITHOUT_FENCING,
    STOCK
  }

  /** Connects and authenticates. */
  SourceControl(ReplicaOf source, BitSet slots, MasterLinkSettings settings) throws IOException {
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
    OptionalLong offset = askMillrace(hold(0));
    return offset.isPresent() ? offset.getAsLong() : offsetFromInfo();
  }

  private long offsetFromInfo() throws IOException {
    kind = Kind.STOCK;
    String info = connection.requestText(INFO_BYTES_MAX, "INFO", "replication");
    Matcher found = OFFSET.matcher(info == null ? "" : info);
    if (!found.find()) {
      throw new IOException(
          "the source refused INFO replication (NOPERM?); masteruser needs +info");
    }
    return Long.parseLong(found.group(1));
  }

  /**
   * Sends a Millrace-specific request and returns its integer reply; empty if the source does not
   * support it.
   */
  private OptionalLong askMillrace(String... request) throws IOException {
    if (kind == Kind.STOCK) {
      return OptionalLong.empty();
    }
    String reply = connection.request(request);
    if (reply.matches(":\\d{1,18}")) {
      return OptionalLong.of(Long.parseLong(reply.substring(1)));
    }
    if (isUnknown(reply)) {
      return OptionalLong.empty();
    }
    throw new IOException("the source refused CLUSTER MIGRATION " + request[2] + ": " + reply);
  }

  /**
   * Pauses writes to the slots; the source resumes them by itself after {@code millis}.
   *
   * @return the offset after the last write to the slots
   */
  long pauseWrites(long millis) throws IOException {
    OptionalLong offset = askMillrace(hold(millis));
    if (offset.isPresent()) {
      return offset.getAsLong();
    }
    String reply = connection.request("CLIENT", "PAUSE", Long.toString(millis), "WRITE");
    if (!reply.startsWith("+")) {
      throw new IOException("the source refused CLIENT PAUSE: " + reply);
    }
    return offsetFromInfo();
  }

  /**
   * Extends the write pause, and tells the source the config epoch with which this node will take
   * over the slots.
   */
  void reserve(long epoch, long millis) throws IOException {
    OptionalLong reply =
        askMillrace("CLUSTER", "MIGRATION", "RESERVE", Long.toString(millis), Long.toString(epoch));
    if (reply.isEmpty() && kind == Kind.MILLRACE) {
      kind = Kind.WITHOUT_FENCING;
    }
  }

  /** Extends the source's write pause. Call after {@link #reserve}. */
  void extendPause(long millis) throws IOException {
    if (isFenced()) {
      reserve(0, millis);
    } else {
      long _ = pauseWrites(millis);
    }
  }

  /**
   * Whether the migration source supports fencing: after its write pause expires, it prevents this
   * node from taking over the slots.
   */
  boolean isFenced() {
    return kind == Kind.MILLRACE;
  }

  /**
   * Whether the source would crash if it lost a slot with keys during its write pause. From 7.2,
   * Redis replicates the deletion of those keys, and asserts that it is not paused.
   */
  boolean crashesOnLosingKeys() throws IOException {
    if (kind != Kind.STOCK) {
      return false;
    }
    String info = connection.requestText(INFO_BYTES_MAX, "INFO", "server");
    return info != null && LATER_REDIS.matcher(info).find() && !info.contains("valkey_version:");
  }

  /**
   * Whether the error reply shows that the server lacks the command or expects different arguments,
   * as stock servers do.
   */
  private static boolean isUnknown(String reply) {
    return reply.matches("(?i)-ERR (unknown|syntax|wrong number).*");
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

  /**
   * Resumes writes on a Millrace source. On a stock source the pause is left to expire, because
   * CLIENT UNPAUSE would also end another importer's pause.
   */
  void resumeWrites() throws IOException {
    OptionalLong _ = askMillrace(hold(0));
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
