package dev.millrace.tools.combinations;

import dev.millrace.tools.LiveServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests combinations of features and operations on real processes. Each seed determines one {@link
 * Plan}. To select seeds, set {@code -Dmillrace.seeds} to a number ({@code 7}), a range ({@code
 * 31-60}) or a list ({@code 2,5}). If a run fails, its directory is kept.
 */
@Tag("server")
@Tag("long")
class CombinationsTest {
  private static Jvm jvm;

  @BeforeAll
  static void prepareJvm() throws Exception {
    jvm = new Jvm();
  }

  static Stream<Plan> plans() {
    return Stream.of(System.getProperty("millrace.seeds", "1-" + Plan.COVERING_SEEDS).split(","))
        .map(range -> Stream.of(range.split("-")).map(Long::valueOf).toList())
        .flatMap(
            ends -> LongStream.rangeClosed(ends.getFirst(), ends.getLast()).mapToObj(Plan::of));
  }

  @ParameterizedTest
  @MethodSource("plans")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void documentedGuaranteesShouldHold(
      Plan plan, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    Story trace = new Story();
    try (Site site = new Site(plan, jvm, root);
        LiveServer scratch =
            new LiveServer(Files.createDirectory(root.resolve("scratch")), "--appendonly", "no")) {
      try {
        run(site, scratch.port(), trace);
        System.out.println("Passed: " + plan + "\n" + trace);
      } catch (Exception | AssertionError e) {
        System.out.println("Failed: " + plan + "\n" + trace + "\n" + e + site.logs());
        throw new AssertionError(plan + "\n" + trace, e);
      }
    }
  }

  private static void run(Site site, int scratchPort, Story trace) throws Exception {
    SplittableRandom random = new SplittableRandom(site.plan.seed());
    Deployment deployment = Deployment.of(site);
    trace.add("start");
    deployment.start();
    deployment.awaitReady();
    try (Workload workload = new Workload(deployment, scratchPort, random.split())) {
      Operator operator = new Operator(deployment, workload, trace, random.split());
      List<Operation> operations = site.plan.operations();
      // RESTORE_VOLUME needs a volume snapshot. If the plan has that operation, pick a random
      // earlier moment to take the snapshot.
      int restore = operations.indexOf(Operation.RESTORE_VOLUME);
      int snapshot = restore < 0 ? -1 : random.nextInt(restore + 1);
      workload.start();
      trace.skipRestores();
      for (int i = 0; i < operations.size(); i++) {
        if (i == snapshot) {
          operator.snapshotVolumes();
          workload.awaitWrites();
        }
        operator.perform(operations.get(i));
        workload.awaitWrites();
        trace.pickRestoreSecond(random);
      }
      trace.add("checks");
      workload.check(trace.secondsToRestore());
      deployment.awaitReady();
    }
  }
}
