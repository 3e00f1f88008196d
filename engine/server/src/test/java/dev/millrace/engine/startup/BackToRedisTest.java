package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RealRedis;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs Redis and Millrace alternately on the same data directory, without setting {@code
 * appendonly}.
 */
@Timeout(120)
@Tag("server")
class BackToRedisTest {
  @TempDir Path directory;

  @Test
  void shutdownShouldUpdateAnExistingRdbFile() {
    try (RealRedis redis = RealRedis.startIn(directory)) {
      redis.client().call("SET", "k", "old");
      redis.client().call("SAVE");
    }
    try (InProcessServer millrace = InProcessServer.start(directory)) {
      millrace.client().call("SET", "k", "new");
      millrace.stop();
    }
    try (RealRedis redis = RealRedis.startIn(directory)) {
      assertThat(redis.client().text("GET", "k")).isEqualTo("new");
    }
  }

  @Test
  void shutdownShouldNotCreateANewRdbFile() {
    try (InProcessServer millrace = InProcessServer.start(directory)) {
      millrace.client().call("SET", "k", "v");
      millrace.stop();
      assertThat(directory.resolve("dump.rdb")).doesNotExist();
    }
  }
}
