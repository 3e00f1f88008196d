package dev.millrace.engine.recovery.stream;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.Transaction;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.StreamDispatch;
import dev.millrace.engine.pipeline.StreamLookAhead;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import java.io.IOException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies a replication stream to the dataset. This is the only loop that does so: for the master's
 * stream, a delayed replica, the AOF at a start, and a rollback. They differ only in their {@link
 * Source}.
 *
 * <p>A replica has to apply a stream faster than its master wrote it. So the commands arrive
 * decoded and hashed, their data is prefetched far ahead, nothing is propagated, and progress is
 * reported for many commands at once.
 *
 * <p>Owned by: the thread that owns the dataset.
 */
public final class StreamApplier {
  /** A time limit that is never reached. */
  public static final long UNLIMITED = Long.MAX_VALUE;

  /** Replies are discarded together, because that returns a buffer to its pool. */
  private static final int REPLY_BYTES_MAX = 2048;

  /** Where a stream comes from: decides what a failed command means, and records the progress. */
  public interface Source {
    /** Called before each command. Returns false to skip it, which a write never is. */
    default boolean admit(Request request) throws IOException {
      return true;
    }

    /**
     * Reports that whole commands and transactions have been applied. A long transaction takes
     * several calls.
     *
     * @param address their first byte
     */
    default void applied(long address, long bytes) {}

    /** Called after {@link #applied} if a client is blocked on a key that has become ready. */
    default void keysReady() {}

    /**
     * Reports a command that this server cannot execute. If this returns, the command is skipped.
     *
     * @param isPartlyApplied whether the command or its transaction may have changed the dataset
     */
    void unsupported(String description, boolean isPartlyApplied) throws IOException;

    /**
     * Reports a command after which the rest of the stream would act on the wrong database. It is
     * never skipped.
     */
    default void misdirected(String description, boolean isPartlyApplied) throws IOException {
      throw UnsupportedCommandException.ofMaster(description, isPartlyApplied);
    }

    /**
     * Reports a command or transaction that replied with errors.
     *
     * @param lostWrite describes the first write that failed because of the data; null if none did
     */
    void failed(Request request, long errors, @Nullable String lostWrite) throws IOException;
  }

  private final Environment environment;
  private final StreamDispatch dispatcher;
  private final Client client;
  private final ReplyWriter reply;
  private final Keyspace keyspace;
  private final LongSupplier clockMillis;
  private final Source source;
  private final StreamBatch.ByteSink applied;
  private final StreamLookAhead lookAhead;
  private final Request request = new Request();

  /**
   * Creates an applier.
   *
   * @param client the internal client that runs the commands
   */
  public StreamApplier(
      Dispatcher dispatcher,
      Client client,
      Keyspace keyspace,
      LongSupplier clockMillis,
      Source source) {
    this.environment = dispatcher.environment();
    this.dispatcher = dispatcher.streams();
    this.client = client;
    this.reply = client.reply();
    this.keyspace = keyspace;
    this.clockMillis = clockMillis;
    this.source = source;
    this.applied = source::applied;
    this.lookAhead = new StreamLookAhead(keyspace);
  }

  /**
   * Applies a batch from its next command on.
   *
   * @param end the index at which to stop
   * @param nanosMax after this time, stops at the end of the current command or transaction
   */
  public void apply(StreamBatch batch, int end, long nanosMax) throws IOException {
    TransactionHead head = batch.head();
    if (head != null && end > 0) {
      // This only queues the commands.
      head.decode(commands -> apply(commands, commands.end(), UNLIMITED));
    }
    ExpiryMode before = keyspace.expiryMode();
    // No key expires by the clock, because the stream contains a DEL for each one that did.
    keyspace.expiryMode(ExpiryMode.IGNORE);
    try {
      long startNanos = environment.nanoTime();
      int index = batch.next();
      long leftNanos = nanosMax;
      while (index < end && (leftNanos > 0 || !mayEndTurn())) {
        int groupEnd = Math.min(end, index + StreamLookAhead.GROUP);
        if (groupEnd - index > 1 && hasDatabase()) {
          lookAhead.load(batch, index, groupEnd, client.database());
        }
        index = applyGroup(batch, index, groupEnd, leftNanos, before);
        leftNanos = nanosMax - (environment.nanoTime() - startNanos);
      }
      reportUpTo(batch, index);
    } finally {
      reply.truncate(0);
      keyspace.expiryMode(before);
    }
  }

