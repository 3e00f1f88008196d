package dev.millrace.engine.integration.compatibility;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs {@link LaterWrites}, the consistency check for write commands newer than Redis 7.0. Set the
 * seed with {@code -Dmillrace.differential.seed=N}.
 */
@Timeout(300)
@Tag("server")
class LaterWritesTest {
  @Test
  void l5_newerWriteCommandsShouldReplicateAndPersist() throws Exception {
    new LaterWrites(DifferentialTest.SEED).run(4, true);
  }

  @Test
  @Tag("long")
  void l5_newerWriteCommandsShouldReplicateAndPersistInALongRun() throws Exception {
    new LaterWrites(DifferentialTest.SEED + 1).run(100, true);
  }
}
