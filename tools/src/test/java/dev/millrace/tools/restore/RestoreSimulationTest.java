package dev.millrace.tools.restore;

import static dev.millrace.engine.simulation.scenario.Restores.Outcome.FROM_MASTER;
import static dev.millrace.engine.simulation.scenario.Restores.Outcome.FROM_REPLICA;
import static dev.millrace.engine.simulation.scenario.Restores.Outcome.REFUSED;
import static dev.millrace.engine.simulation.scenario.Restores.Outcome.REFUSED_WITHOUT_BASE_AT_ZERO;
import static dev.millrace.engine.simulation.scenario.Restores.Outcome.SINGLE_KEY;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.simulation.scenario.MutatingLoader;
import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import dev.millrace.engine.simulation.scenario.Restores;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.store.LocalFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores from the directories of simulated servers, and compares the result with the model.
 *
 * <p>It restores the dataset and single keys, also those whose values came by way of other keys, at
 * drawn offsets of the runs of {@code ServerScenario}, half of which begin from an RDB file: the
 * result equals the model, or is refused outside the period that the server reports, or between a
 * gap and the next base. After a base came first, it also restores the replica to before the outage
 * while the gap is open, by the same rule. Once the gap is closed, each of the outage's first 10
 * seconds with writes must lead to the same offset as on the master.
 */
@Tag("slow")
class RestoreSimulationTest {
  private static final int DEFAULT_SEEDS = 10;
  private static final int MORE_SEEDS = 150;

  @TempDir Path scratch;

  /** Takes the steps of {@code millrace restore}: into a directory, or as for {@code --into}. */
  private record Tool(Path scratch) implements Restores.Tool {
    @Override
    public long offsetAt(Path source, long millis) throws IOException {
      return Timeline.of(source).atTime(millis).offset();
    }

    @Override
    public byte[] restore(Path source, long offset, @Nullable String key) throws IOException {
      RestorePoint point = Timeline.of(source).atOffset(offset);
      if (key != null) {
        return commandsOf(point, new KeySelection(null, List.of(key.getBytes(ISO_8859_1))));
      }
      Path restored = scratch.resolve("restored");
      String _ = RestoredDirectory.write(point, restored, false, _ -> {}, null);
      try {
        return commandsOf(Timeline.of(restored).end(), KeySelection.all());
      } catch (IOException e) {
        throw new AssertionError("the restored directory does not load", e);
      } finally {
        LocalFiles.delete(restored);
      }
    }
  }

  private static byte[] commandsOf(RestorePoint point, KeySelection selection) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    RequestWriter out = new RequestWriter(bytes);
    try (PastKeys keys = PastKeys.load(point, selection)) {
      keys.forEach(key -> {
        out.command(ISO_8859_1, List.of("SELECT", Integer.toString(key.database())));
        out.beginCommand(5);
        out.argument("RESTORE".getBytes(ISO_8859_1));
        out.argument(key.name());
        out.argument(Long.toString(key.expireAtMillis()).getBytes(ISO_8859_1));
        key.writePayload(out);
        out.argument("ABSTTL".getBytes(ISO_8859_1));
      });
    }
    out.flush();
    return bytes.toByteArray();
  }

  private static Restores simulate(long first, int count, Path scratch) {
    Restores restores = new Restores(new Tool(scratch));
    LongStream.range(first, first + count).forEach(restores::simulate);
    System.out.println("Restores: " + restores.outcomes());
    return restores;
  }

  @Test
  void aRestoreShouldEqualTheModelOrBeRefusedOutsideTheReportedPeriod() {
    assertThat(simulate(0, DEFAULT_SEEDS, scratch).outcomes())
        .containsKeys(FROM_MASTER, FROM_REPLICA, SINGLE_KEY, REFUSED, REFUSED_WITHOUT_BASE_AT_ZERO);
  }

  @Test
  @Tag("long")
  void restoresShouldEqualTheModelForMoreSeeds() {
    int count =
        Integer.getInteger(
            "millrace.seeds", System.getProperty("millrace.seed") == null ? MORE_SEEDS : 1);
    Restores restores = simulate(Long.getLong("millrace.seed", DEFAULT_SEEDS), count, scratch);
    if (count >= MORE_SEEDS) {
      assertThat(restores.outcomes()).containsOnlyKeys(Restores.Outcome.values());
    }
  }

  /** Runs the default seeds with the classes of its own class loader. */
  public record DefaultSeeds(Path scratch) implements Runnable {
    @Override
    public void run() {
      // Plugins are loaded through the context class loader.
      Thread thread = Thread.currentThread();
      ClassLoader former = thread.getContextClassLoader();
      thread.setContextClassLoader(getClass().getClassLoader());
      try {
        simulate(0, DEFAULT_SEEDS, scratch);
      } finally {
        thread.setContextClassLoader(former);
      }
    }
  }

  @Test
  @Tag("long")
  void theDefaultSeedsShouldFindThatAnAbsentBaseIsTakenForAnEmptyStart()
      throws ReflectiveOperationException {
    Mutation mistake =
        new Mutation("tools.aof.DirectoryBranch", "beganEmpty", code -> code.iconst_1().ireturn());
    assertThatThrownBy(defaultSeedsWith(mistake)::run)
        .hasMessageContainingAll("a restore to", "other data than the model: 0/migrated");
  }

  @Test
  @Tag("long")
  void theDefaultSeedsShouldFindThatIndirectSourcesOfAKeyAreIgnored()
      throws ReflectiveOperationException {
    Mutation mistake =
        new Mutation("engine.offline.NeededKeys", "isSource", code -> code.iconst_0().ireturn());
    assertThatThrownBy(defaultSeedsWith(mistake)::run)
        .hasMessageContainingAll("a restore to", "the single key");
  }

  private Runnable defaultSeedsWith(Mutation mistake) throws ReflectiveOperationException {
    return (Runnable)
        new MutatingLoader(List.of(mistake))
            .loadClass(DefaultSeeds.class.getName())
            .getConstructor(Path.class)
            .newInstance(scratch);
  }
}
