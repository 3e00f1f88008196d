package dev.millrace.engine.replication.attached;

import com.lmax.disruptor.EventHandler;
import dev.millrace.aof.append.JournalControl;
import dev.millrace.backlog.Pace;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.engine.pipeline.ReplyOrder;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Notifies each {@link ReplicaSender} when the replication stream has grown. This class copies and
 * queues nothing: the connection's event loop writes directly from the backlog to the socket.
 *
 * <p>With a persistent AOF, the journal thread first writes the data to the AOF, and then notifies
 * the senders. Otherwise a replica could be ahead of a crashed master, and would need a full sync.
 * {@code FeederPacing} lets replicas get the data first if replication is synchronous, or if AOF
 * writes have stalled.
 *
 * <p>Threads: {@link #feed} runs on the journal thread, the executor or the feeder thread, which
 * reads the ring buffer of stream events. The executor adds and removes senders and sets the {@link
 * Order}.
 */
public final class Feeder
    implements EventHandler<StreamEvent<JournalControl>>, ReplyOrder.Recipients {
  /** Whether replicas get stream data immediately or only after the journal has written it. */
  public enum Order {
    AT_ONCE,
    AFTER_JOURNAL
  }

  // Replaced, never modified.
  private volatile List<ReplicaSender> senders = List.of();
  private final Runnable onHanded;
  private final LongSupplier writtenOffset;
  private final Runnable wakeJournal;
  private volatile Order order = Order.AFTER_JOURNAL;
  private @Nullable Pace pace;

  /**
   * Creates a feeder without replicas.
   *
   * @param writtenOffset supplies the offset up to which the AOF is written, or {@link
   *     Long#MAX_VALUE} if replicas need not wait for AOF writes
   * @param onHanded called on an event loop when {@link #handedOffset} may have advanced
   */
  public Feeder(LongSupplier writtenOffset, Runnable wakeJournal, Runnable onHanded) {
    this.onHanded = onHanded;
    this.writtenOffset = writtenOffset;
    this.wakeJournal = wakeJournal;
  }

  /**
   * Sets the {@link Pace} that {@link #wakeUp} uses to wake the sleeping feeder thread. Call before
   * the ring buffer of stream events starts.
   */
  public void pacedBy(Pace value) {
    pace = value;
  }

  public void order(Order next) {
    order = next;
  }

  /** The offset up to which the stream may be sent. Any thread. */
  public long limit() {
    return order == Order.AT_ONCE ? Long.MAX_VALUE : writtenOffset.getAsLong();
  }

  /**
   * Wakes the thread that feeds the replicas, because a client is waiting for replication. Any
   * thread.
   */
  public void wakeUp() {
    if (limit() != Long.MAX_VALUE) {
      wakeJournal.run();
    } else if (pace != null) {
      pace.wakeUp();
    }
  }

  public void add(ReplicaSender sender) {
    senders = Stream.concat(senders.stream(), Stream.of(sender)).toList();
  }

  public void remove(ReplicaSender sender) {
    senders = senders.stream().filter(other -> !other.equals(sender)).toList();
  }

  @Override
  public long handedOffset() {
    List<ReplicaSender> all = senders;
    long lowest = Long.MAX_VALUE;
    for (int i = 0; i < all.size(); i++) {
      lowest = Math.min(lowest, all.get(i).handedOffset());
    }
    return lowest;
  }

  /** Called on an event loop after it has offered a part of the stream to a replica's socket. */
  void handed() {
    onHanded.run();
  }

  @Override
  public void hurry() {
    if (limit() == Long.MAX_VALUE) {
      feed();
    }
  }

  @Override
  public void onEvent(StreamEvent<JournalControl> event, long sequence, boolean endOfBatch) {
    if (endOfBatch) {
      feed();
    }
  }

  /**
   * Notifies every sender of new data. Never throws, because one sender's fault must not stop the
   * journal thread.
   */
  public void feed() {
    for (ReplicaSender sender : senders) {
      try {
        sender.streamGrew();
      } catch (RuntimeException | AssertionError defect) {
        sender.failByDefect(defect);
      }
    }
  }
}
