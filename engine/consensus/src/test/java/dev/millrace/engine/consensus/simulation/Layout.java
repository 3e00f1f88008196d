package dev.millrace.engine.consensus.simulation;

import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.simulation.scenario.Draw;
import java.time.Duration;
import java.util.List;

/**
 * A group's size, geography and settings.
 *
 * @param distance the one-way delay between the last node and all other hosts; zero for one site
 */
record Layout(
    int nodes,
    Duration distance,
    boolean hasZones,
    boolean followerReads,
    int minReplicas,
    DismissSlow dismissSlow) {
  static final Duration TIMEOUT = Duration.ofSeconds(1);

  static Layout of(Draw draw) {
    int nodes = draw.of(List.of(2, 3, 3, 3, 3, 3, 3, 5));
    return new Layout(
        nodes,
        draw.oneIn(2) ? draw.millis(15, 40) : Duration.ZERO,
        draw.oneIn(2),
        !draw.oneIn(4),
        nodes > 2 ? draw.between(0, 1) : 0,
        draw.oneIn(8) ? DismissSlow.NONE : DismissSlow.DEGRADED);
  }

  List<String> directives(String voter, String zone) {
    return List.of(
        "appendonly yes",
        "databases 1",
        "save \"\"",
        "consensus-voters " + voter,
        "consensus-timeout " + TIMEOUT.toMillis(),
        "consensus-follower-reads " + (followerReads ? "yes" : "no"),
        "consensus-dismiss-slow " + dismissSlow,
        "min-replicas-to-write " + minReplicas,
        "availability-zone \"" + (hasZones ? zone : "") + "\"");
  }
}
