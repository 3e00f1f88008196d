package dev.millrace.engine.server;

import static dev.millrace.engine.server.Insight.get;
import static dev.millrace.engine.server.Insight.set;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.keyspace.EntryWriter;
import dev.millrace.engine.keyspace.SnapshotWalk;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.snapshot.SnapshotEntries;
import dev.millrace.engine.snapshot.SnapshotFile;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Lets a simulation observe a server's snapshots, and scale their limits down to its small
 * datasets. Like {@link Insight}, it works by reflection before the server starts.
 */
public final class SnapshotInsight {
  /** Is called for each key that a snapshot takes from the dataset. */
  public interface Listener {
    /** A large value is saved in slices, beginning now. */
    void took(long entry, boolean isLarge);
  }

  private final Snapshots snapshots;

  public SnapshotInsight(Insight server) {
    snapshots = server.storage().snapshots();
  }

  /**
   * Replaces limits of megabytes.
   *
   * @param softBytes the length of the queue at which the scan pauses
   * @param congestedBytes that at which writers wait
   * @param copiedBytesMax the size above which a value is large
   */
  public void limit(long softBytes, long congestedBytes, long copiedBytesMax) {
    Supplier<?> configured = get(snapshots, "options", Supplier.class);
    Supplier<SnapshotFile.Options> scaled =
        () -> {
          SnapshotFile.Options options = (SnapshotFile.Options) configured.get();
          return new SnapshotFile.Options(
              options.compress(),
              options.checksum(),
              softBytes,
              congestedBytes,
              options.bytesPerSecond(),
              options.keyDelay(),
              options.directory(),
              options.environment());
        };
    set(snapshots, "options", scaled);
    beforeScan(() -> set(entries(), "copiedBytesMax", copiedBytesMax));
  }

  /** Registers a listener that runs at the clock read before each slice of a large value. */
  public void beforeSlice(Runnable listener) {
    Environment real = get(snapshots, "environment", Environment.class);
    Object observed =
        Proxy.newProxyInstance(
            Environment.class.getClassLoader(),
            new Class<?>[] {Environment.class},
            (_, method, arguments) -> {
              listener.run();
              return method.invoke(real, arguments);
            });
    set(snapshots, "environment", observed);
  }

  /** Reports the keys of each snapshot, and pauses its scan unless {@code mayGoOn}. */
  public void observeScan(BooleanSupplier mayGoOn, Listener listener) {
    beforeScan(() -> {
      SnapshotEntries entries = entries();
      Collection<?> sliced = get(entries, "sliced", Collection.class);
      EntryWriter observed =
          new EntryWriter() {
            @Override
            public void write(int database, long entry) {
              int before = sliced.size();
              entries.write(database, entry);
              listener.took(entry, sliced.size() > before);
            }

            @Override
            public boolean hasRoom() {
              return entries.hasRoom() && mayGoOn.getAsBoolean();
            }
          };
      set(get(snapshots, "walk", SnapshotWalk.class), "out", observed);
    });
  }

  private SnapshotEntries entries() {
    return get(snapshots, "entries", SnapshotEntries.class);
  }

  /** The last step of {@link Snapshots#start} is to ask for partial writes. */
  private void beforeScan(Runnable listener) {
    BooleanSupplier hasPartialWrites = get(snapshots, "hasPartialWrites", BooleanSupplier.class);
    BooleanSupplier both =
        () -> {
          listener.run();
          return hasPartialWrites.getAsBoolean();
        };
    set(snapshots, "hasPartialWrites", both);
  }
}
