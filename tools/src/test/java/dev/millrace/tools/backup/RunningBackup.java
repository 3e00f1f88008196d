package dev.millrace.tools.backup;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.Timeline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Runs a continuous {@code millrace backup} on a thread of the test's JVM. */
public final class RunningBackup implements AutoCloseable {
  private final Thread thread;
  private final Path directory;

  public RunningBackup(int port, Path directory, Object... options) {
    this.directory = directory;
    Object[] arguments =
        Stream.concat(Stream.of("backup", "127.0.0.1:" + port, directory), Stream.of(options))
            .toArray();
    thread = Thread.ofPlatform().start(() -> CommandLineRun.of(arguments));
  }

  /** Waits until the backup covers the current time. */
  public void awaitCaughtUp() {
    long now = System.currentTimeMillis();
    Awaitility.await()
        .atMost(Duration.ofSeconds(40))
        .ignoreExceptions()
        .until(() -> {
          for (Timeline shard : new DirectoryLocation(directory).timelines()) {
            TimeMark last = shard.newest().times().lastUpTo(Long.MAX_VALUE);
            if (last == null || last.millis() < now) {
              return false;
            }
          }
          return true;
        });
  }

  @Override
  public void close() throws IOException {
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
