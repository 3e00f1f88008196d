package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SnapshotWalk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A snapshot to a file that the test advances one small step at a time. */
final class SteppedSnapshot {
  final SnapshotChannel channel;
  private final CompletableFuture<SnapshotOutcome> ended = new CompletableFuture<>();
  private final Path path;
  private final SnapshotEntries entries;
  private final SnapshotWalk walk;
  private long ticks;

  /**
   * Starts the snapshot. Values larger than {@code copiedBytesMax} are saved over several steps.
   */
  SteppedSnapshot(Keyspace keyspace, Path path, long copiedBytesMax, SnapshotFile.Options options) {
    this.path = path;
    List<SnapshotFile.DatabaseSize> sizes = new ArrayList<>();
    for (int i = 0; i < keyspace.databases(); i++) {
      sizes.add(new SnapshotFile.DatabaseSize(keyspace.database(i).size(), 0));
    }
    RdbHeader header = new RdbHeader("7.0.15", 0, 0, null, false);
    channel =
        new SnapshotFile(
                SnapshotStore.FILES,
                path,
                header,
                sizes,
                options,
                System::nanoTime,
                ended::complete)
            .start();
    entries = new SnapshotEntries(channel, keyspace, copiedBytesMax);
    walk = keyspace.startWalk(entries);
  }

  /**
   * Advances the snapshot by one step, and returns whether work remains. If the channel to the
   * snapshot thread is full, this method waits instead of skipping the step. The test therefore
   * does not depend on the speed of that thread.
   */
  boolean advance() {
    while (!channel.hasRoom()) {
      assertThat(channel.hasFailed()).isFalse();
      LockSupport.parkNanos(50_000);
    }
    if (entries.isWritingValues()) {
      entries.advance(() -> ticks++, 2);
      return true;
    }
    return walk.advance(1) || entries.isWritingValues();
  }

  Path finish() throws Exception {
    while (advance()) {
      assertThat(channel.hasFailed()).isFalse();
    }
    channel.finish();
    assertThat(ended.get(60, TimeUnit.SECONDS).failure()).isNull();
    return path;
  }

  void cancel() throws Exception {
    walk.cancel();
    entries.cancel();
    channel.abort();
    assertThat(ended.get(60, TimeUnit.SECONDS).result()).isEqualTo(SnapshotOutcome.Result.ABORTED);
  }
}
