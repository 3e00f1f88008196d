package dev.millrace.engine.cluster.migration;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestSpool;
import dev.millrace.engine.rewrite.CommandWriter;
import java.io.IOException;
import java.util.BitSet;

/**
 * Filters a master's replication stream down to the commands on selected slots. A transaction is
 * forwarded only once it is complete, so a broken stream can resume from {@link #offset} without
 * applying anything twice.
 *
 * <p>Owned by: the thread that reads from the migration source.
 */
final class StreamFilter implements AutoCloseable {
  /**
   * A longer transaction is forwarded as several, because each must fit in one batch. No client can
   * read the slots here before the import ends.
   */
  private static final int TRANSACTION_BYTES_MAX = 1 << 20;

  private static final byte[] MULTI = ascii("multi");
  private static final byte[] EXEC = ascii("exec");
  private static final byte[] DISCARD = ascii("discard");
  private static final byte[] SELECT = ascii("select");
  private static final byte[] FLUSHALL = ascii("flushall");
  private static final byte[] FLUSHDB = ascii("flushdb");
  private static final byte[] FUNCTION = ascii("function");
  private static final byte[] LOAD = ascii("load");
  private static final byte[] RESTORE = ascii("restore");
  private static final byte[] REPLACE = ascii("replace");
  private static final byte[] ZERO = ascii("0");

  private final BitSet slots;
  private final SlotFinder finder;
  private final CommandWriter out;
  private final Runnable onFlush;
  private final StreamDecoder decoder;
  private final StreamDecoder.Target take = this::take;
  private final RequestSpool unit = new RequestSpool();
  private final Request queued = new Request();
  private boolean inTransaction;
  private long unitBytes;
  private long offset;

  /**
   * Creates a filter for the given slots; call {@link #begin} next.
   *
   * @param onFlush deletes the local keys of the slots when the source is flushed
   */
  StreamFilter(
      BitSet slots, SlotFinder finder, CommandLookup lookup, CommandWriter out, Runnable onFlush) {
    this.slots = slots;
    this.finder = finder;
    this.out = out;
    this.onFlush = onFlush;
    this.decoder = new StreamDecoder(lookup);
  }

  /** Restarts the filter at this offset, which must be a command boundary. */
  void begin(long from) {
    offset = from;
    unitBytes = 0;
    inTransaction = false;
    unit.clear();
    decoder.restart();
  }

  /** The offset consumed so far: the end of a command or of a transaction. */
  long offset() {
    return offset;
  }

  /**
   * Consumes the next bytes.
   *
   * @throws IOException if they are malformed, or a command cannot be assigned to a slot
   */
  void take(byte[] bytes, int length) throws IOException {
    decoder.decode(bytes, 0, length, take);
  }

  private void take(Request request) throws IOException {
    unitBytes += request.wireLength();
    if (isOnOneKey(request)) {
      keepIfWanted(request, SlotHashing.slotOf(request.keyHash()));
    } else {
      takeOther(request);
    }
    if (!inTransaction) {
      forwardTransaction();
      offset += unitBytes;
      unitBytes = 0;
    }
  }

  private static boolean isOnOneKey(Request request) {
    return request.keyHash() != 0
        && request.command() instanceof Command command
        && command.firstKey() == command.lastKey()
        && command.keySpecs().size() == 1;
  }

  private void keepIfWanted(Request request, int slot) {
    if (!slots.get(slot)) {
      return;
    }
    if (inTransaction) {
      unit.add(request);
    } else {
      out.copy(request);
    }
  }

  private void takeOther(Request request) throws IOException {
    if (request.is(0, MULTI)) {
      inTransaction = true;
    } else if (request.is(0, EXEC)) {
      inTransaction = false;
    } else if (request.is(0, DISCARD)) {
      unit.clear();
      inTransaction = false;
    } else if (request.is(0, FLUSHALL) || request.is(0, FLUSHDB)) {
      unit.clear();
      out.flush();
      onFlush.run();
    } else if (request.is(0, SELECT)) {
      if (!request.is(1, ZERO)) {
        throw new IOException("the source has keys in database " + request.text(1));
      }
    } else if (request.is(0, FUNCTION) && request.argc() > 2) {
      takeFunction(request);
    } else if (!CopyMarks.areChangedBy(request)) {
      StreamDecoder.requireKnown(request);
      int slot = finder.slot(request);
      if (slot == SlotFinder.SEVERAL) {
        throw new IOException("the source ran " + request.text(0) + " on keys of several slots");
      }
      if (slot != SlotFinder.NONE) {
        keepIfWanted(request, slot);
      }
    }
  }

  /**
   * Forwards FUNCTION LOAD and RESTORE. Library deletions are not forwarded, because this node may
   * use the libraries for its own slots.
   */
  private void takeFunction(Request request) {
    if (request.is(1, LOAD)) {
      int code = request.argc() - 1;
      out.word(FUNCTION).word(LOAD).word(REPLACE);
      out.bytes(request.address(code), request.length(code)).end();
    } else if (request.is(1, RESTORE)) {
      out.word(FUNCTION).word(RESTORE).bytes(request.address(2), request.length(2));
      out.word(REPLACE).end();
    }
  }

  private void forwardTransaction() {
    if (unit.count() == 0) {
      return;
    }
    int next = 0;
    while (next < unit.count()) {
      out.beginTransaction();
      out.word(MULTI).end();
      for (long bytes = 0; next < unit.count() && bytes < TRANSACTION_BYTES_MAX; next++) {
        unit.select(next, queued);
        out.copy(queued);
        bytes += queued.wireLength();
      }
      out.endTransaction();
      out.word(EXEC).end();
    }
    unit.clear();
  }

  @Override
  public void close() {
    decoder.close();
    unit.close();
  }
}
