package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BAD_LINK;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_SYNC;

import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * A full sync or a catch-up that takes much longer than {@code repl-timeout}, over a link that is
 * slow but never silent. It comes after the faults, so that nothing excuses a timeout.
 */
record SlowSync(World world, Deployment deployment, Coverage coverage, Draw draw) {

  private static final String TIMEOUT = "repl-timeout";
  private static final Duration DURATION = Duration.ofSeconds(7);
  private static final Duration STALL = Duration.ofSeconds(5);
  private static final int BYTES_PER_SECOND = 8 << 10;

  void play(Operator operator, Ending ending) {
    Member replica = draw.of(deployment.replicas());
    Member source = deployment.at(Objects.requireNonNull(replica.masterAddress()));
    ending.await(replica + " has a link", () -> replica.info().filter(Info::isLinkUp).isPresent());
    for (Member end : List.of(source, replica)) {
      end.settings.set(TIMEOUT, "3");
      operator.apply(end, TIMEOUT);
    }
    Route route = world.route(replica.host, source.host);
    replica.trace("gets a slow link");
    replica.events.begin(SLOW_SYNC);
    route.bandwidth(BYTES_PER_SECOND);
    writeMoreThanTheLinkCarries();
    if (draw.oneIn(2)) {
      replica.wipe();
      coverage.add(Mechanism.SLOW_FULL_SYNC);
    } else {
      coverage.add(Mechanism.SLOW_CATCH_UP);
    }
    world.sleep(DURATION);
    if (draw.oneIn(2)) {
      stall(replica, route);
    }
    route.bandwidth(Long.MAX_VALUE);
    replica.events.end(SLOW_SYNC);
  }

  /** Now both ends must time out, and give back what the transfer has taken. */
  private void stall(Member replica, Route route) {
    replica.trace("has its slow link stalled");
    replica.events.begin(BAD_LINK);
    route.stall();
    world.sleep(STALL);
    route.resume();
    replica.events.end(BAD_LINK);
  }

  private void writeMoreThanTheLinkCarries() {
    byte[] value = new byte[(int) (DURATION.toSeconds() + 1) * BYTES_PER_SECOND];
    draw.random().nextBytes(value);
    deployment
        .master()
        .callWithRetry("SET", "slow", new String(value, StandardCharsets.ISO_8859_1));
  }
}
