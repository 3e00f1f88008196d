package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.CLOCK_JUMP;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.FORCED_PROMOTION;
import static dev.millrace.engine.simulation.scenario.Event.FULL_SYNC;
import static dev.millrace.engine.simulation.scenario.Event.LOST_HISTORY;
import static dev.millrace.engine.simulation.scenario.Event.LOST_TAIL;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.ROLLBACK;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;

import dev.millrace.engine.simulation.machine.World;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each full sync and each rollback has a cause since its replica was last caught up.
 */
final class ResyncRules {
  private static final Pattern FULL =
      Pattern.compile(
          "([\\d.]+):\\d+ asked for .* AOF (?:none|\\[\\d+, (\\d+)\\)); full sync, .*?\\(([A-Z_]+)\\)");

  /** The last time at which a master listed a replica, and the master's offset then. */
  private record Sighting(Member master, long nanos, long offset) {}

  private record Poll(Info info, long askedNanos) {}

  private final World world;
  private final Deployment deployment;
  private final Map<Member, Long> caughtUpNanos = new HashMap<>();
  private final Map<Member, Sighting> sightings = new HashMap<>();
  private @Nullable Poll lastOfMaster;

  ResyncRules(World world, Deployment deployment) {
    this.world = world;
    this.deployment = deployment;
    deployment.members().forEach(member -> member.onLogLine(line -> judge(member, line)));
  }

  /** Notes when a replica has everything that the master had at its last poll. */
  void progressed(Member member, Info info, long askedNanos) {
    if (member.equals(deployment.master()) && info.isMaster()) {
      lastOfMaster = new Poll(info, askedNanos);
    } else if (lastOfMaster != null
        && info.isLinkUp()
        && info.is("master_replid", lastOfMaster.info().text("master_replid"))
        && info.offset() >= lastOfMaster.info().offset()) {
      caughtUpNanos.put(member, lastOfMaster.askedNanos());
    }
  }

  void observed(Member master, Info info, long askedNanos) {
    for (Member replica : deployment.replicas()) {
      if (info.listsOnline(replica)) {
        sightings.put(replica, new Sighting(master, askedNanos, info.offset()));
      }
    }
  }

  private void judge(Member member, String line) {
    Matcher decision = FULL.matcher(line);
    if (decision.find()) {
      Member replica = deployment.at(decision.group(1));
      // Their logs may name the cause.
      deployment.members().stream().filter(other -> !other.equals(member)).forEach(Member::readLog);
      member.require(
          isRequired(member, replica, decision), "began a full sync without a cause: " + line);
      replica.events.mark(FULL_SYNC);
    } else if (line.contains("is corrupt: ") && line.contains("CRC-32C")) {
      member.require(false, "has put a base together wrongly: " + line);
    } else if (line.contains("rolling back by")) {
      member.events.mark(ROLLBACK);
    } else if (line.contains("which the master never had")) {
      member.require(mayHaveDiverged(member), "was ahead of its master without a cause: " + line);
    }
  }

  private boolean isRequired(Member master, Member replica, Matcher decision) {
    long since = caughtUpNanos.getOrDefault(replica, 0L);
    if (replica.events.since(since, FULL_SYNC, LOST_HISTORY)
        || master.events.since(since, FULL_SYNC)) {
      return true;
    }
    return switch (decision.group(3)) {
      case "UNKNOWN_HISTORY", "DIVERGED", "AHEAD" -> mayHaveDiverged(replica);
      // A rollback that is interrupted leaves a dataset that its AOF does not describe.
      case "FIRST_SYNC" ->
          replica.events.since(since, ROLLBACK) && replica.events.since(since, ROLE_CHANGE);
      case "BEFORE_BACKLOG" -> master.events.since(since, NO_AOF);
      case "GAP_TOO_COSTLY" ->
          !master.settings.is("repl-log-max-gap-percent", "0")
              || master.events.since(since, RECONFIGURATION);
      case "BEFORE_LOG" ->
          master.events.since(
                  since,
                  TIGHT_DISK,
                  FILE_REMOVED,
                  NO_AOF,
                  CLOCK_JUMP,
                  RECONFIGURATION,
                  ROLE_CHANGE,
                  LOST_TAIL,
                  LOST_HISTORY)
              // A replica that crashes may have acknowledged more than it had written.
              || replica.events.since(since, DOWN)
              || isGraceOver(master, replica, Long.parseLong(decision.group(2)));
      default -> false;
    };
  }

  private boolean mayHaveDiverged(Member replica) {
    long since = caughtUpNanos.getOrDefault(replica, 0L);
    return deployment.since(since, FORCED_PROMOTION, LOST_HISTORY)
        || deployment.members().stream()
            .anyMatch(other -> !other.equals(replica) && other.events.since(since, LOST_TAIL));
  }

  private boolean isGraceOver(Member master, Member replica, long offset) {
    Sighting last = sightings.get(replica);
    if (last == null || !last.master().equals(master)) {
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
