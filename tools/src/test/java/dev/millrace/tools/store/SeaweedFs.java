package dev.millrace.tools.store;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.NetworkNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A SeaweedFS S3 server shared by the tests in one {@link NetworkNamespace}. It has the bucket
 * {@code backups}, and accepts the dummy credentials of {@link FakeS3}.
 */
public final class SeaweedFs {
  private static final int PORT = 8333;
  private static @Nullable Process process;

  private SeaweedFs() {}

  /** Returns the loopback port, starting SeaweedFS on the first call. */
  public static synchronized int port() throws IOException {
    if (process == null) {
      Path directory = NetworkNamespace.newDirectory();
      Path log = directory.resolve("log");
      Process started =
          new ProcessBuilder("../config/seaweedfs", directory.toString())
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> !started.isAlive() || Files.exists(directory.resolve("ready")));
      if (!started.isAlive()) {
        throw new IOException("SeaweedFS has exited:\n" + Files.readString(log));
      }
      try (ObjectStore store =
          Stores.open("s3://backups", "http://127.0.0.1:" + PORT, Stores.KEYS)) {
        await()
            .atMost(Duration.ofMinutes(2))
            .ignoreExceptions()
            .untilAsserted(() -> ConditionProbe.require(store));
      }
      process = started;
    }
    return PORT;
  }
}
