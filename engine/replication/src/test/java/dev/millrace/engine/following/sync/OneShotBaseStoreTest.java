package dev.millrace.engine.following.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests where a replica stores the RDB of a full sync before loading it. */
class OneShotBaseStoreTest {
  @TempDir Path directory;

  @Test
  void shouldStoreTheRdbInAnUnlinkedFileWhenThereIsNoAof() throws Exception {
    byte[] dataset = new byte[700_000];
    new SplittableRandom(20261219).nextBytes(dataset);
    try (OneShotBaseStore log = new OneShotBaseStore(null, 5, () -> directory)) {
      assertThat(log.draft()).isNull();
      log.store(Channels.newChannel(new ByteArrayInputStream(dataset)));
      assertThat(directory).isEmptyDirectory();
      assertThat(Channels.newInputStream(log.stored()).readAllBytes()).isEqualTo(dataset);
    }
  }
}
