package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.net.Connection;

/**
 * Fails the simulation if a server times out a link or a client whose socket has moved bytes within
 * that timeout.
 */
final class TimeoutWatch {

  /** The executor reads its clock once a round, so a timer may begin a little early. */
  private static final long LINK_SLACK_MILLIS = 200;

  /** A client's traffic is looked at once a second, and dated to the look before. */
  private static final long CLIENT_SLACK_MILLIS = 1300;

  private final World world;
  private final Host host;
  private final SimulatedNetwork network;
  private final Config config;

  /** The lowest so far, because a timer may have begun before a {@code CONFIG SET}. */
  private long linkSeconds = Long.MAX_VALUE;

  TimeoutWatch(World world, Host host, SimulatedNetwork network, Config config) {
    this.world = world;
    this.host = host;
    this.network = network;
    this.config = config;
  }

  void roundEnded() {
    linkSeconds = Math.min(linkSeconds, config.replication.replTimeout.value());
  }

  void logged(String line) {
    if (line.startsWith("WARN")) {
      Timeout.in(line).ifPresent(timeout -> timedOut(timeout, timeout.peerIn(line)));
    }
  }

  private void timedOut(Timeout timeout, String peer) {
    roundEnded();
    long silentMillis =
        switch (timeout) {
          case SILENT_REPLICA, UNUSED_RDB_CHANNEL -> network.acceptedFrom(peer).input.millis();
          case STALLED_TRANSFER -> network.acceptedFrom(peer).traffic.millis();
          case SILENT_MASTER -> network.takeLongestVainReadMillis();
        };
    if (silentMillis < linkSeconds * 1000 - LINK_SLACK_MILLIS) {
      fail("its link to " + peer + " (" + timeout + ")", silentMillis, linkSeconds);
    }
  }

  void closedAsIdle(Connection client) {
    long silentMillis = network.acceptedFrom(client.remoteAddress()).traffic.millis();
    long seconds = config.network.timeout.value();
    if (silentMillis < seconds * 1000 - CLIENT_SLACK_MILLIS) {
      fail("the client " + client.remoteAddress(), silentMillis, seconds);
    }
  }

  private void fail(String what, long silentMillis, long seconds) {
    world.scheduler.fail(
        new AssertionError(
            "%s times out %s, which made progress %d ms ago; the timeout is %d s"
                .formatted(host, what, silentMillis, seconds)));
  }
}
