package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.GROWING_BASE;
import static dev.millrace.engine.simulation.scenario.Event.LOCAL_WRITE;
import static dev.millrace.engine.simulation.scenario.Event.LOST_HISTORY;
import static dev.millrace.engine.simulation.scenario.Event.LOST_TAIL;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.REMOVAL;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;

import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks that a replica with a part of a base on its disk is sent only the rest. If the master
 * starts again, the reason that it gives must be true, as judged by the files of both servers and
 * the faults so far.
 */
final class ResumptionRules {
  private static final Pattern DECISION =
      Pattern.compile(
          "(?<ip>[\\d.]+):(?<port>\\d+) asked for .*; full sync, .*?(?:cannot resume .*, because (?<reason>.*))?$");
  private static final Pattern PART = Pattern.compile("temp-partial-\\w+-(?<offset>\\d+)-.*");
  private static final List<String> DIRECTORIES =
      List.of(Member.AOF_DIRECTORY, Member.AOF_DIRECTORY + "-replicas");

  private final World world;
  private final Deployment deployment;
  private final Coverage coverage;

  /** When the master last decided on a full sync for each replica. */
  private final Map<Member, Long> decidedNanos = new HashMap<>();

  /** When the full sync began that left each partial base, by the name of the file. */
  private final Map<String, Long> begunNanos = new HashMap<>();

  ResumptionRules(World world, Deployment deployment, Coverage coverage) {
    this.world = world;
    this.deployment = deployment;
    this.coverage = coverage;
    for (Member member : deployment.members()) {
      member.onLogLine(line -> logged(member, line));
      member.onEnd(_ -> member.events.end(GROWING_BASE));
    }
  }

  private void logged(Member member, String line) {
    Matcher decision = DECISION.matcher(line);
    if (line.contains(" asked for ") && decision.find()) {
      Member replica = deployment.at(decision.group("ip"));
      if (!replica.host.isPortOfEarlierServer(Integer.parseInt(decision.group("port")))) {
        AofFiles.of(replica)
            .files()
            .keySet()
            .forEach(name -> judge(member, replica, name, decision));
        decidedNanos.put(replica, world.nanos());
      }
    } else if (line.contains("while it is being written")) {
      member.events.begin(GROWING_BASE);
    } else if (line.contains("wrote an AOF base")) {
      member.events.end(GROWING_BASE);
    } else if (line.contains("the AOF base at offset") && member.events.isOngoing(GROWING_BASE)) {
      coverage.add(Mechanism.FAILURE_OF_GROWING_BASE);
      member.events.end(GROWING_BASE);
    } else if (line.contains("the full sync was interrupted") && line.contains("of about")) {
      String master = member.masterAddress();
      if (master != null && deployment.at(master).events.isOngoing(GROWING_BASE)) {
        coverage.add(Mechanism.BREAK_IN_GROWING_BASE);
      }
    }
  }

  private void judge(Member master, Member replica, String name, Matcher decision) {
    Matcher fields = PART.matcher(name);
    if (!fields.matches()) {
      return;
    }
    long since = begunNanos.computeIfAbsent(name, _ -> decidedNanos.getOrDefault(replica, 0L));
    byte[] part = replica.disk.read(Member.AOF_DIRECTORY, name);
    // A shorter part may be the beginning of several bases.
    if (!coverage
        .tally()
        .shouldRun(
            Check.RESUMPTION,
            part.length < BaseIdentity.HEAD_BYTES ? "hardly anything had arrived" : "")) {
      return;
    }
    long offset = Long.parseLong(fields.group("offset"));
    if (!decision.group().contains("(BASE_RESUMED)")) {
      String reason = decision.group("reason");
      master.require(
          reason == null
              ? mayNotOffer(replica, since)
              : isTrue(reason, master, offset, part, since),
          "does not resume " + name + " although it could: " + decision.group());
      return;
    }
    master.require(
        DIRECTORIES.stream().anyMatch(directory -> hasBase(master, directory, offset, part))
            || master.events.since(0, REMOVAL)
            || master.events.since(since, FAILING_DISK, TIGHT_DISK),
        "resumes " + name + " from another base");
    if (name.contains("-head")) {
      coverage.add(
          master.events.isOngoing(GROWING_BASE)
              ? Mechanism.RESUMED_GROWING_BASE
              : Mechanism.RESUMED_BASE_THAT_HAS_GROWN);
    }
  }

  /**
   * Whether the replica may have been unable to open or delete the file, or have left its
   * directory.
   */
  private static boolean mayNotOffer(Member replica, long since) {
    return replica.events.since(since, FAILING_DISK, NO_AOF);
  }

  private boolean isTrue(String reason, Member master, long offset, byte[] part, long since) {
    if (reason.contains("another history")) {
      return !holds(master, offset, part)
          || master.events.since(since, LOST_HISTORY, LOST_TAIL)
          || (deployment.since(0, LOCAL_WRITE) && master.events.since(since, ROLE_CHANGE, DOWN));
    }
    if (reason.contains("repl-log-max-gap-percent")) {
      return !master.settings.is("repl-log-max-gap-percent", "0")
          || master.events.since(since, RECONFIGURATION);
    }
    // No run writes the 64 MB from which a resumption may cost more than a new base.
    return !reason.contains("cost more")
        && (!holds(master, offset, part) || mayDistrustFiles(master, since));
  }

  /** Whether the master may have files that it cannot read, or whose checksums it has lost. */
  private static boolean mayDistrustFiles(Member master, long since) {
    return master.events.since(since, FAILING_DISK, FILE_REMOVED, LOST_HISTORY);
  }

  private static boolean holds(Member master, long offset, byte[] part) {
    String segment = new SegmentName(offset).fileName();
    return !master.settings.keepsAofInMemory()
        && DIRECTORIES.stream()
            .anyMatch(directory ->
                hasBase(master, directory, offset, part)
                    && master.disk.list(directory).keySet().stream()
                        .anyMatch(name -> name.startsWith(segment)));
  }

  /** Whether a complete or growing base in this directory begins with the part. */
  private static boolean hasBase(Member master, String directory, long offset, byte[] part) {
    String name = new BaseName(offset).fileName();
    return Stream.of(name, "temp-" + name)
        .map(each -> master.disk.read(directory, each))
        .anyMatch(base ->
            Arrays.equals(base, 0, Math.min(base.length, part.length), part, 0, part.length));
  }
}
