package dev.millrace.engine.server;

import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.persistence.DiskLogSettings;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.replication.MasterLink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A replica whose dataset, stream and log are to be replaced, without a server: the test is the
 * executor, and a thread of its own the link's.
 */
abstract class TakeoverFixture {
  @TempDir Path directory;
  final FollowerParts parts = new FollowerParts();
  final Loading loading = new Loading();
  final ScriptParts scripts =
      new ScriptParts(
          parts.config,
          parts.commands,
          parts.dataset.replies,
          () -> {
            throw new AssertionError("no script runs");
          });
  final ClientParts clients =
      new ClientParts(parts.config, parts.commands, parts.dataset, parts.clients, new Statistics());
  final SnapshotParts snapshots = parts.newSnapshots(this::history);
  final ReplicationParts replication = parts.newReplication(snapshots, StreamOnDisk.HISTORY);
  final LogKeeper keeper =
      new LogKeeper(parts.config, parts.parts.log, parts.parts.backlog, parts.stream, () -> {});
  final MasterLink link = FollowerParts.newLink();
  boolean isLogInUse;
  int looks;
  volatile boolean isFatal;
  final ExecutorCalls executor = new ExecutorCalls(parts.requests);
  CopyTakeover takeover;
  DatasetSwitch switching;

  private boolean isLogInUse() {
    looks++;
    return isLogInUse;
  }

  final ReplicationHistory history() {
    return replication.replication.history();
  }

  @BeforeEach
  void follow() throws ConfigException {
    parts.config.set(List.of("dir", directory.toString()), true);
    parts.parts.ring.start();
    parts.link.set(link);
    DatasetExchange datasets =
        new DatasetExchange(
            parts.dataset,
            parts.dispatcher,
            parts.stream,
            snapshots.snapshots,
            scripts,
            clients.tracking);
    takeover =
        new CopyTakeover(
            parts.link,
            loading,
            parts.reception,
            parts.position,
            datasets,
            keeper,
            this::isLogInUse,
            parts.stream,
            replication.replication,
            () -> parts.nowMillis);
    switching = new DatasetSwitch(executor, takeover, parts.parts.log, () -> isFatal = true);
  }

  @AfterEach
  void close() throws IOException {
    replication.close();
    clients.close();
    scripts.close();
    parts.close();
  }

  final SegmentedLog openLog() throws IOException {
    SegmentedLog log = DiskLogSettings.open(parts.config);
    keeper.goOn(log);
    return log;
  }

  final void hear(String word) throws IOException {
    byte[] sent = FollowerParts.bytes("NOTE " + word);
    parts.applier.apply(sent, 0, sent.length);
    parts.stream.publish();
  }

  final void round() {
    parts.requests.runControl();
    parts.stream.publish();
  }

  final void roundsUntil(BooleanSupplier reached) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          round();
          return reached.getAsBoolean();
        });
  }

  final void finish(CompletableFuture<?> work) {
    roundsUntil(work::isDone);
    round();
  }
}
