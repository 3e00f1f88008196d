package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.protocol.RequestSpool;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client's MULTI state: the queued commands, and whether EXEC may still run them.
 *
 * <p>Queued commands are copied, because their input buffer is returned to the I/O thread.
 *
 * <p>Owned by: executor thread.
 */
public final class Transaction {
  /** The queue indexes its commands on the Java heap, so any further ones go to the overflow. */
  private static final int INDEXED_COMMANDS_MAX = 1 << 14;

  private boolean open;
  private boolean aborted;
  private boolean queuesWrite;
  private final List<Command> kinds = new ArrayList<>();
  private @Nullable RequestBuffer queue;
  private @Nullable RequestSpool overflow;
  private @Nullable TransactionQueues pool;

  // The commands that were queued without a copy.
  private @Nullable RequestBuffer borrowed;
  private int borrowedFrom;
  private int borrowedCount;

  /** True between MULTI and EXEC or DISCARD. */
  public boolean isOpen() {
    return open;
  }

  /** Starts a transaction (MULTI). */
  public void open() {
    this.open = true;
    this.aborted = false;
    this.queuesWrite = false;
  }

  /** Marks the transaction as failed after a queuing error, so that EXEC returns EXECABORT. */
  public void abort() {
    this.aborted = true;
  }

  public boolean isAborted() {
    return aborted;
  }

  /** Whether a client may queue the command. Its limit is between 1 and 2 GB; a master has none. */
  public boolean hasRoomFor(Request request) {
    if (queue == null) {
      return true;
    }
    return overflow == null
        ? queue.hasRoomFor(request)
        : queue.filled() + overflow.commandBytes() + request.storedBytes() <= Integer.MAX_VALUE;
  }

  /** Copies a command to the end of the queue. */
  public void queue(Request request, Command command, TransactionQueues queues) {
    RequestBuffer target = queue;
    if (target == null) {
      target = queues.take();
      pool = queues;
      queue = target;
    }
    queuesWrite |= command.isWrite() || command.has(CommandFlag.MAY_REPLICATE);
    noteKind(command);
    if (overflow == null && target.count() < INDEXED_COMMANDS_MAX && target.hasRoomFor(request)) {
      target.add(request);
    } else {
      overflow = Objects.requireNonNullElseGet(overflow, RequestSpool::new);
      overflow.add(request);
    }
  }

  /**
   * Makes the commands {@code [from, end)} of a buffer the whole queue, without copying or checking
   * them. EXEC must be the next command to run.
   */
  public void borrow(RequestBuffer commands, int from, int end) {
    assert open && queue == null;
    borrowed = commands;
    borrowedFrom = from;
    borrowedCount = end - from;
  }

  private void noteKind(Command command) {
    for (int i = 0; i < kinds.size(); i++) {
      if (kinds.get(i).isRefusedLike(command)) {
        return;
      }
    }

    kinds.add(command);
  }

  /**
   * Returns the queued commands that EXEC must check again, because the server's state may have
   * changed. For example, the server may now be out of memory. If the same checks apply to several
   * commands, the list holds only the first of them ({@link Command#isRefusedLike}).
   */
  public List<Command> kinds() {
    return kinds;
  }

  /** Number of commands queued. */
  public int size() {
    return queue == null
        ? borrowedCount
        : queue.count() + (overflow == null ? 0 : overflow.count());
  }

  /** Bytes held by the queue. */
  public long memoryBytes() {
    return queue == null
        ? 0
        : TransactionQueues.chargeFor(queue) + (overflow == null ? 0 : overflow.memoryBytes());
  }

  /** Whether any queued command may append to the replication stream. */
  public boolean queuesWrite() {
    return queuesWrite;
  }

  /**
   * Points {@code into} at the queued command {@code index}. Read them in order, from the first.
   */
  public void select(int index, Request into) {
    RequestBuffer source = queue == null ? borrowed : queue;
    assert source != null;
    if (overflow != null && index >= source.count()) {
      overflow.select(index - source.count(), into);
    } else {
      source.select(borrowedFrom + index, into);
    }
  }

  /** Ends the transaction and returns its queue buffer to the pool. */
  public void close() {
    open = false;
    aborted = false;
    queuesWrite = false;
    kinds.clear();
    borrowed = null;
    borrowedFrom = 0;
    borrowedCount = 0;
    if (overflow != null) {
      overflow.close();
      overflow = null;
    }
    if (queue != null) {
      Objects.requireNonNull(pool).recycle(queue);
      queue = null;
    }
  }
}
