package dev.millrace.engine.following.sync;

import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.Scripting;
import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.lifecycle.StreamOnDisk;
import dev.millrace.engine.persistence.stream.AofSettings;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pubsub.Messaging;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.RdbWriter;
import dev.millrace.engine.tracking.Tracking;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A fixture for tests that replace a replica's dataset, replication stream and AOF. No server runs:
 * the test thread acts as the executor, and a second thread acts as the master link.
 */
public abstract class SwitchFixture {
  public static final long MB = 1 << 20;

  @TempDir public Path directory;
  public final FollowerParts parts = new FollowerParts();
  public final Loading loading = parts.core.loading();
  final Scripting scripts = parts.core.scripts();
  private final Messaging messaging =
      new Messaging(parts.dataset.clientMemory, parts.clients, parts.config, () -> 0);
  private final Tracking tracking =
      new Tracking(
          parts.dataset.clientMemory,
          parts.clients,
          parts.dataset.call,
          messaging.outbox(),
          () -> 0,
          new SplittableRandom(1));
  public final AofLifeCycle lifeCycle = parts.storage.lifeCycle();
  public final MasterLink link = FollowerParts.newLink();
  public boolean isLogInUse;
  public int inUseChecks;

  public final ExecutorCalls executor = new ExecutorCalls(parts.requests);
  public LiveDataset liveDataset;
  public DatasetSwitch switching;

  private boolean isLogInUse() {
    inUseChecks++;
    return isLogInUse;
  }

  public final ReplicationHistory history() {
    return parts.replication.history();
  }

  @BeforeEach
  void follow() throws ConfigException {
    parts.config.set(List.of("dir", directory.toString()), true);
    parts.replication.history(StreamOnDisk.HISTORY);
    parts.store.start();
    parts.link.set(link);
    KeyspaceSwap datasets =
        new KeyspaceSwap(
            parts.dataset,
            parts.dispatcher,
            parts.stream,
            parts.storage.snapshots(),
            scripts,
            tracking);
    liveDataset =
        new LiveDataset(
            parts.link,
            loading,
            parts.queue,
            parts.position,
            datasets,
            lifeCycle,
            this::isLogInUse,
            parts.replication,
            () -> parts.nowMillis);
    switching = new DatasetSwitch(executor, liveDataset, parts.store.aof());
  }

  @AfterEach
  void close() throws IOException {
    messaging.close();
    tracking.close();
    parts.close();
  }

  public final SegmentedLog openLog() throws IOException {
    SegmentedLog log = AofSettings.open(Environment.SYSTEM, parts.config);
    lifeCycle.resume(log);
    return log;
  }

  public final void replicate(String word) throws IOException {
    byte[] sent = FollowerParts.bytes("NOTE " + word);
    parts.apply(sent);
    parts.stream.publish();
  }

  /** An RDB whose values are zeros, which take about a hundredth of their length in the file. */
  public static byte[] rdbOfZeros(int keys, long valueBytes, long usedMemory) throws IOException {
    return rdbOfZeros(keys, valueBytes, usedMemory, true);
  }

  static byte[] rdbOfZeros(int keys, long valueBytes, long usedMemory, boolean compress)
      throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (RdbWriter writer = new RdbWriter(Channels.newChannel(file), compress, true);
        Region name = new Region(Integer.BYTES);
        Region zeros = new Region(valueBytes)) {
      writer.header(new RdbHeader("8.8.0", 0, usedMemory, null, true));
      for (int key = 0; key < keys; key++) {
        if (key == 0) {
          writer.database(0);
        }
        Memory.putInt(name.address(), key);
        writer.string(name.address(), Integer.BYTES, zeros.address(), valueBytes);
      }
      writer.finish();
    }
    return file.toByteArray();
  }

  final void round() {
    parts.requests.runControl();
    parts.stream.publish();
  }

  public final void roundsUntil(BooleanSupplier reached) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          round();
          return reached.getAsBoolean();
        });
  }

  public final void finish(CompletableFuture<?> work) {
    roundsUntil(work::isDone);
    round();
  }
}
