package dev.millrace.engine.sentinel.watch.simulated;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.Writes;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that the simulated network and processes behave like real ones. */
class NetworkTest {
  private final Network network = new Network(new SplittableRandom(1), Mistake.NONE);
  private final SimulatedRedis server = new SimulatedRedis(network, "server", new Writes());

  NetworkTest() {
    server.start();
    network.timeline.advance(1000);
  }

  @Test
  void shouldPreserveMessageOrderDespiteRandomLatency() {
    Caller caller = new Caller(network, server);
    network.slowDown(900);
    IntStream.range(0, 50).forEach(i -> caller.send("INCR writes"));
    network.timeline.advance(10_000);
    assertThat(caller.received)
        .isEqualTo(IntStream.rangeClosed(1, 50).mapToObj(Integer::toString).toList());
  }

  @Test
  void shouldDeliverPendingMessagesWhenAPartitionHeals() {
    Caller caller = new Caller(network, server);
    assertThat(caller.call("PING")).isEqualTo("PONG");
    network.cut(server, caller);
    assertThat(caller.call("INCR writes")).isEmpty();
    assertThat(server.replication.dataset()).isEqualTo(1);
    network.heal(server, caller);
    network.timeline.advance(1000);
    assertThat(caller.received).containsExactly("PONG", "1");
  }

  @Test
  void connectionsToADeadProcessShouldFail() {
    Caller early = new Caller(network, server);
    assertThat(early.call("PING")).isEqualTo("PONG");
    server.kill();
    Caller late = new Caller(network, server);
    network.timeline.advance(1000);
    assertThat(early.received).containsExactly("PONG", "Connection closed");
    assertThat(late.received).containsExactly("Connection refused");
  }

  @Test
  void aSuspendedProcessShouldReplyAfterResuming() {
    Caller caller = new Caller(network, server);
    server.stop();
    assertThat(caller.call("PING")).isEmpty();
    server.resume();
    network.timeline.advance(1000);
    assertThat(caller.received).containsExactly("PONG");
  }

  @Test
  void aCrashShouldAbortCurrentAndScheduledWork() {
    List<String> done = new ArrayList<>();
    server.after(10, () -> done.add("never"));
    server.receive(() -> {
      done.add("before");
      server.killHere();
      done.add("behind");
    });
    assertThat(server.isAlive()).isFalse();
    server.start();
    network.timeline.advance(1000);
    assertThat(done).containsExactly("before");
  }

  @Test
  void aHostNameShouldResolveToTheMachinesNewAddress() {
    String before = server.address;
    network.assignAddress(server);
    assertThat(network.resolve("server")).isEqualTo(server.address).isNotEqualTo(before);
    assertThat(network.at(before)).isNull();
    assertThat(network.originalOwner(before)).isSameAs(server);
    assertThat(List.of(network.resolve("nobody"), network.resolve(before)))
        .containsExactly("", before);
  }
}