  /** False if the base says that the stream begins in a database that this server lacks. */
  private boolean hasDatabase() {
    return client.database() < keyspace.databases();
  }

  private void requireNoWrite(StreamBatch batch, int index) throws IOException {
    if (request.command() instanceof Command command) {
      if (command.name().equals("select") && client.transaction().isOpen()) {
        // It is only queued, but runs before the writes that follow it.
        client.select(0);
      } else if (command.isWrite()) {
        reportUpTo(batch, index);
        source.misdirected(Unsupported.inMissingDatabase(command, client.database()), false);
      }
    }
  }

  private boolean mayEndTurn() {
    return !client.transaction().isOpen();
  }

  /** Returns the index of the first command that was not applied. */
  private int applyGroup(StreamBatch batch, int from, int end, long nanosMax, ExpiryMode ofClients)
      throws IOException {
    long nowMillis = clockMillis.getAsLong();
    long startNanos = environment.nanoTime();
    long nowNanos = startNanos;
    for (int i = from; i < end; ) {
      batch.select(i, request);
      if (request.keyHash() == 0) {
        // A command without a key may use the replication offset, as FLUSHALL does when it saves.
        reportUpTo(batch, i);
      }
      if (!hasDatabase()) {
        requireNoWrite(batch, i);
      }
      if (source.admit(request)) {
        nowNanos = run(batch, i, nowMillis, nowNanos);
      }
      i =
          request.keyHash() == 0 && batch.has(i, Trait.BEGINS_TRANSACTION) && hasDatabase()
              ? queueInPlace(batch, i + 1, end)
              : i + 1;
      if (dispatcher.hasReadyKeys() && !client.transaction().isOpen()) {
        // The next command may remove what a blocked client waits for.
        reportUpTo(batch, i);
        keyspace.expiryMode(ofClients);
        source.keysReady();
        keyspace.expiryMode(ExpiryMode.IGNORE);
        nowNanos = environment.nanoTime();
      }
      if (nowNanos - startNanos > nanosMax && mayEndTurn()) {
        return i;
      }
    }
    return end;
  }

  /**
   * Queues a transaction's commands without copying them, if they are valid writes and EXEC follows
   * before {@code end}. Returns the index of the next command to run.
   */
  private int queueInPlace(StreamBatch batch, int first, int end) throws IOException {
    int exec = first;
    while (exec < end && isValidWrite(batch, exec)) {
      exec++;
    }
    Transaction transaction = client.transaction();
    if (exec == end
        || !batch.has(exec, Trait.RUNS_QUEUE)
        || !transaction.isOpen()
        || transaction.size() > 0) {
      return first;
    }
    for (int i = first; i < exec; i++) {
      batch.select(i, request);
      boolean _ = source.admit(request);
    }
    transaction.borrow(batch, first, exec);
    return exec;
  }

  private boolean isValidWrite(StreamBatch batch, int index) {
    batch.select(index, request);
    return request.command() instanceof Command command
        && command.isWrite()
        && !command.isContainer()
        && command.accepts(request.argc());
  }

  private long run(StreamBatch batch, int index, long nowMillis, long startNanos)
      throws IOException {
    boolean isQueued = client.transaction().isOpen();
    long errorsBefore = reply.errors();
    long changesBefore = dispatcher.changesTotal();
    long endNanos =
        dispatcher.replay(
            client, request, nowMillis, startNanos, batch.end() >= StreamLookAhead.GROUP);
    if (reply.errors() != errorsBefore) {
      if (!isQueued) {
        reportUpTo(batch, index);
      }
      String unsupported = dispatcher.unsupported(request, isQueued);
      if (unsupported != null) {
        // Some commands, such as JSON.MSET, can fail after they have changed data.
        boolean wasExec = isQueued && !client.transaction().isOpen();
        boolean isPartlyApplied = wasExec || dispatcher.changesTotal() != changesBefore;
        if (dispatcher.isMisdirected()) {
          source.misdirected(unsupported, isPartlyApplied);
        }
        source.unsupported(unsupported, isPartlyApplied);
      }
      source.failed(request, reply.errors() - errorsBefore, dispatcher.failedWrite());
    }
    if (reply.bytesPending() > REPLY_BYTES_MAX) {
      reply.truncate(0);
    }
    return endNanos;
  }

  /** Reports the commands before {@code index} as applied, unless that is within a transaction. */
  private void reportUpTo(StreamBatch batch, int index) {
    if (index > batch.next() && !client.transaction().isOpen()) {
      batch.advanceTo(index, applied);
    }
  }
}
