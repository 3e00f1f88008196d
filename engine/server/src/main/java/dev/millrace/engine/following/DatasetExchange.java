package dev.millrace.engine.following;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.script.Libraries;
import dev.millrace.engine.command.script.ScriptEngine;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Scripting;
import dev.millrace.engine.persistence.Snapshots;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.tracking.Tracking;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Puts another dataset, with its function libraries, in the place of the one that is served, and
 * tells everybody who watches, waits for or has read a key of that.
 *
 * <p>Owned by: executor thread.
 */
final class DatasetExchange {
  private final Dataset dataset;
  private final Dispatcher dispatcher;
  private final ReplicationStream stream;
  private final Snapshots snapshots;
  private final ScriptEngine scriptEngine;
  private final Libraries libraries;
  private final Tracking tracking;

  DatasetExchange(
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

  /** Has Lua there before libraries need it. On the link's thread: the executor serves others. */
  void loadLua() throws IOException {
    scriptEngine.loadLua();
  }

  /** Why one of these libraries cannot be loaded, or null. */
  @Nullable String refusal(List<byte[]> sources) {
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

  /** Ends what is under way with the dataset there is: its snapshot, its unit, its round. */
  void settle() {
    snapshots.cancel();
    dispatcher.flushEffects();
    stream.publish();
  }

  /**
   * Exchanges the two.
   *
   * @param with takes over the memory of what was served
   * @param sources of the libraries that come with it, none of which was refused
   */
  void exchange(IncomingDataset with, List<byte[]> sources) {
    settle();
    dataset.watches.flushingAll();
    dataset.keyspace.exchange(with.keyspace);
    dataset.watches.flushingAll();
    dataset.waiters.replacedAll();
    tracking.flushed();
    libraries.flush();
    sources.forEach(source -> libraries.load(source, true));
  }
}
