package dev.millrace.engine.persistence.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a server without persistence still serves clients and replicas when its directory is
 * unwritable.
 */
@Timeout(60)
@Tag("server")
class ReplicasWithoutADiskTest {
  // No user can create a file here, not even root.
  private static final Path UNWRITABLE_DIRECTORY = Path.of("/proc");

  @TempDir Path directory;

  private static InProcessServer cache(Path directory) {
    return InProcessServer.start(
        directory, "--appendonly", "no", "--save", "", "--aof-retention-size", "1gb");
  }

  private static void expectServed(InProcessServer server, String key) {
    RespClient client = server.client();
    assertThat(client.text("SET", key, "v")).isEqualTo("OK");
    try (RawReplica replica = RawReplica.psync(server.port())) {
      assertThat(text(replica.rdb())).contains(key);
      assertThat(client.text("SET", "after-" + key, "v")).isEqualTo("OK");
      await().until(() -> text(replica.stream()).contains("after-" + key));
    }
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  @Test
  void shouldServeReplicasFromAnUnwritableDirectory() {
    try (InProcessServer server = cache(UNWRITABLE_DIRECTORY)) {
      expectServed(server, "one");
      expectServed(server, "two");
    }
  }

  @Test
  void replicasShouldStillSyncAfterTheAofDirectoryIsDeleted() throws IOException {
    try (InProcessServer server = cache(directory)) {
      expectServed(server, "one");
      await()
          .ignoreExceptions()
          .untilAsserted(() -> OldLogs.delete(directory.resolve("appendonlydir-replicas")));
      // Retry, because the first sync may fail when it tries to read the deleted AOF files.
      await().ignoreExceptions().untilAsserted(() -> expectServed(server, "two"));
      expectServed(server, "three");
    }
  }
}
