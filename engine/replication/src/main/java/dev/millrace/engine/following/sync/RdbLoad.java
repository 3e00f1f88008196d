package dev.millrace.engine.following.sync;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.KeyLoadDelay;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.snapshot.KeyspaceLoader;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReadAhead;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * Loads a master's RDB into a dataset beside the live one.
 *
 * <p>Owned by: the thread that loads.
 */
final class RdbLoad implements AutoCloseable {
  final IncomingDataset dataset;
  final KeyspaceLoader loader;
  final List<byte[]> libraries = new ArrayList<>();

  private final Environment environment;
  private final Config config;

  // The access time of the keys being loaded. It is read once per chunk, not once per key.
  private long chunkMillis;

  /**
   * Creates the empty dataset.
   *
   * @param bytes the RDB size or an estimate of it, or -1 if unknown
   */
  RdbLoad(Environment environment, Config config, EvictionPolicy policy, long bytes) {
    this.environment = environment;
    this.config = config;
    chunkMillis = environment.currentTimeMillis();
    dataset = new IncomingDataset(environment, config, policy, () -> chunkMillis);
    loader =
        new KeyspaceLoader(dataset.keyspace)
            .reservingFor(Math.max(0, bytes))
            .onFunctionLibrary(libraries::add)
            .afterEachKey(() -> KeyLoadDelay.pause(environment, config));
  }

  /**
   * Reads an RDB that extends to the end of the channel.
   *
   * @param disconnect called after a failure, because the read-ahead thread may be blocked in a
   *     read
   */
  void read(ReadableByteChannel from, RdbReadAhead.Progress progress, Runnable disconnect)
      throws IOException {
    boolean checksum = config.persistence.rdbchecksum.value();
    RdbReadAhead.Progress timed =
        bytes -> {
          chunkMillis = environment.currentTimeMillis();
          progress.consumed(bytes);
        };
    try (RdbReadAhead ahead =
            new RdbReadAhead(environment, from, checksum, dataset.keyspace.hashing(), timed);
        RdbReader reader = new RdbReader(ahead, dataset.keyspace.databases(), checksum)) {
      try {
        reader.read(loader);
        if (reader.trailingBytes().hasRemaining() || !ahead.isAtEnd()) {
          throw new RdbFormatException(
              "unexpected bytes after the end of the RDB", reader.offset());
        }
      } catch (IOException | RuntimeException | Error e) {
        disconnect.run();
        throw e;
      }
    }
  }

  /** See {@link IncomingDataset#close}. */
  @Override
  public void close() {
    dataset.close();
  }
}
