package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.AOF_ERROR;
import static dev.millrace.engine.simulation.scenario.Event.BRIEFLY_HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;
import static dev.millrace.engine.simulation.scenario.Event.UNSETTLED;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Checks that one server gets its writes to disk in time. There are two limits: 10 ms for writing
 * to the AOF, and 1.2 s for the fsync.
 */
final class DiskAges {

  private static final long UNWRITTEN_NANOS_MAX = Duration.ofMillis(10).toNanos();
  private static final long UNSYNCED_NANOS_MAX = Duration.ofMillis(1200).toNanos();

  /**
   * Matches write commands that only clients send. {@link #wrote} checks that a slow disk delays
   * these commands. DEL is left out because expiry and eviction also generate it, and a slow disk
   * does not delay them.
   */
  private static final Pattern CLIENT_WRITE =
      Pattern.compile("\\*\\d+\r\n\\$\\d+\r\n(SET|MSET|RPUSH|HSET|SADD|ZADD|XADD)\r");

  private final World world;
  private final Member member;
  private final Tally tally;

  /** Maps the end time of each executor loop iteration to the replication offset at that time. */
  private final TreeMap<Long, Long> ends = new TreeMap<>();

  private long lastRoundNanos;
  private long knownWritten;

  DiskAges(World world, Member member, Tally tally) {
    this.world = world;
    this.member = member;
    this.tally = tally;
  }

  /**
   * Forgets the recorded replication offsets, which are no longer valid. Called when the server
   * starts, and when its replication stream is reset to another offset.
   */
  void reset() {
    ends.clear();
    knownWritten = 0;
  }

  void roundEnded(long offset) {
    lastRoundNanos = world.nanos();
    if (ends.isEmpty() || ends.lastEntry().getValue() != offset) {
      ends.put(lastRoundNanos, offset);
    }
  }

  /**
   * Rounds the offset down to the end of an executor loop iteration. The result is therefore never
   * inside a command or transaction. Returns 0 if no recorded iteration ended at or before the
   * offset.
   */
  long roundEndUpTo(long offset) {
    return ends.reversed().values().stream().filter(end -> end <= offset).findFirst().orElse(0L);
  }

  private long endBefore(long nanos) {
    Map.Entry<Long, Long> end = ends.floorEntry(nanos);
    return end == null ? 0 : end.getValue();
  }

  /**
   * Checks that a slow disk applies backpressure: the server must not run client writes while its
   * AOF lags by more than 10 ms, unless it is their replies that wait for the write. Called for
   * each propagated write.
   */
  void wrote(byte[] effect) {
    // Compute the offset that the AOF must have reached. The server checked its AOF lag at some
    // point after the previous executor loop iteration ended. So count the 10 ms back from that
    // end; counting from now would cause false alarms.
    long due = endBefore(lastRoundNanos - UNWRITTEN_NANOS_MAX);
    String head = new String(effect, 0, Math.min(effect.length, 24), StandardCharsets.ISO_8859_1);
    if (due > knownWritten
        && member.settings.is("appendonly", "yes")
        && (member.settings.is("aof-write-before-reply", "no")
            || member.settings.is("appendfsync", "always"))
        && !member.events.within(Duration.ofMillis(250), RECONFIGURATION)
        && CLIENT_WRITE.matcher(head).lookingAt()
        && tally.shouldRun(Check.UNWRITTEN_AGE, skipReason(Duration.ZERO))) {
      knownWritten = AofFiles.of(member).writtenOffset();
      member.require(
          knownWritten >= due,
          "runs a write while bytes older than 10 ms are not written: "
              + knownWritten
              + " < "
              + due);
    }
  }

  /**
   * Checks that {@code appendfsync everysec} and {@code always} fsync every write within 1.2 s, as
   * long as the disk is healthy.
   */
  void checkUnsynced() {
    if (member.settings.is("appendfsync", "no") || member.settings.is("appendonly", "no")) {
      return;
    }
    Duration window = Duration.ofSeconds(4);
    boolean isSlow =
        member.events.within(
            window, SLOW_DISK, HUNG_DISK, BRIEFLY_HUNG_DISK, TIGHT_DISK, FAILING_DISK);
    String skipReason =
        isSlow
            ? "a disk fault"
            : member.events.within(Duration.ofSeconds(2), RECONFIGURATION)
                ? "a new setting"
                : skipReason(window);
    if (tally.shouldRun(Check.UNSYNCED_AGE, skipReason)) {
      long due = endBefore(world.nanos() - UNSYNCED_NANOS_MAX);
      AofFiles files = AofFiles.of(member);
      member.require(
          files.syncedOffset() >= due, "has not fsynced " + due + " after 1.2 s: " + files);
    }
  }

  private String skipReason(Duration window) {
    if (member.needsRestart() && member.events.within(window, AOF_ERROR)) {
      return "a delayed replica needs a restart";
    }
    if (member.events.within(window, NO_AOF, FILE_REMOVED)) {
      return "a new AOF, or a removed file";
    }
    return member.events.isOngoing(UNSETTLED) ? "the AOF is being replaced" : "";
  }
}
