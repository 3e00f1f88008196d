package dev.millrace.engine.persistence;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.simulation.disk.Device.Operation;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a server which has stopped no longer works on its files. */
@Tag("slow")
class FileJobsTest {
  private static final String TIMED_OUT = "Background work on files has not ended";

  private static List<String> files(SimulatedServer server) {
    try (Stream<Path> files = Files.list(server.directory())) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static SimulatedServer saving(Duration deletion) {
    SimulatedServer server =
        SimulatedServer.start("appendonly no", "save \"\"", "rdb-key-save-delay 100000000");
    server.client().text("SET", "k", "v");
    server.client().text("BGSAVE");
    eventually(() -> files(server).stream().anyMatch(name -> name.startsWith("temp-")));
    server.disk.device().delay(Operation.DELETE, deletion);
    return server;
  }

  @Test
  @Simulated
  void aStopShouldWaitUntilACancelledSaveHasDeletedItsFile() {
    SimulatedServer server = saving(Duration.ofSeconds(2));

    server.stop();

    assertThat(files(server)).noneMatch(name -> name.startsWith("temp-"));
    assertThat(server.log()).doesNotContain(TIMED_OUT);
  }

  @Test
  @Simulated
  void aDeletionThatHangsShouldNotKeepTheServerFromStopping() {
    SimulatedServer server = saving(Duration.ofHours(1));

    server.connect().send("SHUTDOWN", "FORCE");

    server.awaitCleanExit();
    assertThat(server.log()).contains(TIMED_OUT);
  }

  @Test
  void allWaitsOfAStopShouldShareOneTimeLimit() {
    World.run(
        1,
        world -> {
          Environment environment = world.newClientMachine().environment();
          FileJobs jobs = new FileJobs(environment);
          CompletableFuture<String> disk = new CompletableFuture<>();
          List<BackgroundThread> threads =
              Stream.generate(() -> new BackgroundThread(jobs, Runnable::run)).limit(6).toList();
          threads.forEach(thread -> thread.run(disk::get, (_, _) -> {}));
          long startNanos = environment.nanoTime();

          threads.forEach(BackgroundThread::close);
          jobs.close();

          assertThat(Duration.ofNanos(environment.nanoTime() - startNanos))
              .isBetween(Duration.ofSeconds(3), Duration.ofMillis(3100));
          disk.complete("written");
        });
  }

  @Test
  void theTimeBetweenTheWaitsOfAStopShouldNotCount() {
    World.run(
        1,
        world -> {
          Environment environment = world.newClientMachine().environment();
          FileJobs jobs = new FileJobs(environment);
          long second = Duration.ofSeconds(1).toNanos();
          for (int wait = 0; wait < 2; wait++) {
            long endNanos = environment.nanoTime() + second;

            assertThat(jobs.await(() -> environment.nanoTime() - endNanos >= 0)).isTrue();

            world.sleep(Duration.ofMinutes(1));
          }
        });
  }

  @Test
  @Simulated
  void aStopShouldWaitUntilAReplacedAofIsDeleted() {
    SimulatedServer master = SimulatedServer.start("appendonly no", "save 900 1");
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    replica.stop();
    assertThat(files(master)).contains("appendonlydir-replicas");
    master.disk.device().delay(Operation.DELETE, Duration.ofMillis(100));
    long deletions = master.disk.device().count(Operation.DELETE);

    // Without save points, the AOF for replicas moves to memory.
    master.client().text("CONFIG", "SET", "save", "");
    eventually(() -> master.disk.device().count(Operation.DELETE) > deletions);
    master.stop();

    assertThat(files(master)).doesNotContain("appendonlydir-replicas");
    assertThat(master.log()).doesNotContain(TIMED_OUT);
  }
}
