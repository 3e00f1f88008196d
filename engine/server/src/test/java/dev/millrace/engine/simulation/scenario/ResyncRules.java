package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.CORRUPTION;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.FORCED_PROMOTION;
import static dev.millrace.engine.simulation.scenario.Event.FULL_SYNC;
import static dev.millrace.engine.simulation.scenario.Event.LOCAL_WRITE;
import static dev.millrace.engine.simulation.scenario.Event.LOST_HISTORY;
import static dev.millrace.engine.simulation.scenario.Event.LOST_TAIL;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.RENEWAL;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;
import static dev.millrace.engine.simulation.scenario.Event.UNSETTLED;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the servers do no unnecessary full sync or rollback. Each one must be explained by an
 * {@link Event}, such as a fault, that happened after the replica was last caught up.
 */
final class ResyncRules {
  private static final Pattern FULL =
      Pattern.compile(
          "(?<ip>[\\d.]+):(?<port>\\d+) asked for .* AOF (?:none|\\[\\d+, (?<end>\\d+)\\));"
              + " full sync, .*?\\((?<rule>[A-Z_]+)\\)");

  /**
   * Records when a replica was last listed as online in its master's INFO reply, and which offset
   * the master had then.
   */
  private record LastSeen(Member master, long nanos, long offset) {}

  private record Poll(Info info, long requestNanos) {}

  private final World world;
  private final Deployment deployment;
  private final Tally tally;
  private final Map<Member, Long> fullSyncNanos = new HashMap<>();
  private final Map<Member, NavigableSet<Long>> caughtUpNanos = new HashMap<>();
  private final Map<Member, LastSeen> lastSeen = new HashMap<>();
  private @Nullable Poll lastMasterPoll;

  ResyncRules(World world, Deployment deployment, Tally tally) {
    this.tally = tally;
    this.world = world;
    this.deployment = deployment;
    deployment.members().forEach(member -> member.onLogLine(line -> checkLogLine(member, line)));
  }

  /**
   * Records when each replica was last caught up. A replica counts as caught up once it reaches the
   * offset in the master's latest INFO reply.
   */
  void progressed(Member member, Info info, long requestNanos) {
    if (member.equals(deployment.master()) && info.isMaster()) {
      lastMasterPoll = new Poll(info, requestNanos);
    } else if (lastMasterPoll != null
        && info.isLinkUp()
        && info.is("master_replid", lastMasterPoll.info().text("master_replid"))
        && info.offset() >= lastMasterPoll.info().offset()) {
      caughtUpNanos(member).add(lastMasterPoll.requestNanos());
    }
  }

  void observed(Member master, Info info, long requestNanos) {
    for (Member replica : deployment.replicas()) {
      if (info.listsOnline(replica)) {
        lastSeen.put(replica, new LastSeen(master, requestNanos, info.offset()));
      }
    }
  }

  private void checkLogLine(Member member, String line) {
    Matcher decision = FULL.matcher(line);
    if (decision.find()) {
      Member replica = deployment.at(decision.group("ip"));
      int port = Integer.parseInt(decision.group("port"));
      if (replica.host.isPortOfEarlierServer(port)) {
        // Ignore this full sync. The replica has restarted since it sent the request, so it never
        // receives the data.
        return;
      }
      // On a slow link, a request can arrive after the replica has caught up with another master.
      long since = caughtUpNanos(replica).headSet(replica.host.connectNanos(port), true).last();
      member.require(
          isRequired(member, replica, decision, since),
          "began a full sync without a cause: " + line);
      tally.countRun(Check.FULL_SYNC_CAUSE);
      replica.events.mark(FULL_SYNC);
      fullSyncNanos.put(replica, world.nanos());
    } else if (line.contains("sync: Finished with success") && fullSyncNanos.containsKey(member)) {
      // The full sync has finished, so record the replica as caught up. Faults from before this
      // sync can no longer excuse another full sync.
      caughtUpNanos(member).add(fullSyncNanos.remove(member));
      member.events.mark(FULL_SYNC);
    } else if (line.contains("is corrupt: ") && line.contains("CRC-32C")) {
      member.require(deployment.since(0, CORRUPTION), "has put a base together wrongly: " + line);
    } else if (line.contains("the ledger cannot be read")) {
      member.require(
          member.events.since(member.startedNanos(), FAILING_DISK, FILE_REMOVED),
          "has lost its ledger: " + line);
      member.events.mark(LOST_HISTORY);
    } else if (line.contains("which the master never had")) {
      member.require(
          mayHaveDiverged(member, caughtUpNanos(member).last()),
          "was ahead of its master without a cause: " + line);
    }
  }

