package dev.millrace.engine.replication;

import com.lmax.disruptor.EventHandler;
import dev.millrace.backlog.Pace;
import dev.millrace.backlog.StreamEvent;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies each {@link ReplicaSender} when the replication stream has grown. The replica's event
 * loop then writes the backlog's blocks to the socket; this class copies and queues nothing.
 *
 * <p>With a persistent AOF, replicas get data only after it is written to the AOF, so the journal
 * thread does the notifying. This order keeps a replica from being ahead of a crashed master, which
 * would force a full sync. {@link FeederPacing} makes two exceptions: voters, and a stalled
 * journal.
 *
 * <p>Threads: {@link #feed} runs on the journal thread or on the feeder thread, which consumes the
 * stream ring. The executor adds and removes senders and sets the {@link Order}.
 */
public final class Feeder implements EventHandler<StreamEvent> {
  private static final Logger LOG = LoggerFactory.getLogger(Feeder.class);

  /** Whether replicas get stream data immediately or only after the journal has written it. */
  enum Order {
    AT_ONCE,
    AFTER_JOURNAL
  }

  private final CopyOnWriteArrayList<ReplicaSender> senders = new CopyOnWriteArrayList<>();
  private final LongSupplier writtenOffset;
  private final Runnable wakeJournal;
  private volatile Order order = Order.AFTER_JOURNAL;
  private @Nullable Pace pace;

  /**
   * Creates a feeder without replicas.
   *
   * @param writtenOffset the journal's offset; {@link Long#MAX_VALUE} if replicas need not wait for
   *     it
   */
  Feeder(LongSupplier writtenOffset, Runnable wakeJournal) {
    this.writtenOffset = writtenOffset;
    this.wakeJournal = wakeJournal;
  }

  /**
   * Sets the {@link Pace} through which the feeder thread is woken early. Call before the stream
   * ring starts.
   */
  void pacedBy(Pace value) {
    pace = value;
  }

  void order(Order next) {
    order = next;
  }

  /** The offset up to which the stream may be sent. Any thread. */
  long limit() {
    return order == Order.AT_ONCE ? Long.MAX_VALUE : writtenOffset.getAsLong();
  }

  /**
   * Wakes the thread that feeds the replicas, because a client is waiting for replication. Any
   * thread.
   */
  void wakeUp() {
    if (limit() != Long.MAX_VALUE) {
      wakeJournal.run();
    } else if (pace != null) {
      pace.wakeUp();
    }
  }

  void add(ReplicaSender sender) {
    senders.add(sender);
  }

  void remove(ReplicaSender sender) {
    senders.remove(sender);
  }

  @Override
  public void onEvent(StreamEvent event, long sequence, boolean endOfBatch) {
    if (endOfBatch) {
      feed();
    }
  }

  /**
   * Notifies every sender of new data. Never throws, because one sender's fault must not stop the
   * journal thread.
   */
  void feed() {
    for (ReplicaSender sender : senders) {
      try {
        sender.streamGrew();
      } catch (RuntimeException | AssertionError e) {
        LOG.error("Unexpected error while sending the replication stream", e);
        sender.fail("an unexpected error occurred");
      }
    }
  }
}
