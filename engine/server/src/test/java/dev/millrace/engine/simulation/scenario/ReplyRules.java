package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BRIEFLY_HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.BROKEN_LINK;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.ClientLink.Write;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * Checks what {@code aof-write-before-reply} promises for one server process: the AOF, then the
 * replicas that keep up, then the reply. {@link Wiretap} reports the events.
 */
final class ReplyRules {
  private static final String SETTING = "aof-write-before-reply";

  /** How long the master may take to notice that a replica keeps up, or that a fault has ended. */
  private static final long NOTICE_NANOS = Duration.ofMillis(250).toNanos();

  /** Time for a healthy disk, and for threads that the scheduler holds back. */
  private static final long HELD_NANOS_MAX = Duration.ofMillis(50).toNanos();

  private static final long STALL_NANOS = Duration.ofMillis(500).toNanos();
  private static final Duration SLOW_OPERATION_MAX = Duration.ofSeconds(2);

  private final World world;
  private final Member member;
  private final Checks checks;
  private final List<ReplicaLink> links = new ArrayList<>();

  /** The links that kept up until this server closed them to become a replica. */
  private final List<ReplicaLink> dismissed = new ArrayList<>();

  private long dismissedNanos = -1;
  private long acknowledgedOffset;
  private long watchedOffset;
  private long watchedNanos;
  private long stalledNanos = Long.MIN_VALUE;
  private long executedNanos = -1;

  /** Writes that the AOF did not have yet when it was last read. */
  private final Queue<Write> unwritten = new ArrayDeque<>();

  /** When the last write ran that the AOF has. It has recovered from all earlier faults. */
  private long recoveredNanos;

  ReplyRules(World world, Member member, Checks checks) {
    this.world = world;
    this.member = member;
    this.checks = checks;
  }

  void opened(ReplicaLink link) {
    links.add(link);
  }

  void logged(String line) {
    links.forEach(link -> link.logged(line));
  }

  void executed(Write write) {
    // Neither the disk nor a socket changes between the effects of one transaction.
    if (write.executedNanos() != executedNanos && member.settings.is("appendonly", "yes")) {
      executedNanos = write.executedNanos();
      unwritten.add(write);
      links.stream().filter(link -> link.keepsUpSince(world.nanos())).forEach(this::checkNotAhead);
    }
  }

  /** A replica that is ahead of the AOF would need a full sync after a crash of its master. */
  private void checkNotAhead(ReplicaLink link) {
    long written = AofFiles.of(member).writtenOffset();
    while (!unwritten.isEmpty() && unwritten.element().offset() <= written) {
      recoveredNanos = unwritten.remove().executedNanos();
    }
    long sinceNanos = recoveredNanos - NOTICE_NANOS;
    String excuse =
        member.events.since(sinceNanos, NO_AOF, FILE_REMOVED, Event.REPLACEMENT)
            ? "a new AOF, or a removed file"
            : diskExcuse(sinceNanos);
    if (checks.tally().shouldRun(Check.AOF_BEFORE_REPLICA, excuse)) {
      member.require(link.sentOffset() <= written, "sends a replica what the AOF does not have");
    }
  }

  private String diskExcuse(long sinceNanos) {
    if (member.events.since(sinceNanos, TIGHT_DISK, FAILING_DISK)) {
      return "a full or failing disk";
    }
    return stalledNanos >= sinceNanos ? "a stalled disk" : "";
  }

  /** Notes a stalled AOF. The sockets do not show it, because senders stop waiting for it. */
  void roundEnded(long offset) {
    if (!member.events.within(SLOW_OPERATION_MAX, SLOW_DISK, HUNG_DISK)
        || AofFiles.of(member).writtenOffset() >= watchedOffset) {
      watchedOffset = offset;
      watchedNanos = world.nanos();
    } else if (world.nanos() - watchedNanos >= STALL_NANOS) {
      stalledNanos = world.nanos();
    }
  }

  void replied(Write write) {
    acknowledgedOffset = Math.max(acknowledgedOffset, write.offset());
    if (write.executedNanos() <= dismissedNanos) {
      dismissed.forEach(this::checkDemotion);
    }
    long sinceNanos = write.executedNanos() - NOTICE_NANOS;
    if (member.events.since(sinceNanos, RECONFIGURATION)) {
      return;
    }
    if (member.settings.is("appendfsync", "always") && member.settings.is("appendonly", "yes")) {
      checkFsync(write);
    }
    if (member.settings.is(SETTING, "no")) {
      return;
    }
    List<ReplicaLink> current =
        links.stream().filter(link -> link.keepsUpSince(sinceNanos)).toList();
    checkAof(write);
    for (ReplicaLink link : current) {
      checks.tally().countRun(Check.REPLICA_BEFORE_REPLY);
      requireSent(link, write.offset(), "replies before the replica's socket has the write");
    }
    if (mayNotWait(write)) {
      countPromptReply();
    }
  }

