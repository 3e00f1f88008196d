package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.FORCED_PROMOTION;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.REPLACEMENT;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the restart of a crashed master has every write that a client has read, unless the
 * disk was a second behind. A random crash would rarely hit the moment that matters, so the AOF is
 * also checked whenever a client has read a write.
 */
final class CrashSafeReads {
  /** The server stops waiting just before the second is over. */
  private static final long LATE_NANOS = Duration.ofMillis(950).toNanos();

  /** An offset of the replication stream, and a time. */
  private record Point(long offset, long nanos) {}

  private final World world;
  private final Member member;
  private final Checks checks;
  private final Deque<Point> unwritten = new ArrayDeque<>();
  private @Nullable Point lastRead;
  private long lateNanos = -1;
  private long replicaNanos = -1;
  private long powerCutNanos = -1;

  CrashSafeReads(World world, Member member, Checks checks) {
    this.world = world;
    this.member = member;
    this.checks = checks;
    member.onServer(this::started);
    member.onEnd(end -> {
      if (end == Member.End.POWER_CUT || end == Member.End.WIPE) {
        powerCutNanos = world.nanos();
      }
    });
  }

  /** Whether the settings make reads wait for the AOF, as long as the server is a master. */
  boolean isPromised() {
    return member.settings.is("appendonly", "yes")
        && !member.settings.is("aof-write-before-reply", "no");
  }

  /** Checks a unique value that a client has just been shown, and that was sent since that time. */
  void shown(String value, long sinceNanos) {
    if (!isPromised() || replicaNanos >= sinceNanos) {
      return;
    }
    String skipReason =
        lateNanos >= sinceNanos
            ? "the disk was a second behind"
            : member.events.since(sinceNanos, RECONFIGURATION) ? "a new setting" : loss(sinceNanos);
    if (checks.tally().shouldRun(Check.AOF_BEFORE_READ, skipReason)) {
      long offset = checks.model().offsetAfter(value);
      long written = AofFiles.of(member).writtenOffset();
      member.require(
          written >= offset,
          "shows a value that a crash would lose: %d < %d".formatted(written, offset));
      lastRead = new Point(offset, sinceNanos);
    }
  }

  /** What, other than a crash of the process, may have taken a write out of the AOF. */
  private String loss(long sinceNanos) {
    if (powerCutNanos >= sinceNanos) {
      return "a power failure, or a new volume";
    }
    return replicaNanos >= sinceNanos
            || member.events.since(sinceNanos, NO_AOF, FILE_REMOVED, REPLACEMENT, FORCED_PROMOTION)
        ? "a new AOF or role, or a removed file"
        : "";
  }

  private void started(Insight server) {
    ReplicationStream stream = server.storage().store().stream();
    Point read = lastRead;
    if (read != null) {
      // The dump that replaces a failed AOF has a history of its own; Watcher checks it.
      boolean mayBeDump = member.events.since(0, FAILING_DISK);
      String skipReason = mayBeDump && stream.offset() == 0 ? "a failed AOF" : loss(read.nanos);
      if (checks.tally().shouldRun(Check.READ_AFTER_RESTART, skipReason)) {
        member.require(
            stream.offset() >= read.offset,
            "has recovered up to " + stream.offset() + ", and a client had read " + read.offset);
      }
    }
    lastRead = null;
    unwritten.clear();
    server.afterRound(() -> roundEnded(stream, server.storage().store().aof().current()));
  }

  private void roundEnded(ReplicationStream stream, @Nullable SegmentedLog log) {
    if (stream.isFollowing()) {
      replicaNanos = world.nanos();
    }
    if (stream.isFollowing() || log == null) {
      unwritten.clear();
      return;
    }
    if (unwritten.isEmpty() || unwritten.getLast().offset < stream.offset()) {
      unwritten.add(new Point(stream.offset(), world.nanos()));
    }
    while (!unwritten.isEmpty() && unwritten.getFirst().offset <= log.writtenOffset()) {
      unwritten.remove();
    }
    if (!unwritten.isEmpty() && world.nanos() - unwritten.getFirst().nanos >= LATE_NANOS) {
      lateNanos = world.nanos();
    }
  }
}
