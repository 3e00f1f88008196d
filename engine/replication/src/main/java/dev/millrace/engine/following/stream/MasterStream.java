package dev.millrace.engine.following.stream;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.persistence.rdb.DigestsAtOffset;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.StreamDispatch;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.recovery.stream.StreamApplier;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the master's replication stream and appends it byte for byte to our own (law L1). A
 * command is appended after it has run, and a transaction after its EXEC. Our offset therefore
 * always describes a consistent dataset, and a broken link can resume from it.
 *
 * <p>Owned by: executor thread.
 */
public final class MasterStream implements StreamApplier.Source, AutoCloseable {
  /** How long commands are applied in one round of the executor. */
  public static final long TURN_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final StreamApplier applier;
  private final StreamDispatch dispatch;
  private final ReplicationStream stream;
  private final Keyspace keyspace;
  private final Client client;
  private final DigestsAtOffset digests;
  private final FailedCommands failures;

  // True if the input comes from our own AOF, and so must not be appended again.
  private boolean rereading;
  private long appliedOffset;
  private int databaseApplied;

  /**
   * Creates an instance that applies the master's commands.
   *
   * @param client the client that represents the master; its replies are discarded
   * @param failures notified when a command fails, before that command is appended
   */
  public MasterStream(
      Dispatcher dispatcher,
      ReplicationStream stream,
      Keyspace keyspace,
      Client client,
      LongSupplier clockMillis,
      DigestsAtOffset digests,
      FailedCommands failures) {
    this.stream = stream;
    this.keyspace = keyspace;
    this.client = client;
    this.digests = digests;
    this.failures = failures;
    this.dispatch = dispatcher.streams();
    this.applier = new StreamApplier(dispatcher, client, keyspace, clockMillis, this);
  }

  /**
   * Prepares for a new connection to the master. Undoes {@link #rereadFrom}, so new commands are
   * appended to our replication stream again.
   */
  public void restart() {
    rereading = false;
    restart(stream.databaseAtEnd());
  }

  /**
   * Switches to applying commands read back from our own AOF, starting at {@code offset}. These
   * commands are not appended again.
   *
   * @param database the database selected at that offset
   */
  public void rereadFrom(long offset, int database) {
    rereading = true;
    appliedOffset = offset;
    databaseApplied = database;
    restart(database);
  }

  private void restart(int database) {
    client.transaction().close();
    client.select(database);
  }

  /** Replication offset of the dataset. */
  public long appliedOffset() {
    return rereading ? appliedOffset : stream.offset();
  }

  /** The database selected at the applied offset. */
  public int databaseApplied() {
    return rereading ? databaseApplied : stream.databaseAtEnd();
  }

  /**
   * Applies the next commands of a batch, for at most about {@link #TURN_NANOS}.
   *
   * @param end the index at which to stop
   * @throws UnsupportedCommandException if a command cannot be executed
   */
  public void apply(StreamBatch batch, int end) throws IOException {
    int beforeDigest = batch.endWithin(digests.nextOffset() - 1 - appliedOffset());
    try {
      applier.apply(batch, beforeDigest < end ? batch.endOfUnit(beforeDigest) : end, TURN_NANOS);
    } finally {
      keyspace.skipped().logGrowth();
    }
    digests.startIfDue();
  }

  @Override
  public void unsupported(String description, boolean isPartlyApplied) throws IOException {
    throw UnsupportedCommandException.ofMaster(description, isPartlyApplied);
  }

  @Override
  public void failed(Request request, long errors, @Nullable String lostWrite) {
    failures.report(request, client.reply(), errors);
    // Our data is expected to differ from the master's if clients have written to this replica, or
    // if it has skipped keys of unsupported types.
    if (lostWrite != null
        && !keyspace.hasLocalWrites()
        && keyspace.skipped().total(SkippedData.Kind.KEYS) == 0) {
      failures.condition().lostWrite(lostWrite);
    }
  }

  @Override
  public void applied(long address, long bytes) {
    if (rereading) {
      appliedOffset += bytes;
      databaseApplied = client.database();
    } else {
      stream.appendFromMaster(address, bytes, client.database());
    }
  }

  @Override
  public void keysReady() {
    dispatch.serveReadyKeys();
  }

  @Override
  public void close() {
    client.transaction().close();
  }
}
