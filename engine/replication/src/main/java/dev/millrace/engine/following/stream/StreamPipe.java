package dev.millrace.engine.following.stream;

import dev.millrace.engine.command.Trait;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.memory.MemoryRefusedError;
import dev.millrace.engine.memory.SpareRegions;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RecentCommands;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.recovery.stream.TransactionHead;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Carries a replication stream from the thread that reads it to the executor. The reading thread
 * decodes and checks the commands, and hashes their keys. The executor gets batches of whole
 * commands and transactions.
 *
 * <p>The reading thread blocks while {@value #BATCHES_MAX} batches are waiting, or fewer that are
 * as large together (law L7). An invalid command, or a lack of memory, ends the stream: the last
 * batch names the cause, and later input is ignored.
 *
 * <p>Threads: the reading thread calls {@link #write} and finally {@link #close}. The executor
 * calls the other methods, and finally {@link #discard}.
 */
public final class StreamPipe implements MasterLink.StreamSink {
  static final int BATCHES_MAX = 16;

  /** A batch with long values counts once for each so many bytes. */
  static final int WEIGHT_BYTES = 512 << 10;

  /**
   * A batch that has held more commands is not reused, because its index stays on the Java heap.
   */
  private static final int REUSED_COMMANDS_MAX = 8192;

  /** A batch this short is the PING of an idle master, so the spare regions are given back. */
  private static final int IDLE_BYTES_MAX = 48;

  /** An open transaction moves to its {@link TransactionHead} in pieces of about this size. */
  private static final int PIECE_BYTES = 1 << 20;

  /** Decides whether this server can execute a command. Called on the reading thread. */
  @FunctionalInterface
  public interface CommandCheck extends AutoCloseable {
    /** Describes the command if it is unsupported; otherwise null. */
    @Nullable String unsupported(Request request, boolean isInTransaction);

    @Override
    default void close() {}
  }

  private final CommandLookup lookup;
  private final CommandCheck check;
  private final Runnable onReady;
  private final Semaphore room = new Semaphore(BATCHES_MAX);
  private final SpareRegions spares = new SpareRegions();

  // Reading thread only. The first "checked" commands of the current batch are valid, and the first
  // "whole" ones are not part of an open transaction.
  private final RequestDecoder decoder;
  private final Request request = new Request();
  private @Nullable StreamBatch current = new StreamBatch(spares);
  private @Nullable TransactionHead head;
  private int checked;
  private int whole;
  private long receivedBytes;

  /** How many received bytes precede the current batch and its head. */
  private long passedBytes;

  // Guarded by this.
  private final ArrayDeque<StreamBatch> ready = new ArrayDeque<>();
  private final ArrayDeque<StreamBatch> free = new ArrayDeque<>();
  private boolean isDiscarded;

  /**
   * Creates an empty pipe.
   *
   * @param onReady called on the reading thread when the pipe is no longer empty
   */
  public StreamPipe(CommandLookup lookup, CommandCheck check, Runnable onReady) {
    this.lookup = lookup;
    this.check = check;
    this.onReady = onReady;
    decoder = new RequestDecoder(new RecentCommands(lookup), RequestLimits.ofStream());
  }

  @Override
  public void write(byte[] bytes, int length) throws InterruptedException {
    StreamBatch batch = current;
    if (batch == null) {
      return;
    }
    receivedBytes += length;
    batch.startsAt(passedBytes);
    IOException failure = null;
    try {
      batch.append(bytes, 0, length);
      decoder.decode(batch, Integer.MAX_VALUE);
      checkNewCommands(batch);
      if (whole == 0) {
        if (checked > 0 && batch.filled() >= PIECE_BYTES) {
          moveToHead(batch);
        } else {
          // Growing step by step would copy a large value several times, and the last copies take
          // so long that each end of the link could take the other for dead.
          batch.reserveExpected(MasterLink.CHUNK_BYTES);
        }
        return;
      }
      if (batch.filled() <= IDLE_BYTES_MAX) {
        spares.close();
      }
      StreamBatch next = continuationOf(batch, whole);
      current = next;
      passedBytes = receivedBytes - next.filled();
    } catch (IOException | MemoryRefusedError | RuntimeException e) {
      failure =
          e instanceof IOException invalid
              ? invalid
              : new IOException("cannot decode the replication stream: " + e, e);
      current = null;
    }
    if (head != null) {
      batch.continues(head);
      head = null;
    }
    batch.seal(whole, batch.bytesUpTo(whole), failure);
    decoder.reset();
    checked = 0;
    whole = 0;
    room.acquire(weightOf(batch));
    if (offer(batch)) {
      onReady.run();
    }
  }

  private void checkNewCommands(StreamBatch batch) throws IOException {
    for (; checked < batch.count(); checked++) {
      batch.select(checked, request);
      StreamDecoder.requireCanonical(request);
      if (request.wireAddress() != batch.base() + batch.positionAfter(checked)) {
        break;
      }
      if (batch.has(checked, Trait.CHANGES_ROLE)) {
        // It would discard this pipe, and so the batch that is being applied.
        throw new IOException("the master sent '" + request.text(0) + "', which is not replicated");
      }
      boolean isInTransaction = whole < checked || (whole == 0 && head != null);
      StreamDecoder.refuse(check.unsupported(request, isInTransaction));
      if (isInTransaction
          ? batch.has(checked, Trait.ENDS_TRANSACTION)
          : !batch.has(checked, Trait.BEGINS_TRANSACTION)) {
        whole = checked + 1;
      }
    }
    StreamDecoder.requireOnlyCommands(batch, decoder.consumed() - batch.positionAfter(checked));
  }

  private void moveToHead(StreamBatch batch) {
    if (head == null) {
      head = new TransactionHead(lookup);
    }
    head.add(batch.base(), batch.positionAfter(checked));
    current = continuationOf(batch, checked);
    batch.close();
    decoder.reset();
    checked = 0;
  }

  /** Begins the next batch with the incomplete command or transaction, which is decoded again. */
  private StreamBatch continuationOf(StreamBatch batch, int commands) {
    StreamBatch next = pollFree();
    if (next == null) {
      next = new StreamBatch(spares);
    }
    int from = batch.positionAfter(commands);
    next.append(batch.base() + from, batch.filled() - from);
    return next;
  }

  private static int weightOf(StreamBatch batch) {
    return Math.clamp(Math.ceilDiv(batch.bytes(), WEIGHT_BYTES), 1, BATCHES_MAX);
  }

  private synchronized @Nullable StreamBatch pollFree() {
    return free.poll();
  }

  /** Returns whether the batch is the only one that is waiting. */
  private synchronized boolean offer(StreamBatch batch) {
    ready.add(batch);
    if (isDiscarded) {
      discard();
    }
    return ready.size() == 1;
  }

  @Override
  public void close() {
    if (current != null) {
      current.close();
      current = null;
    }
    if (head != null) {
      head.close();
      head = null;
    }
    check.close();
    spares.close();
  }

  /** The oldest waiting batch, or null. */
  public synchronized @Nullable StreamBatch peek() {
    return ready.peek();
  }

  /**
   * Removes the oldest batch if all of it has been applied.
   *
   * @throws IOException if the stream cannot continue after that batch
   */
  public void removeIfApplied() throws IOException {
    StreamBatch batch = peek();
    if (batch != null && batch.isApplied()) {
      batch.throwIfFailed();
      int weight = weightOf(batch);
      recycleOldest();
      room.release(weight);
    }
  }

  private synchronized void recycleOldest() {
    StreamBatch batch = ready.remove();
    if (batch.count() > REUSED_COMMANDS_MAX) {
      batch.close();
    } else {
      batch.clear();
      free.push(batch);
    }
  }

  /** The length of the waiting commands. */
  public synchronized long waitingBytes() {
    return ready.stream().mapToLong(batch -> batch.bytesUpTo(batch.end())).sum();
  }

  /** Drops all waiting and future batches, and so unblocks the reading thread. */
  public synchronized void discard() {
    isDiscarded = true;
    for (StreamBatch batch : ready) {
      room.release(weightOf(batch));
      batch.close();
    }
    ready.clear();
    free.forEach(StreamBatch::close);
    free.clear();
    spares.close();
  }
}
