package dev.millrace.engine.recovery;

import dev.millrace.aof.ReplayTarget;
import dev.millrace.aof.StockBarrier;
import dev.millrace.aof.format.Manifest;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.pipeline.Dispatcher;
import dev.millrace.engine.pipeline.LookAhead;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.ProtocolError;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.snapshot.WorkAhead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the AOF into the keyspace, command by command, as a replica would. Another thread decodes
 * ahead.
 *
 * <p>Owned by: executor thread, before its main loop starts.
 */
public final class LogReplay implements ReplayTarget, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogReplay.class);

  /**
   * The number of command batches decoded ahead. Enough to absorb pauses in the decoding or the
   * applying thread.
   */
  private static final int PARTS = 8;

  private static final long REPORT_EVERY_BYTES = 256L << 20;
  private static final int WARNINGS_MAX = 10;

  /** The origin of the AOF, which determines how a failed write is handled. */
  enum Source {
    /**
     * This server's own AOF. A failed write is skipped with a warning, because a server must always
     * be able to load its own AOF.
     */
    OWN,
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
  private final Dispatcher dispatcher;
  private final Client client;
  private final LongSupplier clockMillis;
  private final Runnable afterEach;
  private final CommandLookup lookup;
  private final LookAhead lookAhead;
  private final boolean skipsAbsentTypes;
  private final List<DecodedPart> parts = new ArrayList<>();
  private final Request request = new Request();
  private long commands;
  private long bytes;
  private LongConsumer readListener = read -> {};
  private long nextReport = REPORT_EVERY_BYTES;
  private long lastUnitBoundary;
  private Source source = Source.PAST;
  private long warnings;
  private long skipped;
  private long misreadOffset = Manifest.NOT_MISREAD;

  /**
   * Creates a replay.
   *
   * @param dispatcher must not propagate writes, because they are already in the AOF
   * @param client the internal client, whose replies are dropped
   * @param afterEach called after each command
   */
  public LogReplay(
      Dispatcher dispatcher,
      Client client,
      CommandLookup lookup,
      Keyspace keyspace,
      LongSupplier clockMillis,
      Runnable afterEach) {
    this.environment = dispatcher.environment();
    this.dispatcher = dispatcher;
    this.client = client;
    this.clockMillis = clockMillis;
    this.afterEach = afterEach;
    this.lookup = lookup;
    this.skipsAbsentTypes = keyspace.skipped().isAllowed();
    this.lookAhead = new LookAhead(keyspace);
    for (int i = 0; i < PARTS; i++) {
      parts.add(new DecodedPart());
    }
  }

  /** Sets a listener that receives the total AOF bytes read, after each batch of commands. */
  public void onProgress(LongConsumer listener) {
    readListener = listener;
  }

  void readAs(Source origin) {
    source = origin;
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
    StreamDecoding decoding = new StreamDecoding(lookup, start, stream.byteSize());
    lastUnitBoundary = offset;
    if (client.database() != 0 && !StockBarrier.beginsWithSelect(stream)) {
      misreadOffset = offset;
    }
    try (WorkAhead<DecodedPart> ahead =
        new WorkAhead<>(environment, "log-decoder", parts, decoding)) {
      WorkAhead.IdleCallback waiting = () -> readListener.accept(bytes);
      for (DecodedPart part = ahead.take(waiting); part != null; part = ahead.take(waiting)) {
        apply(part, offset + part.from);
        bytes += part.end - part.from;
        if (!client.transaction().isOpen()) {
          lastUnitBoundary = offset + part.end;
        }
        part.commands.clear();
        ahead.recycle(part);
        readListener.accept(bytes);
        report();
      }
    } finally {
      parts.forEach(part -> part.commands.clear());
      Memory.disown(start);
    }
  }

  private void apply(DecodedPart part, long offset) throws IOException {
    RequestBuffer buffer = part.commands;
    if (part.torn || buffer.error() != null) {
      throw new NoCommandException(
          offset, part.torn ? "the data ends in the middle of a command" : reason(buffer));
    }
    lookAhead.begin(buffer, client.database());
    for (int i = 0; i < buffer.count(); i++) {
      if (i % LookAhead.GROUP == 0) {
        lookAhead.advance(buffer, i, client.database());
      }
      buffer.select(i, request);
      if (request.wireLength() == 0) {
        throw new NoCommandException(offset, "a line terminator is missing or misplaced");
      }
      Command command = (Command) request.command();
      if (command == null && !Unsupported.isSkipped(request, skipsAbsentTypes)) {
        throw new UnsupportedCommandException(
            "the AOF contains the unknown command '"
                + request.text(0)
                + "'"
                + after(offset)
                + "; it was written by a server that supports commands this one does not"
                + Unsupported.hint(request));
      }
      if (command == null || !command.has(Trait.HEARD_ONCE)) {
        String unsupported = dispatcher.apply(client, request, clockMillis.getAsLong());
        client.reply().truncate(0);
        if (unsupported != null) {
          stopOrSkip(unsupported, offset, source == Source.OWN);
          skipped++;
        }
        String failed = dispatcher.failedWrite();
        if (failed != null && source != Source.PAST) {
          stopOrSkip(failed, offset, source == Source.OWN || skipsAbsentTypes);
        }
      }
      commands++;
      afterEach.run();
    }
  }

  private void stopOrSkip(String command, long offset, boolean skips)
      throws UnsupportedCommandException {
    if (!skips) {
      throw new UnsupportedCommandException("the AOF" + after(offset) + " contains " + command);
    }
    if (warnings++ < WARNINGS_MAX) {
      LOG.warn(
          "The AOF{} contains {}. It is skipped, so the dataset lacks that write. If this"
              + " server is a replica, give it a full sync",
          after(offset),
          command);
    }
  }

  /**
   * Formats the offset for a message. Empty for an imported AOF, which has no replication offsets.
   */
  private String after(long offset) {
    return source == Source.IMPORTED ? "" : " after offset " + offset;
  }

  private static String reason(RequestBuffer buffer) {
    ProtocolError error = buffer.error();
    return error == null ? "" : error.reason();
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
    parts.forEach(DecodedPart::close);
  }
}
