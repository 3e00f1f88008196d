package dev.millrace.engine.following;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.recovery.CommandTrial;
import dev.millrace.engine.recovery.UnsupportedCommandException;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * Applies the master's replication stream and appends it byte for byte to our own (law L1). A
 * command is appended after it has run, and a transaction after its EXEC. Our offset therefore
 * always describes a consistent dataset, and a broken link can resume from it.
 *
 * <p>Owned by: executor thread.
 */
final class MasterStream implements AutoCloseable {
  private static final int UNIT_BYTES = 4096;

  private final Dispatcher dispatcher;
  private final ReplicationStream stream;
  private final Keyspace keyspace;

  private final Client client;
  private final CommandTrial trial;
  private final LongSupplier clockMillis;
  private final Runnable onUnitEnd;
  private final FailedCommands failures;
  private final StreamDecoder decoder;
  private final StreamDecoder.Target run = this::run;
  // The commands since MULTI, which are appended to our stream after EXEC has run.
  private final RequestBuffer unit = new RequestBuffer(UNIT_BYTES);
  private final Request unitBegin = new Request();

  // True if the input comes from our own AOF, and so must not be appended again.
  private boolean rereading;
  private long appliedOffset;
  private int databaseApplied;

  /**
   * Creates an instance that applies the master's commands.
   *
   * @param client the client that represents the master; its replies are discarded
   * @param onUnitEnd called after each command or transaction has been appended to our replication
   *     stream
   * @param failures notified when a command fails, before that command is appended
   */
  MasterStream(
      Dispatcher dispatcher,
      ReplicationStream stream,
      Keyspace keyspace,
      Client client,
      CommandLookup lookup,
      CommandTrial trial,
      LongSupplier clockMillis,
      Runnable onUnitEnd,
      FailedCommands failures) {
    this.dispatcher = dispatcher;
    this.stream = stream;
    this.keyspace = keyspace;

    this.client = client;
    this.trial = trial;
    this.clockMillis = clockMillis;
    this.onUnitEnd = onUnitEnd;
    this.failures = failures;
    this.decoder = new StreamDecoder(lookup);
  }

  /**
   * Prepares for a new connection to the master. Discards unapplied input, which the master will
   * resend. Also undoes {@link #rereadFrom}, so new commands are appended to our replication stream
   * again.
   */
  void restart() {
    rereading = false;
    restart(stream.databaseAtEnd());
  }

  /**
   * Switches to applying commands read back from our own AOF, starting at {@code offset}. These
   * commands are not appended again.
   *
   * @param database the database selected at that offset
   */
  void rereadFrom(long offset, int database) {
    rereading = true;
    appliedOffset = offset;
    databaseApplied = database;
    restart(database);
  }

  private void restart(int database) {
    client.transaction().close();
    client.select(database);
    decoder.restart();
    unit.clear();
  }

  /** Replication offset of the dataset. */
  long appliedOffset() {
    return rereading ? appliedOffset : stream.offset();
  }

  /** The database selected at the applied offset. */
  int databaseApplied() {
    return rereading ? databaseApplied : stream.databaseAtEnd();
  }

  /**
   * Decodes and applies the next bytes.
   *
   * @throws IOException on malformed or unsupported commands, which make the link unusable
   */
  void apply(byte[] bytes, int from, int length) throws IOException {
    ExpiryMode before = keyspace.expiryMode();
    // Treat no key as expired while applying the master's commands. The master sends a DEL when a
    // key expires.
    keyspace.expiryMode(ExpiryMode.IGNORE);
    try {
      decoder.decode(bytes, from, length, run);
    } finally {
      keyspace.expiryMode(before);
      keyspace.skipped().logGrowth();
    }
  }

  private void run(Request request) throws IOException {
    boolean inTransaction = client.transaction().isOpen();
    if (inTransaction && !rereading) {
      // Before queuing a command in a transaction, check that we support the command and its
      // options. Finding out during EXEC would be too late, because the earlier commands could not
      // be undone.
      StreamDecoder.requireSupported(request, trial);
    } else if (!Unsupported.isSkipped(request, keyspace.skipped().isAllowed())) {
      StreamDecoder.requireKnown(request);
    }
    long errorsBefore = client.reply().errors();
    long changesBefore = dispatcher.changesTotal();
    String unsupported = dispatcher.apply(client, request, clockMillis.getAsLong());
    if (unsupported != null) {
      client.reply().truncate(0);
      boolean executed = inTransaction && !client.transaction().isOpen();
      // Some commands, such as JSON.MSET, can fail after they have changed data. Report such a
      // command as partly applied, because running it again would give a different result.
      boolean changed = dispatcher.changesTotal() != changesBefore;
      throw UnsupportedCommandException.ofMaster(unsupported, executed || changed);
    }
    long errors = client.reply().errors() - errorsBefore;
    if (errors > 0) {
      failures.report(request, client.reply(), errors);
      String failed = dispatcher.failedWrite();
      // If a write from the master has failed, record it as lost. There are two exceptions, in
      // which our data is expected to differ from the master's: clients have written to this
      // replica, or it has skipped keys of unsupported types.
      if (failed != null
          && !keyspace.hasLocalWrites()
          && keyspace.skipped().total(SkippedData.Kind.KEYS) == 0) {
        failures.condition().lostWrite(failed);
      }
    }
    client.reply().truncate(0);
    if (client.transaction().isOpen()) {
      unit.add(request);
      return;
    }
    if (unit.count() > 0) {
      unit.select(0, unitBegin);
      advanceStream(unitBegin.wireAddress(), unit.filled());
      unit.clear();
    }
    advanceStream(request.wireAddress(), request.wireLength());
    onUnitEnd.run();
  }

  private void advanceStream(long address, long bytes) {
    if (rereading) {
      appliedOffset += bytes;
      databaseApplied = client.database();
    } else {
      stream.appendFromMaster(address, bytes, client.database());
    }
  }

  @Override
  public void close() {
    client.transaction().close();
    decoder.close();
    unit.close();
  }
}
