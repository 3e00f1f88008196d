package dev.millrace.aof.transfer;

import dev.millrace.aof.files.SocketPoll;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the transfers that {@link Wait}, and returns each to the {@link TransferScheduler} when its
 * wait is over. One thread, {@code transfer-wait}, watches all their sockets and deadlines.
 *
 * <p>Only that thread ends a wait for a socket, so no transfer closes a descriptor that is being
 * polled.
 *
 * <p>Thread-safe.
 */
final class WaitingTransfers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WaitingTransfers.class);
  private static final long IDLE_NANOS = TimeUnit.HOURS.toNanos(1);

  private enum State {
    NOT_STARTED,
    WATCHING,
    CLOSED
  }

  private record Waiter(TurnTaker transfer, Wait reason, long deadlineNanos) {}

  private final Environment environment;
  private final TransferScheduler scheduler;

  // Guarded by this.
  private final Map<TurnTaker, Waiter> waiters = new LinkedHashMap<>();
  private final Set<Wait.Write> watchedWrites = new HashSet<>();
  private State state = State.NOT_STARTED;
  private @Nullable Thread thread;
  private @Nullable SocketPoll poll;
  private long wakesAtNanos;

  WaitingTransfers(Environment environment, TransferScheduler scheduler) {
    this.environment = environment;
    this.scheduler = scheduler;
  }

  /** Starts the watching thread, if needed. It inherits the caller's priority, and passes it on. */
  synchronized void start() {
    if (state == State.NOT_STARTED) {
      thread = environment.newThread("transfer-wait", this::watch);
      thread.start();
      state = State.WATCHING;
    }
  }

  void add(TurnTaker transfer, Wait wait) {
    long nanos = wait instanceof Wait.Time time ? time.nanos() : Wait.NANOS_MAX;
    Waiter waiter =
        new Waiter(transfer, wait, environment.nanoTime() + Math.min(nanos, Wait.NANOS_MAX));
    if (!register(waiter)) {
      scheduler.makeReady(transfer);
    } else if (wait instanceof Wait.Write write) {
      watchWrite(transfer, write);
    }
  }

  /** A write may outlast many waits, and must not collect a callback for each (law L7). */
  private void watchWrite(TurnTaker transfer, Wait.Write write) {
    synchronized (this) {
      if (!watchedWrites.add(write)) {
        return;
      }
    }
    var _ = write.written().whenComplete((_, _) -> written(transfer, write));
  }

  private void written(TurnTaker transfer, Wait.Write write) {
    Waiter waiter;
    synchronized (this) {
      watchedWrites.remove(write);
      waiter = waiters.get(transfer);
    }
    if (waiter != null && waiter.reason.equals(write)) {
      release(waiter);
    }
  }

  private synchronized boolean register(Waiter waiter) {
    if (state == State.CLOSED) {
      return false;
    }

    if (waiter.reason instanceof Wait.Socket || waiter.deadlineNanos - wakesAtNanos < 0) {
      wake();
    }
    waiters.put(waiter.transfer, waiter);
    return true;
  }

  private void wake() {
    if (poll != null) {
      poll.wake();
    } else {
      LockSupport.unpark(thread);
    }
  }

  private void release(Waiter waiter) {
    synchronized (this) {
      if (!waiters.remove(waiter.transfer, waiter)) {
        return;
      }
    }
    scheduler.makeReady(waiter.transfer);
  }

  private void watch() {
    for (boolean isOpen = true; isOpen; ) {
      long now = environment.nanoTime();
      List<Waiter> due = new ArrayList<>();
      List<Waiter> onSockets = new ArrayList<>();
      // While transfers run, no wait for a write has to wake this thread.
      long nanos = scheduler.count() > 0 ? Wait.NANOS_MAX : IDLE_NANOS;
      synchronized (this) {
        isOpen = state != State.CLOSED;
        for (Waiter waiter : waiters.values()) {
          if (!isOpen || waiter.deadlineNanos - now <= 0) {
            due.add(waiter);
            continue;
          }
          nanos = Math.min(nanos, waiter.deadlineNanos - now);
          if (waiter.reason instanceof Wait.Socket) {
            onSockets.add(waiter);
          }
        }
        wakesAtNanos = now + nanos;
      }
      due.forEach(this::release);
      if (isOpen) {
        sleep(onSockets, nanos);
      }
    }
    closePoll();
  }

  private void sleep(List<Waiter> onSockets, long nanos) {
    try {
      SocketPoll sockets;
      synchronized (this) {
        if (poll == null && !onSockets.isEmpty()) {
          poll = new SocketPoll();
          // A wake-up may already have gone to the thread.
          poll.wake();
        }
        sockets = poll;
      }
      if (sockets == null) {
        environment.parkNanos(nanos);
        return;
      }
      int[] descriptors =
          onSockets.stream().mapToInt(each -> ((Wait.Socket) each.reason).descriptor()).toArray();
      BitSet writable = sockets.await(descriptors, nanos);
      writable.stream().mapToObj(onSockets::get).forEach(this::release);
    } catch (IOException e) {
      LOG.debug("Cannot poll the sockets of replicas, so their transfers retry on a timer", e);
      environment.parkNanos(Math.min(nanos, Wait.NANOS_MAX));
    }
  }

  private synchronized void closePoll() {
    try (SocketPoll _ = poll) {
      poll = null;
    } catch (IOException e) {
      LOG.debug("Cannot close the poll of replicas' sockets", e);
    }
  }

  /** Ends all waits, now and from now on. */
  @Override
  public synchronized void close() {
    state = State.CLOSED;
    wake();
  }
}
