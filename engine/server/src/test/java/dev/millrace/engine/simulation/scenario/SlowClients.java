package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Clients that take longer than {@code timeout} to send one request or to read their replies, and
 * one that is idle. The world judges each connection that the timeout closes.
 */
record SlowClients(World world, Deployment deployment, Coverage coverage) {

  static final int TIMEOUT_SECONDS = 2;

  private static final Duration STEP = Duration.ofMillis(250);
  private static final int STEPS = 16;
  private static final int VALUE_BYTES = 4 << 10;

  /** More than a socket's buffer holds, so that the server is still sending at the last step. */
  private static final int REPLIES = 64 + 2 * STEPS;

  private interface Behavior {
    void play(RespClient client) throws IOException;
  }

  void start(Pacer pacer) {
    for (Behavior behavior : List.<Behavior>of(this::sendSlowly, this::readSlowly, this::idle)) {
      var _ = world.spawn("slow client", () -> repeat(behavior, pacer));
    }
  }

  private void repeat(Behavior behavior, Pacer pacer) {
    for (world.sleep(STEP); pacer.isActive(); world.sleep(STEP)) {
      try (RespClient client = deployment.master().connect()) {
        behavior.play(client);
        return;
      } catch (IOException e) {
        // The server is down, or has closed the connection for one of many reasons.
      }
    }
  }

  private void sendSlowly(RespClient client) throws IOException {
    client.sendRaw("*2\r\n$4\r\nECHO\r\n$" + STEPS + "\r\n");
    for (int step = 0; step < STEPS; step++) {
      world.sleep(STEP);
      client.sendRaw("x");
    }
    client.sendRaw("\r\n");
    client.read();
    coverage.add(Mechanism.SLOW_REQUEST);
  }

  private void readSlowly(RespClient client) throws IOException {
    if (client.call("SET", "slow", "v".repeat(VALUE_BYTES)) instanceof Reply.Failure refusal) {
      throw new IOException(refusal.text());
    }
    client.sendAll(Collections.nCopies(REPLIES, List.of("GET", "slow")));
    for (int reply = 0; reply < REPLIES; reply++) {
      if (reply < 2 * STEPS && reply % 2 == 0) {
        world.sleep(STEP);
      }
      client.read();
    }
    coverage.add(Mechanism.SLOW_REPLIES);
  }

  private void idle(RespClient client) throws IOException {
    client.call("PING");
    world.sleep(STEP.multipliedBy(STEPS));
    try {
      client.call("PING");
    } catch (IOException e) {
      coverage.add(Mechanism.IDLE_CLIENT_CLOSED);
    }
  }
}
