package dev.millrace.engine.simulation.machine;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.testing.Peer;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class WorldTest {
  @Test
  @Simulated
  void writesShouldSurviveACrash() {
    SimulatedServer server = SimulatedServer.start("appendfsync always");
    write(server, "k", 20);
    server.client().text("EVAL", "return redis.call('SET', 'script', 1)", 0);

    server.kill();
    assertThatThrownBy(server::connect).hasMessageContaining("Connection refused");
    server.restart();

    assertThat(keys(server)).isEqualTo(21);
  }

  @Test
  @Simulated
  void keyExpiryFollowsTheSimulatedClock() {
    SimulatedServer server = SimulatedServer.start();
    server.client().text("SET", "soon", "v", "EX", 30);
    server.client().text("SET", "late", "v", "EX", 3600);

    sleepMillis(29_000);
    assertThat(keys(server)).isEqualTo(2);
    sleepMillis(2_000);
    assertThat(keys(server)).isEqualTo(1);
    server.host.jumpClock(Duration.ofHours(1));
    assertThat(server.client().call("GET", "late")).isNull();
  }

  @Test
  @Simulated
  void aFastClockExpiresKeysEarly() {
    SimulatedServer server = SimulatedServer.start();
    server.client().text("SET", "key", "v", "EX", 30);
    server.host.driftClock(0.5);

    sleepMillis(19_000);
    assertThat(keys(server)).isEqualTo(1);
    sleepMillis(2_000);
    assertThat(keys(server)).isZero();
  }

  @Test
  @Simulated
  void aOneWayPartitionDeliversWritesButNoAcknowledgements() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    sleepMillis(2_000);
    World.current().route(master.host, replica.host).stallFrom(replica.host);

    master.client().text("SET", "key", "v");

    assertThat(master.client().call("WAIT", 1, 2_000)).isEqualTo(0L);
    assertThat(keys(replica)).isEqualTo(1);
  }

  @Test
  void theSameSeedShouldProduceTheSameTrace() {
    Trace first = World.run(1, WorldTest::replicate);
    Trace again = World.run(1, WorldTest::replicate);

    assertThat(String.join("", first.lines()))
        .contains("full sync", "resync from the AOF", "resync from the backlog", "rolling back");
    assertThat(again.lines()).isEqualTo(first.lines());
    assertThat(again.digest()).isEqualTo(first.digest());
  }

  @Test
  @Tag("long")
  void theScheduleShouldNotDependOnTheJvmInstanceOrCoreCount() throws IOException {
    List<String> command = new ArrayList<>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(
        List.of(
            "-XX:ActiveProcessorCount=8",
            "-cp",
            System.getProperty("java.class.path"),
            WorldTest.class.getName()));

    try (BufferedReader output =
        new ProcessBuilder(command).redirectErrorStream(true).start().inputReader()) {
      assertThat(output.lines()).contains(digests());
    }
  }

  static void main() {
    System.out.println(digests());
  }

  private static String digests() {
    return LongStream.range(0, 10)
        .mapToObj(seed -> World.run(seed, WorldTest::replicate).digest())
        .toList()
        .toString();
  }

  @Test
  @Simulated
  void theMemoryOfACrashedServerIsUnmapped() throws IOException {
    SimulatedServer server = SimulatedServer.start("appendonly no");
    server.client().text("SETRANGE", "large", 100 << 20, "v");
    long before = mappedBytes();

    server.kill();
    sleepMillis(1);

    assertThat(before - mappedBytes()).isGreaterThan(50 << 20);
  }

  private static long mappedBytes() throws IOException {
    return Long.parseLong(Files.readString(Path.of("/proc/self/statm")).split(" ", 2)[0])
        * Pages.PAGE_BYTES;
  }

  /**
   * A scenario that covers a full sync, partial resyncs from the backlog and from the AOF, a
   * rollback and a failover.
   */
  private static void replicate(World world) {
    SimulatedServer a = SimulatedServer.start("repl-backlog-size 16kb");
    SimulatedServer b = SimulatedServer.start("repl-backlog-size 16kb");
    write(a, "before", 20);
    b.follow(a);

    Route route = world.route(a.host, b.host);
    route.bandwidth(1 << 20);
    route.stall();
    write(a, "meanwhile", 200);
    route.reset();
    route.resume();
    eventually(() -> keys(b) == 220);

    route.stall();
    write(a, "lost", 5);
    a.kill();
    route.reset();
    route.resume();
    b.client().text("REPLICAOF", "NO", "ONE");
    write(b, "after", 1);
    a.restart();
    a.follow(b);
    eventually(() -> keys(a) == 221);

    b.client().text("FAILOVER");
    eventually(() -> a.client().wire("SET", "last", "v").equals("+OK\r\n"));
    eventually(() -> keys(b) == 222);
  }

  private static void write(Peer server, String prefix, int keys) {
    for (int i = 0; i < keys; i++) {
      server.client().text("SET", prefix + i, "v".repeat(1000));
    }
  }

  private static int keys(Peer server) {
    return Integer.parseInt(server.client().text("DBSIZE"));
  }

  @Test
  void aFailureReportsTheSeedAndTheTrace() {
    World.Scenario scenario =
        world -> {
          world.sleep(Duration.ofSeconds(3));
          world.trace("the last words");
          world
              .spawn(
                  "task",
                  () -> {
                    throw new IOException("the cause");
                  })
              .get();
        };

    assertThatThrownBy(() -> World.run(7, scenario))
        .hasMessageContainingAll(
            "seed 7 failed: the cause", "3.000000 the last words", "-Dmillrace.seed=7");
  }

  @Test
  void sleepingInRealTimeFailsTheSimulation() {
    assertThatThrownBy(() -> World.run(1, _ -> Thread.sleep(60_000)))
        .hasMessageContaining("waits in real time");
  }

  @Test
  void theSeedShouldDetermineTheOrderOfMonitorAcquisition() {
    assertThat(turns(1)).hasSize(8).isEqualTo(turns(1)).isNotEqualTo(turns(2));
  }

  private static List<Integer> turns(long seed) {
    List<Integer> turns = new ArrayList<>();
    World.run(
        seed,
        world -> {
          List<Future<?>> tasks = new ArrayList<>();
          for (int i = 0; i < 8; i++) {
            int task = i;
            tasks.add(
                world.spawn(
                    "task",
                    () -> {
                      synchronized (turns) {
                        world.sleep(Duration.ofSeconds(1));
                        turns.add(task);
                      }
                    }));
          }
          for (Future<?> task : tasks) {
            task.get();
          }
          assertThat(world.nanos()).isEqualTo(Duration.ofSeconds(8).toNanos());
        });
    return turns;
  }
}
