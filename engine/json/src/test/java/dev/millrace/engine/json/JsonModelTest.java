package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.snapshot.ModuleTypeModel;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random commands on small and large documents, and compares the results with {@link
 * ModelJson}.
 */
@Tag("slow")
class JsonModelTest {
  private static final int COMMANDS = 400;

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void masterAndReplicaShouldMatchTheModel(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    ModelJson model = new ModelJson(random);
    try (JsonRunner master = new JsonRunner();
        JsonRunner replica = new JsonRunner().following(JsonDialect.UNKNOWN)) {
      for (int i = 0; i < COMMANDS; i++) {
        List<Object> command = model.write("k");
        String what =
            "seed %d, command %d: %s %s".formatted(seed, i, command.get(0), command.get(2));
        assertThat(master.run(command.toArray())).as(what).doesNotStartWith("-");
        replica.applyStreamOf(master);
        assertThat(master.run("JSON.GET", "k").equals(ModelJson.text(model.root())))
            .as(what)
            .isTrue();
        assertThat(replica.run("JSON.GET", "k").equals(ModelJson.text(model.root())))
            .as("the replica, " + what)
            .isTrue();
        ModelJson.Query query = model.query();
        assertThat(master.run("JSON.GET", "k", query.path()))
            .as(query.path())
            .isEqualTo(
                ModelJson.text(query.locations().stream().map(ModelJson.Location::get).toList()));
      }
    }
  }

  @Tag("long")
  @Test
  void moreRandomRunsShouldMatchTheModel() {
    for (long seed = 3; seed < 60; seed++) {
      masterAndReplicaShouldMatchTheModel(seed);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void shouldSnapshotConsistentlyDuringWritesAndCompaction(long seed, @TempDir Path directory)
      throws Exception {
    try (ModuleTypeModel model = new ModuleTypeModel(seed, JsonPlugin::new, JsonModelTest::write)) {
      for (int round = 0; round < 2; round++) {
        model.checkSnapshot(directory.resolve(round + ".rdb"));
      }
    }
  }

  @Test
  void shouldSnapshotSmallInlineDocumentsConsistently(@TempDir Path directory) throws Exception {
    try (ModuleTypeModel model =
        new ModuleTypeModel(1, JsonPlugin::new, JsonModelTest::smallWrite)) {
      for (int round = 0; round < 10; round++) {
        model.checkSnapshot(directory.resolve(round + ".rdb"));
      }
    }
  }

  private static List<Object> smallWrite(SplittableRandom random) {
    String key = ModuleTypeModel.KEYS.get(random.nextInt(ModuleTypeModel.KEYS.size()));
    return switch (random.nextInt(4)) {
      case 0 -> List.of("JSON.SET", key, "$", "[1,2]", "NX");
      case 1 -> List.of("JSON.ARRAPPEND", key, "$", random.nextInt());
      case 2 -> List.of("JSON.NUMINCRBY", key, "$[*]", 1);
      default -> List.of("JSON.SET", key, "$[0]", random.nextInt());
    };
  }

  private static List<Object> write(SplittableRandom random) {
    String key = ModuleTypeModel.KEYS.get(random.nextInt(ModuleTypeModel.KEYS.size()));
    String elements = ("{\"n\":" + random.nextInt() + "},").repeat(random.nextInt(1, 1500));
    int index = random.nextInt(3000);
    return switch (random.nextInt(30)) {
      case 0 -> List.of("JSON.CLEAR", key);
      case 1, 2, 3 -> List.of("JSON.SET", key, "$", "[" + elements.repeat(4) + "0]", "NX");
      case 4, 5, 6, 7 ->
          List.of("JSON.ARRINSERT", key, "$", index % 2 * index, "[" + elements + "0]");
      case 8, 9, 10 -> List.of("JSON.DEL", key, "$[" + index + ":" + (index + 700) + "]");
      case 11, 12 -> List.of("JSON.NUMINCRBY", key, "$[::500].n", 1);
      default -> List.of("JSON.SET", key, "$[" + index + "]", random.nextLong());
    };
  }
}
