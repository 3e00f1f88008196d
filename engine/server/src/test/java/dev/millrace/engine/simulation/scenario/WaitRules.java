package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.REPLACEMENT;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;

import dev.millrace.engine.simulation.scenario.ClientLink.Write;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.util.List;

/**
 * Checks the counts in the replies to WAIT and WAITAOF against the sockets and the disks.
 *
 * @param links all links that this server process has had to replicas
 */
record WaitRules(Deployment deployment, Member member, List<ReplicaLink> links, Tally tally) {

  /** Checks a reply to WAIT, from a client whose last write is given. */
  void applied(Write write, int replicas) {
    if (replicas > 0) {
      tally.countRun(Check.WAIT);
      member.require(
          links.stream().filter(link -> link.reportedOffset() >= write.offset()).count()
              >= replicas,
          "counts a replica for WAIT that has not acknowledged " + write);
    }
  }

  /** Checks a reply to WAITAOF. */
  void fsynced(Write write, int local, int replicas) {
    if (local > 0 && tally.shouldRun(Check.WAITAOF, excuse(List.of(member), write))) {
      member.require(hasFsynced(member, write), "replies to WAITAOF before the fsync of " + write);
    }
    List<Member> others =
        deployment.members().stream().filter(other -> !other.equals(member)).toList();
    if (replicas > 0 && tally.shouldRun(Check.WAITAOF_OF_REPLICAS, excuse(others, write))) {
      member.require(
          others.stream().filter(other -> hasFsynced(other, write)).count() >= replicas,
          "counts a replica for WAITAOF that has not fsynced " + write);
    }
  }

  private static boolean hasFsynced(Member server, Write write) {
    return AofFiles.of(server).syncedOffset() >= write.offset();
  }

  private static String excuse(List<Member> servers, Write write) {
    long since = write.executedNanos();
    return servers.stream()
            .anyMatch(server ->
                server.events.since(since, NO_AOF, FILE_REMOVED, REPLACEMENT, ROLE_CHANGE, DOWN))
        ? "a new AOF, a removed file or a new role"
        : "";
  }
}
