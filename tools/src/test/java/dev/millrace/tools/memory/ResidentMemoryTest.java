package dev.millrace.tools.memory;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.Millrace;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Takes each {@link Load} through a peak, a full sync, a catch-up and a restart. No process may
 * exceed the formula of docs/production.md, and all must hold the same data. Only the long form
 * adds a restore, whose result has the base and the segments that the restart has just loaded.
 */
@Tag("server")
@Timeout(1200)
class ResidentMemoryTest {
  private static final int MAXMEMORY_MEGABYTES = 24;
  private static final int SEGMENT_MEGABYTES = 6;
  private static final int PIPELINES_PER_PEAK = 80;

  @TempDir private Path directory;
  private Load load = Load.SHORT_TTLS;
  private int scale;
  private int pipelines;

  @ParameterizedTest
  @EnumSource
  void l7_everyStageShouldStayWithinTheFormula(Load load) throws Exception {
    passStages(load, 1);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void l7_everyStageShouldStayWithinTheFormulaAtTenTimesTheSize(Load load) throws Exception {
    String digest = passStages(load, 10);
    restore(directory.resolve("master"), directory.resolve("restored"));
    assertLoads("restored", digest, "a restore");
  }

  /** Returns the digest of the final dataset. */
  private String passStages(Load tried, int times) throws Exception {
    load = tried;
    scale = times;
    String digest;
    try (MeasuredServer master = start("master")) {
      peak(master);
      assertWithinFormula(master, "a peak");
      try (MeasuredServer replica = start("replica")) {
        CompletableFuture<Void> writes = CompletableFuture.runAsync(() -> peak(master));
        replica.follow(master.port());
        writes.get();
        assertCaughtUp(replica, master, "a full sync");
      }
      peak(master);
      try (MeasuredServer replica = start("replica", "--replicaof", "127.0.0.1 " + master.port())) {
        assertCaughtUp(replica, master, "a catch-up");
      }
      assertThat(master.infoNumber("stats", "sync_full")).isOne();
      digest = master.digest();
    }
    assertLoads("master", digest, "a restart");
    return digest;
  }

  /** In this JVM, the memory checks would make a restore take most of the test's time. */
  private static void restore(Path from, Path to) throws IOException, InterruptedException {
    List<String> command = MeasuredServer.java("jvm", "program");
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Millrace.class.getName()));
    command.addAll(List.of("restore", from.toString(), to.toString()));
    Process tool = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(tool.getInputStream().readAllBytes(), US_ASCII);
    assertThat(tool.waitFor()).as(output).isZero();
  }

  /** Rewrites are off, so that a start replays as much as after a postponed one. */
  private MeasuredServer start(String name, String... more) throws Exception {
    String directives =
        "--maxmemory %dmb --maxmemory-policy %s --auto-aof-rewrite-percentage 0"
                .formatted(MAXMEMORY_MEGABYTES * scale, load.policy)
            // A replay maps one segment, so segments are scaled with the dataset.
            + " --aof-segment-size %dmb".formatted(SEGMENT_MEGABYTES * scale)
            + " --enable-debug-command yes --warm-up "
            // A replica's warm-up takes more CPU time than a whole short run.
            + (scale == 1 ? "no" : "yes");
    List<String> arguments = new ArrayList<>(List.of(directives.split(" ", -1)));
    arguments.addAll(List.of(more));
    return new MeasuredServer(directory.resolve(name), ServerProcess.freePort(), arguments);
  }

  private void peak(MeasuredServer master) {
    RespClient client = master.client();
    for (int i = 0; i < PIPELINES_PER_PEAK * scale; i++) {
      List<List<Object>> commands = load.pipeline(pipelines++, scale);
      ByteArrayOutputStream pipeline = new ByteArrayOutputStream();
      for (List<Object> command : commands) {
        pipeline.writeBytes(
            RequestWriter.encode(US_ASCII, command.stream().map(String::valueOf).toList()));
      }
      client.sendRaw(pipeline.toByteArray());
      assertThat(commands.stream().map(_ -> client.read()).filter(RespError.class::isInstance))
          .isEmpty();
    }
    eventually(() -> master.infoField("keyspace", "db0").contains(",expires=0,"));
  }

  private void assertCaughtUp(MeasuredServer replica, MeasuredServer master, String stage)
      throws IOException {
    // Connections count towards maxmemory, so the master may evict until both are quiet.
    eventually(
        () -> replica.offset() == master.offset() && replica.digest().equals(master.digest()));
    assertWithinFormula(master, "the master in " + stage);
    assertWithinFormula(replica, "the replica in " + stage);
  }

  private void assertLoads(String name, String digest, String stage) throws Exception {
    try (MeasuredServer server = start(name, "--maxmemory-policy", "noeviction")) {
      assertThat(server.digest()).as(stage).isEqualTo(digest);
      assertWithinFormula(server, stage);
    }
  }

  private void assertWithinFormula(MeasuredServer server, String stage) throws IOException {
    long megabytes = server.residentPeakMegabytes();
    System.out.printf("%s, %s: %d MB%n", load, stage, megabytes);
    assertThat(megabytes).as(stage).isLessThanOrEqualTo(192 + MAXMEMORY_MEGABYTES * scale * 3 / 2);
  }

  private static void eventually(Callable<Boolean> condition) {
    await().pollInSameThread().atMost(Duration.ofMinutes(5)).until(condition);
  }
}