  private void checkFsync(Write write) {
    boolean hasAof =
        !member.events.since(write.executedNanos(), NO_AOF, FILE_REMOVED, Event.REPLACEMENT);
    if (checks
        .tally()
        .shouldRun(Check.FSYNC_BEFORE_REPLY, hasAof ? "" : "a new AOF, or a removed file")) {
      member.require(
          AofFiles.of(member).syncedOffset() >= write.offset(),
          "replies under always before the fsync of " + write);
    }
  }

  private void checkAof(Write write) {
    boolean hasAof = !member.events.since(write.executedNanos(), NO_AOF, FILE_REMOVED);
    if (member.settings.is("appendonly", "yes")
        && checks
            .tally()
            .shouldRun(Check.AOF_BEFORE_REPLY, hasAof ? "" : "a new AOF, or a removed file")) {
      long written = AofFiles.of(member).writtenOffset();
      member.require(
          written >= write.offset(),
          "replies under %s before the AOF has the write: %d < %d"
              .formatted(member.settings.get(SETTING), written, write.offset()));
      if (world.nanos() - write.executedNanos() > HELD_NANOS_MAX
          && member.events.since(write.executedNanos(), HUNG_DISK, TIGHT_DISK, FAILING_DISK)) {
        checks.coverage().add(Mechanism.REPLY_AFTER_DISK_FAULT);
      }
    }
  }

  private void requireSent(ReplicaLink link, long offset, String failure) {
    member.require(
        link.sentOffset() >= offset,
        failure + ": " + link.replica + " was sent " + link.sentOffset() + " of " + offset);
  }

  /** Checks a write whose reply the server has not sent yet. */
  void holds(Write write) {
    member.require(
        world.nanos() - write.executedNanos() < HELD_NANOS_MAX || !mayNotWait(write),
        "holds a reply without a cause: " + write);
  }

  private boolean mayNotWait(Write write) {
    return !write.isFlushAll() // It waits for its RDB file.
        && (member.settings.is(SETTING, "no")
            || member.settings.is("appendonly", "no")
            || !mayAofBeLate(write))
        && !(member.settings.is("appendfsync", "always") && member.settings.is("appendonly", "yes"))
        && !member.events.since(write.executedNanos(), RECONFIGURATION, Event.LONG_TRANSACTION);
  }

  private boolean mayAofBeLate(Write write) {
    return member.events.since(
        write.executedNanos() - SLOW_OPERATION_MAX.toNanos(),
        SLOW_DISK,
        HUNG_DISK,
        BRIEFLY_HUNG_DISK,
        TIGHT_DISK,
        FAILING_DISK,
        Event.AOF_ERROR,
        Event.REPLACEMENT,
        Event.UNSETTLED,
        NO_AOF);
  }

  private void countPromptReply() {
    checks.tally().countRun(Check.REPLY_LIVENESS);
    if (member.disk.device().isHung()) {
      checks.coverage().add(Mechanism.REPLY_DESPITE_HUNG_DISK);
    }
    if (links.stream().anyMatch(ReplicaLink::isFull)) {
      checks.coverage().add(Mechanism.REPLY_DESPITE_FULL_LINK);
    }
  }

  /** Starts over, because the offsets of an earlier term as master may have been rolled back. */
  void promoted() {
    dismissed.clear();
    unwritten.clear();
    acknowledgedOffset = 0;
  }

  /**
   * Forgets a link.
   *
   * @param isDemotion whether this server has just become a replica
   */
  void closing(ReplicaLink link, boolean isDemotion) {
    links.remove(link);
    long sinceNanos = world.nanos() - NOTICE_NANOS;
    if (isDemotion
        && link.keepsUpSince(sinceNanos)
        && !member.events.since(sinceNanos, BROKEN_LINK)) {
      checks.tally().countRun(Check.REPLICA_BEFORE_DEMOTION);
      dismissed.add(link);
      dismissedNanos = world.nanos();
      checkDemotion(link);
    }
  }

  private void checkDemotion(ReplicaLink link) {
    requireSent(link, acknowledgedOffset, "becomes a replica and withholds an acknowledged write");
  }
}
