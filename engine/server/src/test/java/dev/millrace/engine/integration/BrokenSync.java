package dev.millrace.engine.integration;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Peer;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Helpers that interrupt a full sync and list the files that it leaves behind. */
public final class BrokenSync {
  private BrokenSync() {}

  /**
   * Breaks the link after the given number of further bytes, and waits until the replica has
   * aborted its sync.
   */
  public static void breakAfter(SlowLink link, long bytes, Peer replica) {
    long end = link.forwardedBytes() + bytes;
    link.failAfter(bytes);
    await().atMost(Followers.TIMEOUT).until(() -> link.forwardedBytes() >= end);
    await()
        .atMost(Followers.TIMEOUT)
        .until(() -> replica.infoNumber("replication", "master_sync_in_progress") == 0);
  }

  /** Starts a full sync, and breaks the link after the given number of bytes. */
  public static void beginAndBreak(SlowLink link, long bytes, Peer replica) {
    link.failAfter(0);
    replica.follow(link.port());
    breakAfter(link, bytes, replica);
  }

  public static List<Path> partialBases(Path logDirectory) {
    return files(logDirectory, "temp-partial-");
  }

  public static List<Path> files(Path directory, String prefix) {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> String.valueOf(file.getFileName()).startsWith(prefix)).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs BGREWRITEAOF on the master and waits for the rewrite to finish. */
  public static void rewrite(Peer master) {
    // A link may have broken while its base was still being written.
    await()
        .atMost(Followers.TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
    long before = master.infoNumber("persistence", "aof_rewrites");
    master.client().text("BGREWRITEAOF");
    await()
        .atMost(Followers.TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(() ->
            master.infoNumber("persistence", "aof_rewrites") > before
                && master.infoNumber("persistence", "aof_rewrite_in_progress") == 0);
  }
}