  private NavigableSet<Long> caughtUpNanos(Member replica) {
    return caughtUpNanos.computeIfAbsent(replica, _ -> new TreeSet<>(Set.of(0L)));
  }

  private boolean isRequired(Member master, Member replica, Matcher decision, long since) {
    boolean hasNewAof = master.events.since(since, FULL_SYNC, RENEWAL);
    return switch (decision.group("rule")) {
      case "UNKNOWN_HISTORY", "DIVERGED", "AHEAD" ->
          mayHaveDiverged(replica, since)
              || master.events.since(since, FULL_SYNC)
              // A replica at offset 0 may need a full sync too. Its replication ID has no writes,
              // and the master forgets such IDs.
              || decision.group().contains(" at 0; held: ");
      // FIRST_SYNC means that the replica has no offset to resume from. This is expected if the
      // replica is new, or if its previous full sync or rollback was interrupted.
      case "FIRST_SYNC" ->
          since == 0
              || replica.events.since(since, LOST_HISTORY)
              || replica.events.isOngoing(UNSETTLED)
              || (replica.events.since(since, UNSETTLED)
                  && replica.events.since(since, ROLE_CHANGE, DOWN));
      // WITHIN_COMMAND means that the master found no command starting at the requested offset.
      // This is expected only if the master's AOF is corrupt.
      case "WITHIN_COMMAND" -> master.events.since(since, CORRUPTION);
      case "BEFORE_BACKLOG" -> master.events.since(since, NO_AOF);
      case "GAP_TOO_COSTLY" ->
          !master.settings.is("repl-log-max-gap-percent", "0")
              || master.events.since(since, RECONFIGURATION);
      case "BEFORE_LOG" ->
          hasNewAof
              || master.events.since(0, CORRUPTION)
              || master.events.since(master.startedNanos(), FAILING_DISK)
              || master.events.since(
                  since,
                  TIGHT_DISK,
                  FILE_REMOVED,
                  NO_AOF,
                  RECONFIGURATION,
                  ROLE_CHANGE,
                  LOST_TAIL,
                  LOST_HISTORY)
              // A crashed replica may have lost data that it had acknowledged. It then asks for
              // that data again, but the master may already have deleted it.
              || replica.events.since(since, DOWN)
              // The replica started a full sync earlier and never finished it. Since that attempt,
              // the master has been free to delete the AOF segments needed for a partial resync.
              || fullSyncNanos.getOrDefault(replica, -1L) > since
              || isGraceOver(master, replica, Long.parseLong(decision.group("end")));
      default -> false;
    };
  }

  private boolean mayHaveDiverged(Member replica, long since) {
    // LOCAL_WRITE means that a client wrote directly to a replica. If a promotion or restart makes
    // that replica the master, it discards its old replication IDs. The other servers then cannot
    // partially resync from it.
    return (deployment.since(0, LOCAL_WRITE) && deployment.since(since, ROLE_CHANGE, DOWN))
        || deployment.since(since, FORCED_PROMOTION, LOST_HISTORY)
        || deployment.members().stream()
            .anyMatch(other -> !other.equals(replica) && other.events.since(since, LOST_TAIL));
  }

  private boolean isGraceOver(Member master, Member replica, long offset) {
    LastSeen last = lastSeen.get(replica);
    // A master keeps its AOF for a disconnected replica during aof-retention-grace. Assume that
    // this period is over if we do not know when this master last saw the replica. Also assume so
    // if the master has since received a full sync, which invalidates the offset that we recorded.
    if (last == null
        || !last.master().equals(master)
        || master.events.since(last.nanos(), FULL_SYNC)) {
      return true;
    }
    Settings settings = master.settings;
    long absentSeconds = TimeUnit.NANOSECONDS.toSeconds(world.nanos() - last.nanos());
    return absentSeconds >= settings.number("aof-retention-grace")
        || (!settings.is("aof-retention-time", "0")
            && absentSeconds >= settings.number("aof-retention-time"))
        || offset - last.offset() > settings.number("aof-retention-size");
  }
}
