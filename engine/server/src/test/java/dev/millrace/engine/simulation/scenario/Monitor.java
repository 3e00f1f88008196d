package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.AOF_ERROR;
import static dev.millrace.engine.simulation.scenario.Event.BAD_LINK;
import static dev.millrace.engine.simulation.scenario.Event.BRIEFLY_HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.BROKEN_LINK;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.PAUSE;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.REMOVAL;
import static dev.millrace.engine.simulation.scenario.Event.RENEWAL;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.SHUTDOWN;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_SYNC;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;
import static dev.millrace.engine.simulation.scenario.Event.UNSETTLED;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Polls one server as a monitoring system would. Checks the server's INFO fields against the actual
 * files on its disk and against its configured limits.
 */
final class Monitor {
  private static final Duration PERIOD = Duration.ofMillis(400);
  private static final Duration REPAIR_TIME = Duration.ofSeconds(8);
  private static final Duration RENEWAL_TIME = Duration.ofSeconds(4);
  private static final long MEMORY_SLACK_BYTES = 64 << 10;
  private static final Event[] DISK_FAULTS = {SLOW_DISK, HUNG_DISK, FAILING_DISK, DOWN};
  private static final Event[] LINK_FAULTS = {
    DOWN,
    SHUTDOWN,
    ROLE_CHANGE,
    BAD_LINK,
    SLOW_SYNC,
    BROKEN_LINK,
    PAUSE,
    HUNG_DISK,
    FAILING_DISK,
    SLOW_DISK,
    REMOVAL
  };

  private final World world;
  private final Deployment deployment;
  private final Checks checks;
  private final Member member;
  private final DiskAges diskAges;
  private final Reads reads;

  /**
   * The server's current problems, such as a link that is down, and the time at which each began.
   * {@link #failIfPersists} fails the simulation if a problem lasts too long.
   */
  private final Map<String, Long> heldSinceNanos = new HashMap<>();

  private long lastOffset = -1;

  Monitor(
      World world,
      Deployment deployment,
      Checks checks,
      Member member,
      DiskAges diskAges,
      Reads reads) {
    this.diskAges = diskAges;
    this.reads = reads;
    this.world = world;
    this.deployment = deployment;
    this.checks = checks;
    this.member = member;
  }

  void run() {
    while (true) {
      try (RespClient client = member.connect()) {
        heldSinceNanos.clear();
        while (true) {
          poll(client);
          world.sleep(PERIOD);
        }
      } catch (IOException e) {
        world.sleep(Duration.ofMillis(100));
      }
    }
  }

  private void poll(RespClient client) throws IOException {
    long requestNanos = world.nanos();
    Info info = Info.of(client.call(Info.COMMAND));

    checks.coverage().record(info);
    checks.ages().observed(member, info, requestNanos);
    checks.resyncs().observed(member, info, requestNanos);
    member.require(!info.is("repl_stuck", "1"), "is stuck: " + info.text("repl_stuck_reason"));
    checkLink(info);
    if (!info.isSettled() || member.events.since(requestNanos, DOWN)) {
      heldSinceNanos.keySet().removeIf(condition -> !condition.contains("link"));
      return;
    }
    recordProgress(info, requestNanos);
    checkAof(info, requestNanos);
    checkMemory(info, client);
    diskAges.checkUnsynced();
    reads.checkOne(client, world.nanos());
    lastOffset = info.offset();
  }

  private void recordProgress(Info info, long requestNanos) {
    boolean isAofHealthy =
        info.is("aof_enabled", "1")
            && info.is("aof_last_write_status", "ok")
            && AofFiles.of(member).hasManifest()
            && info.is("aof_rewrite_in_progress", "0")
            && info.is("aof_rewrite_scheduled", "0")
            && info.is("aof_needs_repair", "0");
    if (isAofHealthy
        && member.settings.is("appendonly", "yes")
        && !member.events.since(requestNanos, RECONFIGURATION)) {
      member.events.end(NO_AOF);
    }
    if (isAofHealthy
        && !member.events.within(REPAIR_TIME, REMOVAL, SLOW_DISK, HUNG_DISK, FAILING_DISK, DOWN)) {
      member.events.end(FILE_REMOVED);
    }
    checks.resyncs().progressed(member, info, requestNanos);
  }

