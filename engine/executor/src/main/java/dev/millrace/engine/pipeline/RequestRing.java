package dev.millrace.engine.pipeline;

import com.lmax.disruptor.EventTranslatorOneArg;
import com.lmax.disruptor.RingBuffer;
import com.lmax.disruptor.Sequence;
import com.lmax.disruptor.SequenceBarrier;
import com.lmax.disruptor.Sequencer;
import com.lmax.disruptor.WaitStrategy;
import dev.millrace.backlog.Doorbell;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.handoff.CoreAffinity;
import dev.millrace.engine.net.RequestBatch;
import java.lang.invoke.VarHandle;
import java.util.function.BooleanSupplier;
import org.jctools.queues.varhandle.MpscUnboundedVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Carries request batches from the I/O threads to the executor: a multi-producer, single-consumer
 * Disruptor ring. The executor polls the ring in its own loop, because it also has timers.
 *
 * <p>The ring is bounded (law L7). When it is full, {@link #offer} returns false and the I/O thread
 * stops reading. Infrequent control tasks (connects, disconnects, snapshot completion) are queued
 * separately and never rejected. That is safe because each connection and background job submits a
 * bounded number of tasks.
 */
public final class RequestRing {
  /** The ring's capacity in batches, shared by all clients. */
  public static final int BATCHES = 4096;

  private static final int CONTROL_CHUNK = 256;

  /**
   * How long the executor spins before sleeping, if there is a spare core. A thread wake-up takes
   * about this long.
   */
  private static final long SPIN_NANOS = 10_000;

  /**
   * While clients connect and disconnect more often than this, they do not wake the executor. It
   * handles them before the next request, and after this time at the latest.
   */
  static final long CONNECTION_POLL_NANOS = 10_000_000;

  private static final EventTranslatorOneArg<Slot, RequestBatch> INTO_SLOT =
      (slot, sequence, batch) -> slot.batch = batch;

  private static final class Slot {
    @Nullable RequestBatch batch;
  }

  /**
   * A wait strategy that never signals. Instead, {@link #wakeForBatches} wakes the executor once
   * for all published batches.
   */
  private static final class Unsignalled implements WaitStrategy {
    @Override
    public long waitFor(
        long sequence, Sequence cursor, Sequence dependentSequence, SequenceBarrier barrier) {
      throw new UnsupportedOperationException("the executor waits by a condition of its own");
    }

    @Override
    public void signalAllWhenBlocking() {}
  }

  private final Environment environment;
  private final long spinNanos;
  private final Doorbell doorbell;
  private final CoreAffinity affinity;
  private final RingBuffer<Slot> ring;
  private final Sequence consumed = new Sequence(Sequencer.INITIAL_CURSOR_VALUE);
  private final MpscUnboundedVarHandleArrayQueue<Runnable> control =
      new MpscUnboundedVarHandleArrayQueue<>(CONTROL_CHUNK);
  private final MpscUnboundedVarHandleArrayQueue<Runnable> connectionTasks =
      new MpscUnboundedVarHandleArrayQueue<>(CONTROL_CHUNK);
  private final BooleanSupplier somethingToDo = this::hasWork;
  private final BooleanSupplier controlToDo = this::hasControl;
  private volatile boolean woken;
  private volatile boolean pollsConnections;
  private volatile long pollUntilNanos;

  // The next sequence to consume. Executor thread only.
  private long next;

  // Executor thread only.
  private long connectionPollEndNanos;

  /**
   * Creates an empty ring.
   *
   * @param capacity number of batches, a power of two
   */
  public RequestRing(Environment environment, int capacity) {
    this.environment = environment;
    this.spinNanos = environment.cores() > 2 ? SPIN_NANOS : 0;
    this.doorbell = new Doorbell(environment);
    this.affinity = new CoreAffinity(doorbell::isAsleep);
    this.pollUntilNanos = environment.nanoTime();
    this.connectionPollEndNanos = pollUntilNanos;
    this.ring = RingBuffer.createMultiProducer(Slot::new, capacity, new Unsignalled());
    ring.addGatingSequences(consumed);
    this.next = consumed.get() + 1;
  }

  /**
   * Publishes a batch; returns false if the ring is full. A sleeping executor sees it after {@link
   * #wakeForBatches}. Any thread.
   */
  public boolean offer(RequestBatch batch) {
    return ring.tryPublishEvent(INTO_SLOT, batch);
  }

  /**
   * Wakes the executor to run the request batches queued by {@link #offer}. Unlike {@link
   * #lendCore}, lets Linux choose the executor's CPU core. Any thread.
   */
  public void wakeForBatches() {
    affinity.release();
    doorbell.ring();
  }

  /**
   * Wakes a sleeping executor on the caller's CPU core. Any thread.
   *
   * @return whether the executor is now waiting for that core
   */
  public boolean lendCore() {
    boolean isBound = affinity.bindHere();
    if (!isBound) {
      // The executor may still be running on another core, and must be free to leave it.
      affinity.release();
    }
    doorbell.ring();
    return isBound && !doorbell.isAsleep();
  }

  /**
   * Whether the event loops find the load light: they have lent the executor a core, or make it
   * busy-poll. Executor thread.
   */
  public boolean isLoadLight() {
    return affinity.isBound() || environment.nanoTime() - pollUntilNanos < 0;
  }

  CoreAffinity affinity() {
    return affinity;
  }

  /** Makes the executor busy-poll until the given {@link System#nanoTime}. Any thread. */
  public void pollUntil(long nanos) {
    pollUntilNanos = nanos;
  }

  /** Runs {@code task} on the executor thread between two batches, soon. Any thread. */
  public void submit(Runnable task) {
    control.offer(task);
    doorbell.ring();
  }

  /**
   * Like {@link #submit}, for connects and disconnects, which the executor handles even during a
   * busy script. Any thread.
   */
  public void submitConnection(Runnable task) {
    connectionTasks.offer(task);
    // Pairs with Doorbell.await: either the executor sees the task, or this thread sees false.
    VarHandle.fullFence();
    if (!pollsConnections) {
      doorbell.ring();
    }
  }

  /** Wakes the executor for another loop iteration. Any thread. */
  public void wake() {
    woken = true;
    doorbell.ring();
  }

  /** Whether a batch is waiting. Executor thread. */
  public boolean hasBatch() {
    return ring.isAvailable(next);
  }

  private boolean hasWork() {
    return hasBatch() || hasControl();
  }

  private boolean hasControl() {
    return woken || !control.isEmpty() || !connectionTasks.isEmpty();
  }

  /**
   * Waits until a request batch or a control task arrives, or the deadline passes. Executor thread.
   *
   * @param deadlineNanos by {@code System.nanoTime()}
   * @param batchesToo false to wait only for control tasks, because the executor cannot accept a
   *     batch now
   */
  public void await(long deadlineNanos, boolean batchesToo) {
    long untilNanos = pollsConnections ? limitForConnections(deadlineNanos) : deadlineNanos;
    if (!batchesToo) {
      doorbell.await(controlToDo, untilNanos);
    } else if (affinity.isBound() || !spinForWork(untilNanos)) {
      doorbell.await(somethingToDo, untilNanos);
    }
    woken = false;
    if (!batchesToo || !ring.isAvailable(next)) {
      // The executor has no request to run, so it will do background work. That work may take long,
      // and no I/O thread is waiting for it. So unpin the executor, in case lendCore() pinned it to
      // an I/O thread's CPU core.
      affinity.release();
    }
  }

  private long limitForConnections(long deadlineNanos) {
    if (environment.nanoTime() - connectionPollEndNanos >= 0) {
      pollsConnections = false;
      return deadlineNanos;
    }
    return deadlineNanos - connectionPollEndNanos < 0 ? deadlineNanos : connectionPollEndNanos;
  }

  private boolean spinForWork(long deadlineNanos) {
    long since = environment.nanoTime();
    for (long now = since; !hasWork(); now = environment.nanoTime()) {
      if ((now - pollUntilNanos >= 0 && now - since >= spinNanos) || now - deadlineNanos >= 0) {
        return false;
      }
      environment.yieldCore();
    }
    return true;
  }

  /**
   * Runs the currently queued control tasks. Newly submitted tasks wait for the next loop
   * iteration, so that long work can proceed incrementally. Executor thread.
   */
  public void runControl() {
    runConnections();
    for (int left = control.size(); left > 0; left--) {
      Runnable task = control.poll();
      if (task != null) {
        task.run();
      }
    }
  }

  /** Runs the tasks queued by {@link #submitConnection}. Executor thread. */
  public void runConnections() {
    if (connectionTasks.isEmpty()) {
      return;
    }
    long now = environment.nanoTime();
    pollsConnections = now - connectionPollEndNanos < 0;
    connectionPollEndNanos = now + CONNECTION_POLL_NANOS;
    for (Runnable task = connectionTasks.poll(); task != null; task = connectionTasks.poll()) {
      task.run();
    }
  }

  /** The next batch, or null; its slot is free after {@link #release}. Executor thread. */
  public @Nullable RequestBatch poll() {
    if (!ring.isAvailable(next)) {
      return null;
    }
    Slot slot = ring.get(next);
    RequestBatch batch = slot.batch;
    slot.batch = null;
    next++;
    return batch;
  }

  /** Releases the slots of consumed batches to the producers. Executor thread. */
  public void release() {
    consumed.set(next - 1);
  }

  public Environment environment() {
    return environment;
  }
}
