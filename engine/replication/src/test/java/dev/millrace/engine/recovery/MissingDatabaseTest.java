package dev.millrace.engine.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.keyspace.EvictionPolicy;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the replay of a server's own AOF that names more than the 16 configured databases. */
class MissingDatabaseTest {
  private final Config config = new Config();

  @AutoClose
  private final PastDataset past =
      new PastDataset(config, dataset -> table -> {}, EvictionPolicy.NOEVICTION);

  private void replay(int databaseOfBase, String commands) throws IOException {
    try (Arena arena = Arena.ofShared()) {
      byte[] stream = FollowerParts.bytes(commands.split(";"));
      new DatasetLoader(config, past.dataset(), past.commands(), LoadProgress.NONE)
          .replay(
              past.commands(),
              replay -> {
                replay.readAs(LogReplay.Origin.REPLICA);
                past.dataset().internal.select(databaseOfBase);
                replay.replay(0, arena.allocateFrom(ValueLayout.JAVA_BYTE, stream));
              });
    }
  }

  private long keys() {
    return past.dataset().keyspace.database(0).size();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT 20;FLUSHDB",
        "MULTI;SET k v LATER;SELECT 20;FLUSHDB;EXEC",
        "SWAPDB 0 20;FLUSHDB",
        "MOVE k 20;FLUSHDB",
        "COPY k l DB 20;FLUSHDB"
      })
  void nothingShouldBeAppliedAfterACommandForAMissingDatabase(String commands) {
    assertThatThrownBy(() -> replay(0, "SET k v;" + commands))
        .hasMessageContaining("raise the directive databases");
    assertThat(keys()).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"PING;SET k v", "MULTI;SET k v;EXEC"})
  void aWriteInTheMissingDatabaseOfTheBaseShouldBeRefused(String commands) {
    assertThatThrownBy(() -> replay(20, commands)).hasMessageContaining("(database 20)");
  }

  @Test
  void theDatabaseOfTheBaseShouldNotMatterIfNothingIsWrittenThere() throws IOException {
    replay(20, "PING;MULTI;SELECT 0;SET k v;EXEC");
    assertThat(keys()).isOne();
  }
}