  private void checkAof(Info info, long requestNanos) {
    AofFiles files = AofFiles.of(member);
    boolean hasAof = !member.events.since(requestNanos, NO_AOF, FILE_REMOVED);
    // Compare the offsets in INFO with the AOF files, unless the server may have replaced those
    // files since it replied. A replica can replace them at any time, in a full sync or rollback. A
    // master also replaces them if it was promoted in the middle of one of those operations.
    boolean isRenewing =
        member.events.since(requestNanos, RENEWAL)
            || (info.is("aof_rewrite_in_progress", "1")
                && member.events.since(member.startedNanos(), ROLE_CHANGE))
            || info.is("aof_last_write_status", "err");
    if (hasAof
        && info.isMaster()
        && !isRenewing
        && !member.events.since(requestNanos, ROLE_CHANGE)) {
      long written = info.number("log_written_offset");
      long durable = info.number("log_durable_offset");
      member.require(
          durable <= written && written <= info.offset(), "reports offsets out of order: " + info);
      member.require(
          written <= files.writtenOffset(), "reports " + written + " as written, and has " + files);
      member.require(
          durable <= files.syncedOffset(), "reports " + durable + " as fsynced, and has " + files);
    }
    boolean isFailing = info.is("aof_last_write_status", "err");
    if (isFailing) {
      member.events.mark(AOF_ERROR);
    }
    boolean isRecovering =
        member.events.within(RENEWAL_TIME, AOF_ERROR)
            && checks.tally().shouldRun(Check.AOF_LIVENESS, aofErrorSkipReason(info));
    failIfPersists("reports an AOF error on a healthy disk", 4, isFailing && isRecovering);
    failIfPersists(
        "hides that it cannot write its AOF",
        3,
        hasAof
            && info.isMaster()
            && !isFailing
            && info.number("aof_durable_lag_milliseconds") > 3000
            && member.disk.freeBytes() == 0
            && info.number("log_written_offset") < lastOffset
            && info.is("write_stall_current_microseconds", "0")
            && !member.events.isOngoing(DISK_FAULTS));
    failIfPersists(
        "keeps files beyond the free-space limit",
        4,
        hasAof
            && files.obsoleteBytes() + member.disk.orphanedBytes()
                > member.disk.freeBytes() + (16 << 10)
            && !member.events.isOngoing(DISK_FAULTS)
            && !member.events.since(member.startedNanos(), FAILING_DISK));
  }

  private String aofErrorSkipReason(Info info) {
    if (member.needsRestart()) {
      return "a delayed replica needs a restart";
    }
    return member.events.isOngoing(
            TIGHT_DISK, HUNG_DISK, BRIEFLY_HUNG_DISK, SLOW_DISK, FAILING_DISK)
        ? "the disk fault goes on"
        : !info.isMaster() && member.events.isOngoing(UNSETTLED) ? "it waits for a full sync" : "";
  }

  /** Checks that a master above {@code maxmemory} either evicts keys or refuses writes. */
  private void checkMemory(Info info, RespClient client) throws IOException {
    boolean isExcessive =
        isBeyondMaxmemory(info)
            && client.call("SET", "probe", "") instanceof Reply.Status
            && isBeyondMaxmemory(Info.of(client.call(Info.COMMAND)));
    failIfPersists("accepts writes beyond maxmemory", 2, isExcessive);
  }

  private static boolean isBeyondMaxmemory(Info info) {
    return info.isMaster()
        && info.number("maxmemory") > 0
        && info.number("used_memory_dataset") > info.number("maxmemory") + MEMORY_SLACK_BYTES;
  }

  /**
   * Checks that a replica reconnects to its master within 8 seconds, unless a fault or the operator
   * prevents it. A full disk on the master must not prevent it.
   */
  private void checkLink(Info info) {
    String problem = "cannot establish its link";
    List<Member> chain = deployment.chainOf(member);
    // The time counts from the end of the last fault.
    heldSinceNanos.computeIfPresent(
        problem,
        (_, since) ->
            chain.stream().anyMatch(server -> server.events.since(since, LINK_FAULTS))
                ? null
                : since);
    boolean shouldCheck =
        !info.isMaster() && checks.tally().shouldRun(Check.LINK_LIVENESS, linkSkipReason(chain));
    failIfPersists(problem, 8, shouldCheck && !info.isLinkUp());
  }

  private static String linkSkipReason(List<Member> chain) {
    for (Member server : chain) {
      if (server.events.isOngoing(LINK_FAULTS) || server.needsRestart()) {
        return "a fault or an operator in its chain";
      }
      if (server.masterAddress() != null && server.events.isOngoing(TIGHT_DISK)) {
        return "a replica's full disk";
      }
    }
    return "";
  }

  /**
   * Fails the simulation if a problem persists for the given number of seconds. Call this method at
   * every poll.
   *
   * @param condition a description of the problem
   * @param holds whether the problem exists now
   */
  private void failIfPersists(String condition, int seconds, boolean holds) {
    if (!holds) {
      heldSinceNanos.remove(condition);
      return;
    }
    long sinceNanos = heldSinceNanos.computeIfAbsent(condition, _ -> world.nanos());
    member.require(world.nanos() - sinceNanos < TimeUnit.SECONDS.toNanos(seconds), condition);
  }
}
