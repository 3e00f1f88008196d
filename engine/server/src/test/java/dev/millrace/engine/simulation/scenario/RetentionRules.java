package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BRIEFLY_HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.CORRUPTION;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.REMOVAL;
import static dev.millrace.engine.simulation.scenario.Event.REPLACEMENT;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Judges each deletion of a segment by docs/reference/retention.md: a limit is exceeded, and
 * neither a restart nor a replica needs the segment. A replica's position is its last ACK on the
 * socket.
 *
 * @param links all links that this server process has had to replicas, oldest first
 */
record RetentionRules(World world, Member member, List<ReplicaLink> links, Coverage coverage) {
  /** How long before a deletion the server may have decided on it, if its disk is healthy. */
  private static final Duration DECISION = Duration.ofMillis(250);

  /** The same on a slow or hung disk. */
  private static final Duration SLOW_DECISION = Duration.ofSeconds(12);

  /** Called just before the server deletes a file. */
  void deleting(Path file) {
    if (!String.valueOf(file.getParent()).equals(Member.AOF_DIRECTORY)) {
      return;
    }
    String name = String.valueOf(file.getFileName());
    AofFiles files = AofFiles.of(member);
    Optional<Long> start = files.segmentThatEndsWith(name);
    if (start.isEmpty() || !coverage.tally().shouldRun(Check.DELETION, excuse())) {
      return;
    }
    NavigableSet<Long> later = files.segmentStarts().tailSet(start.get(), false);
    String deletes = "deletes " + name + " of " + files;
    member.require(
        !later.isEmpty() && later.first() <= files.newestBase(),
        deletes + ", which a restart needs");
    if (!coverage.tally().shouldRun(Check.DELETION_FOR_A_LIMIT, limitExcuse())) {
      return;
    }
    member.require(
        exceedsSize(files, start.get()) || !member.settings.is("aof-retention-time", "0"),
        deletes + ", although no limit is exceeded");
    List<String> needs =
        needing(later.first(), files).stream()
            .map(link -> link.replica + " needs from " + link.acknowledgedOffset())
            .toList();
    member.require(needs.isEmpty(), deletes + ", which " + String.join(" and ", needs));
  }

  /** Notes whether only a replica's position keeps the oldest segment. */
  void observe() {
    AofFiles files = AofFiles.of(member);
    NavigableSet<Long> starts = files.segmentStarts();
    Long end = starts.isEmpty() ? null : starts.higher(starts.first());
    if (end != null && end <= files.newestBase() && exceedsSize(files, starts.first())) {
      for (ReplicaLink link : needing(end, files)) {
        coverage.add(
            link.isOpen() ? Mechanism.KEPT_FOR_CONNECTED_REPLICA : Mechanism.KEPT_FOR_GRACE);
      }
    }
  }

  private List<ReplicaLink> needing(long segmentEnd, AofFiles files) {
    return links.stream()
        .filter(link -> link.acknowledgedOffset() < segmentEnd && isEntitled(link, files))
        .toList();
  }

  private String excuse() {
    return member.events.isOngoing(DOWN, NO_AOF, REPLACEMENT, FILE_REMOVED)
        ? "a start, a new AOF, or a removed file"
        : "";
  }

  private String limitExcuse() {
    if (member.events.since(decidedNanos(), TIGHT_DISK)) {
      return "the free-space limit";
    }
    if (member.events.since(0, CORRUPTION, REMOVAL)
        || member.events.since(member.startedNanos(), FAILING_DISK)) {
      return "a segment may be bad";
    }
    return member.events.since(decidedNanos(), RECONFIGURATION) ? "a new setting" : "";
  }

  private long decidedNanos() {
    boolean isSlow = member.events.within(DECISION, SLOW_DISK, HUNG_DISK, BRIEFLY_HUNG_DISK);
    return world.nanos() - (isSlow ? SLOW_DECISION : DECISION).toNanos();
  }

  /** Counts compressed segments with their plain size, which errs in the server's favour. */
  private boolean exceedsSize(AofFiles files, long from) {
    return files.writtenOffset() - from + files.oldBaseBytes()
        > member.settings.number("aof-retention-size");
  }

  /** Whether the replica is connected, or certainly within its grace. */
  private boolean isEntitled(ReplicaLink link, AofFiles files) {
    ReplicaLink.Ack first = link.firstAck();
    ReplicaLink.Ack last = link.lastAck();
    if (first == null || last == null || first.nanos() > decidedNanos()) {
      return false;
    }
    if (member.events.since(last.nanos(), ROLE_CHANGE, REPLACEMENT, NO_AOF)) {
      return false;
    }
    if (link.isOpen()) {
      return true;
    }
    Settings settings = member.settings;
    long absentSeconds = TimeUnit.NANOSECONDS.toSeconds(world.nanos() - last.nanos());
    boolean hasReturned =
        links.subList(links.indexOf(link) + 1, links.size()).stream()
            .anyMatch(later -> later.replica.equals(link.replica) && later.hasAskedToSync());
    return !hasReturned
        && !member.events.since(last.nanos(), RECONFIGURATION)
        && absentSeconds < settings.number("aof-retention-grace")
        && (settings.is("aof-retention-time", "0")
            || absentSeconds < settings.number("aof-retention-time"))
        && files.writtenOffset() - last.streamEnd() <= settings.number("aof-retention-size");
  }
}
