package dev.millrace.engine.following.sync;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Scripting;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.tracking.Tracking;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the live dataset and its function libraries, and notifies the clients that watch, block
 * on or track its keys.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyspaceSwap {
  private final Dataset dataset;
  private final Dispatcher dispatcher;
  private final ReplicationStream stream;
  private final Snapshots snapshots;
  private final ScriptEngine scriptEngine;
  private final Libraries libraries;
  private final Tracking tracking;

  public KeyspaceSwap(
      Dataset dataset,
      Dispatcher dispatcher,
      ReplicationStream stream,
      Snapshots snapshots,
      Scripting scripts,
      Tracking tracking) {
    this.dataset = dataset;
    this.dispatcher = dispatcher;
    this.stream = stream;
    this.snapshots = snapshots;
    this.scriptEngine = scripts.engine();
    this.libraries = scripts.libraries();
    this.tracking = tracking;
  }

  /**
   * Initializes Lua ahead of loading function libraries. Runs on the master link thread so that the
   * executor is not blocked.
   */
  void loadLua() throws IOException {
    scriptEngine.loadLua();
  }

  /**
   * Checks that the function libraries can be loaded, without installing them. Returns the first
   * error, or null.
   */
  @Nullable String checkLibraries(List<byte[]> sources) {
    if (sources.isEmpty()) {
      return null;
    }
    try (Libraries trial = new Libraries(scriptEngine)) {
      sources.forEach(source -> trial.load(source, false));
      return null;
    } catch (CommandError e) {
      return e.reply();
    }
  }

  /** Cancels any running snapshot, and publishes all pending writes to the replication stream. */
  void quiesce() {
    snapshots.cancel();
    dispatcher.flushEffects();
    stream.publish();
  }

  /** Makes the save points count every key as changed. */
  public void countAsChanged() {
    dataset.call.changedWithoutCommand(Math.max(1, dataset.keyspace.size()));
  }

  /**
   * Swaps the live dataset with the incoming one.
   *
   * @param incoming the incoming dataset; after the swap it holds the old keys
   * @param sources the source code of the incoming function libraries, which must have been
   *     validated
   */
  void exchange(IncomingDataset incoming, List<byte[]> sources) {
    quiesce();
    dataset.watches.flushingAll();
    dataset.keyspace.exchange(incoming.keyspace);
    dataset.watches.flushingAll();
    dataset.waiters.replacedAll();
    tracking.flushed();
    libraries.flush();
    sources.forEach(source -> libraries.load(source, true));
  }
}
