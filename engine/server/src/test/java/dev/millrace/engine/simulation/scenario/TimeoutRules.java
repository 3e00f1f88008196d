package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BAD_LINK;
import static dev.millrace.engine.simulation.scenario.Event.BRIEFLY_HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.PAUSE;
import static dev.millrace.engine.simulation.scenario.Event.SHUTDOWN;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;

import dev.millrace.engine.simulation.machine.Timeout;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.time.Duration;

/**
 * Requires a fault behind each timeout of a link. The world checks that the link was silent; this
 * finds an end that is silent without a reason, because it sends no keepalive.
 */
record TimeoutRules(World world, Deployment deployment, Coverage coverage, Member member) {

  /** For how long a fault's end leaves a link silent: until the next keepalive is due. */
  private static final Duration AFTERMATH = Duration.ofSeconds(2);

  void logged(String line) {
    if (line.startsWith("WARN")) {
      Timeout.in(line).ifPresent(this::timedOut);
    }
  }

  private void timedOut(Timeout timeout) {
    switch (timeout) {
      case SILENT_REPLICA, UNUSED_RDB_CHANNEL -> coverage.add(Mechanism.TIMEOUT_OF_A_REPLICA);
      case STALLED_TRANSFER -> coverage.add(Mechanism.TIMEOUT_OF_A_TRANSFER);
      case SILENT_MASTER -> coverage.add(Mechanism.TIMEOUT_OF_A_MASTER);
    }
    long sinceNanos =
        world.nanos() - AFTERMATH.plusSeconds(member.settings.number("repl-timeout")).toNanos();
    member.require(
        deployment.since(
            sinceNanos, BAD_LINK, PAUSE, SHUTDOWN, SLOW_DISK, HUNG_DISK, BRIEFLY_HUNG_DISK),
        "times out a link (" + timeout + ") that no fault has silenced");
  }
}
