package dev.millrace.engine.recovery;

import dev.millrace.aof.core.StockBarrier;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.read.ReplayTarget;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.keyspace.ActiveDefrag;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.recovery.stream.NoCommandException;
import dev.millrace.engine.recovery.stream.StreamApplier;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.recovery.stream.StreamDecoding;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import dev.millrace.engine.snapshot.WorkAhead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the AOF into the keyspace. Another thread decodes ahead.
 *
 * <p>Owned by: executor thread, before its main loop starts.
 */
public final class LogReplay implements ReplayTarget, StreamApplier.Source, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogReplay.class);

  /**
   * The number of command batches decoded ahead. Enough to absorb pauses in the decoding or the
   * applying thread.
   */
  private static final int BATCHES = 8;

  private static final long REPORT_EVERY_BYTES = 256L << 20;
  private static final int WARNINGS_MAX = 10;
  private static final String HOW_TO_SKIP =
      ". To go on without that write, start once with skip-unsupported-types yes, and run BGREWRITEAOF";

  /** How long slow commands may delay defragmentation, and replies to health checks. */
  private static final long TURN_NANOS = 10_000_000;

  /** The origin of the AOF, which determines how a failed write is handled. */
  enum Origin {
    /**
     * A master's own AOF. An unsupported write, which another program has put there, aborts the
     * load unless {@code skip-unsupported-types} is on. A write that fails because of the data is
     * skipped with a warning: it may have failed when it was stored, too.
     */
    MASTER,
    /** A replica's own AOF. Any failed write is skipped with a warning; its master has the data. */
    REPLICA,
    /**
     * Another server's AOF. A failed write aborts the load, unless {@code skip-unsupported-types}
     * is on.
     */
    IMPORTED,
    /**
     * An AOF that is replayed to rebuild an earlier state of the dataset. Write commands are
     * allowed to fail, because the caller may have loaded only some of the keys.
     */
    PAST
  }

  private final Environment environment;
  private final StreamApplier applier;
  private final ActiveDefrag defrag;
  private final Client client;

  private final Runnable afterEach;
  private final CommandLookup lookup;

  private final SkippedData skippedData;
  private final boolean skipsAbsentTypes;
  private final List<StreamBatch> batches = new ArrayList<>();
  private long commands;
  private long bytes;
  private LongConsumer readListener = read -> {};
  private long nextReport = REPORT_EVERY_BYTES;
  private long lastUnitBoundary;
  private long batchOffset;
  private long commandEnd;
  private ReplayClock clock = new ReplayClock(ReplayTimes.NONE);
  private Origin origin = Origin.PAST;
  private long warnings;
  private long skipped;
  private long misreadOffset = Manifest.NOT_MISREAD;

  /**
   * Creates a replay.
   *
   * @param dispatcher must not propagate writes, because they are already in the AOF
   * @param client the internal client, whose replies are dropped
   * @param afterEach called once for each command
   */
  public LogReplay(
      Dispatcher dispatcher,
      Client client,
      CommandLookup lookup,
      Keyspace keyspace,
      LongSupplier clockMillis,
      Runnable afterEach) {
    this.environment = dispatcher.environment();

    this.client = client;

    this.afterEach = afterEach;
    this.lookup = lookup;
    this.defrag = keyspace.defrag();
    this.skippedData = keyspace.skipped();
    this.skipsAbsentTypes = skippedData.isAllowed();
    this.applier = new StreamApplier(dispatcher, client, keyspace, clockMillis, this);
    for (int i = 0; i < BATCHES; i++) {
      batches.add(new StreamBatch());
    }
  }

  /** Sets a listener that receives the total AOF bytes read, after each turn of commands. */
  public void onProgress(LongConsumer listener) {
    readListener = listener;
  }

  /**
   * Makes the recorded times available to commands, through their client. They are read on demand.
   */
  void timesFrom(ReplayTimes times) {
    clock = new ReplayClock(times);
    client.options().writeTimes(this::writtenMillis);
  }

  private long writtenMillis(long nowMillis) {
    try {
      return clock.writtenMillis(commandEnd, nowMillis);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** How many commands depended on the clock, and had no recorded time. */
  long undated() {
    return clock.undated();
  }

  void readAs(Origin value) {
    origin = value;
  }

  /** How many commands were skipped as unsupported. */
  long skipped() {
    return skipped;
  }

  /**
   * Returns the start offset of the last AOF segment that redis-server would misread, or {@link
   * Manifest#NOT_MISREAD}. Redis starts each AOF file in database 0. It therefore misreads a
   * segment that starts in another database without a SELECT.
   */
  long misreadOffset() {
    return misreadOffset;
  }

  /** Commands applied so far. */
  public long commands() {
    return commands;
  }

  /** Stream bytes applied so far. */
  public long bytes() {
    return bytes;
  }

  /**
   * Returns the offset of a command boundary at or shortly before the point where {@link #replay}
   * stopped or failed. The offset is never inside a transaction, so the caller can scan the AOF
   * from there.
   */
  long lastUnitBoundary() {
    return lastUnitBoundary;
  }

  /** Discards a transaction that has no EXEC; returns false if there is none. */
  boolean dropTransaction() {
    boolean open = client.transaction().isOpen();
    client.transaction().close();
    return open;
  }

  /**
   * {@inheritDoc}
   *
   * @throws NoCommandException if the stream is malformed
   * @throws UnsupportedCommandException if it contains a command that cannot be executed
   */
  @Override
  public void replay(long offset, MemorySegment stream) throws IOException {
    long start = stream.address();
    Memory.adopt(start, stream.byteSize());
    StreamDecoding decoding = new StreamDecoding(lookup, offset, start, stream.byteSize());
    lastUnitBoundary = offset;
    batchOffset = offset;
    commandEnd = offset;
    if (client.database() != 0 && !StockBarrier.beginsWithSelect(stream)) {
      misreadOffset = offset;
    }
    try (WorkAhead<StreamBatch> ahead =
        new WorkAhead<>(environment, "log-decoder", batches, decoding)) {
      WorkAhead.IdleCallback waiting = () -> readListener.accept(bytes);
      for (StreamBatch batch = ahead.take(waiting); batch != null; batch = ahead.take(waiting)) {
        apply(batch);
        bytes += batch.bytes();
        batchOffset += batch.bytes();
        if (!client.transaction().isOpen()) {
          lastUnitBoundary = batchOffset;
        }
        ahead.recycle(batch);
        report();
      }
    } finally {
      batches.forEach(StreamBatch::clear);
      Memory.disown(start);
    }
  }

  private void apply(StreamBatch batch) throws IOException {
    do {
      applier.apply(batch, batch.end(), TURN_NANOS);
      defrag.keepUp();
      readListener.accept(bytes + batch.bytes());
      // A turn ends within a transaction only at the end of the batch.
    } while (batch.next() < batch.end() && !client.transaction().isOpen());
  }

  @Override
  public boolean admit(Request request) throws IOException {
    if (request.wireLength() == 0) {
      throw new NoCommandException(batchOffset, "a line terminator is missing or misplaced");
    }
    Command command = (Command) request.command();
    if (command == null && !Unsupported.isSkipped(request, skipsAbsentTypes)) {
      throw new UnsupportedCommandException(
          "the AOF contains the unknown command '"
              + request.text(0)
              + "'"
              + position()
              + "; it was written by a server that supports commands this one does not"
              + Unsupported.hint(request));
    }
    commands++;
    commandEnd += request.wireLength();
    afterEach.run();
    if (origin == Origin.IMPORTED
        && client.transaction().isOpen()
        && command != null
        && command.has(Trait.BEGINS_TRANSACTION)) {
      // Valkey goes on writing after a transaction whose EXEC a crash has torn. Stock servers then
      // load both as one transaction.
      return false;
    }
    return command == null || !command.has(Trait.HEARD_ONCE);
  }

  @Override
  public void unsupported(String description, boolean isPartlyApplied) throws IOException {
    if (origin == Origin.MASTER) {
      // An earlier release has stored the commands of types that it skipped.
      boolean skips = skipsAbsentTypes || skippedData.withholdsLaterTypes();
      stopOrSkip(skips ? description : description + HOW_TO_SKIP, skips);
    } else {
      stopOrSkip(description, origin == Origin.REPLICA);
    }
    skipped++;
  }

  @Override
  public void misdirected(String description, boolean isPartlyApplied) throws IOException {
    stopOrSkip(description, false);
  }

  @Override
  public void failed(Request request, long errors, @Nullable String lostWrite) throws IOException {
    if (lostWrite != null && origin != Origin.PAST) {
      stopOrSkip(lostWrite, origin != Origin.IMPORTED || skipsAbsentTypes);
    }
  }

  private void stopOrSkip(String command, boolean skips) throws UnsupportedCommandException {
    if (!skips) {
      throw new UnsupportedCommandException("the AOF" + position() + " contains " + command);
    }
    if (warnings++ < WARNINGS_MAX) {
      LOG.warn(
          "The AOF{} contains {}. It is skipped, so the dataset lacks that write. If this"
              + " server is a replica, give it a full sync",
          position(),
          command);
    }
  }

  /**
   * Formats the offset for a message. Empty for an imported AOF, which has no replication offsets.
   */
  private String position() {
    return origin == Origin.IMPORTED ? "" : " after offset " + batchOffset;
  }

  private void report() {
    if (bytes >= nextReport) {
      nextReport += REPORT_EVERY_BYTES;
      LOG.info("replayed {} MB of the AOF, {} commands", bytes >> 20, commands);
    }
  }

  @Override
  public void close() {
    client.transaction().close();
    client.options().writeTimes(LongUnaryOperator.identity());
    batches.forEach(StreamBatch::close);
  }
}
