package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.simulation.machine.Fiber.State;
import dev.millrace.engine.simulation.machine.VirtualThreads.Stop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic thread scheduler. It picks one thread at random, using the seed, and runs that
 * thread until it blocks or is preempted. Virtual time advances a little with each clock read, and
 * jumps to the next timer when no thread can run.
 *
 * <p>Monitors need special handling. The JDK uses a real thread to wake threads that are blocked on
 * a monitor, so the timing is not deterministic. This scheduler ignores those wake-ups. Instead, a
 * blocked thread retries its monitor whenever another thread of the same process has run.
 */
final class Scheduler {
  private static final long TICK_NANOS = 1_000;
  private static final long DESCHEDULED_NANOS_MAX = 3_000_000;
  private static final int YIELDS_PER_DESCHEDULING = 8;
  private static final int[] CLOCK_READS_PER_PREEMPTION = {8, 64, 1024};

  private final SplittableRandom random;
  private final Trace trace;
  private final int clockReadsPerPreemption;
  private final List<Fiber> runnable = new ArrayList<>();
  private final List<Fiber> atMonitors = new ArrayList<>();
  private final PriorityQueue<Timer> timers =
      new PriorityQueue<>(
          Comparator.<Timer>comparingLong(timer -> timer.dueNanos)
              .thenComparingLong(timer -> timer.number));
  private @Nullable Thread carrier;
  private @Nullable Fiber current;
  private long nowNanos;
  private long timersSet;
  private int threadsCreated;
  private final AtomicLong steps = new AtomicLong();
  private volatile @Nullable Throwable failure;

  /**
   * An action scheduled for a virtual time. The scheduler itself runs the action, outside any
   * simulated thread, so the action must not block.
   */
  static final class Timer {
    private final long dueNanos;
    private final long number;
    private @Nullable Runnable action;

    private Timer(long dueNanos, long number, Runnable action) {
      this.dueNanos = dueNanos;
      this.number = number;
      this.action = action;
    }

    void cancel() {
      action = null;
    }
  }

  Scheduler(SplittableRandom random, Trace trace) {
    this.random = random;
    this.trace = trace;
    this.clockReadsPerPreemption =
        CLOCK_READS_PER_PREEMPTION[random.nextInt(CLOCK_READS_PER_PREEMPTION.length)];
  }

  /** Makes the calling thread the carrier of all simulated threads. */
  void begin() {
    carrier = Thread.currentThread();
  }

  long nanos() {
    return nowNanos;
  }

  /** The number of scheduling steps so far. Thread-safe. */
  long steps() {
    return steps.get();
  }

  /** Returns the first failure, or null if there was none. A failure ends the simulation. */
  @Nullable Throwable failure() {
    return failure;
  }

  void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
    }
  }

  /** Returns the running simulated thread, or null while a timer action runs. */
  @Nullable Fiber running() {
    return current;
  }

  Fiber current() {
    return Objects.requireNonNull(current, "only a simulated thread may wait");
  }

  Thread newThread(Program program, String name, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RuntimeException | Error e) {
            fail(new AssertionError("thread " + current + " has died: " + e, e));
          }
        };
    return new Fiber(this, program, threadsCreated++, name, guarded).thread;
  }

  Timer after(long nanos, Runnable action) {
    long dueNanos = nowNanos + Math.max(nanos, 0);
    Timer timer = new Timer(dueNanos, timersSet++, action);
    if (nanos < Signal.FOREVER / 2) {
      timers.add(timer);
    }
    return timer;
  }

  /**
   * Advances virtual time slightly to simulate CPU work, and sometimes preempts the calling thread.
   * Called on every clock read.
   */
  void tick() {
    nowNanos += TICK_NANOS;
    if (current != null && random.nextInt(clockReadsPerPreemption) == 0) {
      yieldCore();
    }
  }

  /**
   * Yields to other threads. Sometimes the caller stays descheduled for milliseconds, as on a busy
   * machine.
   */
  void yieldCore() {
    boolean isDescheduled = random.nextInt(YIELDS_PER_DESCHEDULING * clockReadsPerPreemption) == 0;
    sleep(isDescheduled ? random.nextLong(DESCHEDULED_NANOS_MAX) : TICK_NANOS);
  }

  /**
   * Blocks the calling thread for the given virtual time. Like a system call, it ignores interrupts
   * and does not consume the thread's park permit.
   */
  void sleep(long nanos) {
    long endNanos = nowNanos + nanos;
    do {
      suspend(endNanos - nowNanos);
    } while (nowNanos < endNanos);
  }

  /** Suspends the calling thread until {@link #resume} or the timeout. */
  @SuppressWarnings("ThreadPriorityCheck") // yield() returns control to the scheduler
  void suspend(long nanos) {
    Fiber fiber = current();
    long before = steps();
    Timer timer = after(nanos, () -> resume(fiber));
    fiber.state = State.SUSPENDED;
    Thread.yield();
    timer.cancel();
    if (steps() == before) {
      // Thread.yield() had no effect. This happens when a virtual thread has native frames on its
      // stack, for example inside a Lua script. The scheduler cannot switch to another thread here,
      // so just advance the time and continue.
      fiber.state = State.RUNNABLE;
      nowNanos += Math.min(nanos, DESCHEDULED_NANOS_MAX);
    }
  }

  void resume(Fiber fiber) {
    if (fiber.state == State.SUSPENDED) {
      makeRunnable(fiber);
    }
  }

  /**
   * Called by the JDK when a thread becomes ready to run. That happens when the thread is started,
   * is unparked, has yielded, or may try again to acquire a monitor.
   */
  void submitted(Fiber fiber, Runnable continuation) {
    Thread caller = Thread.currentThread();
    if (caller != carrier && (current == null || caller != current.thread)) {
      if (!caller.getName().equals("VirtualThread-unblocker")) {
        fail(new AssertionError(fiber + " was woken by " + caller + ", which is not simulated"));
      }
      return;
    }
    if (fiber.continuation == null) {
      fiber.continuation = continuation;
      fiber.program.fibers.add(fiber);
    }
    if (fiber.state != State.SUSPENDED && VirtualThreads.stopOf(fiber.thread) == Stop.PARKED) {
      makeRunnable(fiber);
    }
  }

  void freeze(Program program) {
    if (program.frozen == null) {
      program.frozen = new ArrayList<>();
    }
  }

  void thaw(Program program) {
    if (program.frozen != null) {
      runnable.addAll(program.frozen);
      program.frozen = null;
    }
  }

  private void makeRunnable(Fiber fiber) {
    fiber.state = State.RUNNABLE;
    runnable.add(fiber);
  }

  /**
   * Performs one scheduling step: fires the timers that are due, and then runs one random thread.
   * Returns false if there is no runnable thread and no timer left.
   */
  boolean step() {
    while (!timers.isEmpty() && (runnable.isEmpty() || timers.peek().dueNanos <= nowNanos)) {
      Timer timer = timers.remove();
      if (timer.action != null) {
        nowNanos = Math.max(nowNanos, timer.dueNanos);
        timer.action.run();
      }
    }
    if (runnable.isEmpty()) {
      return false;
    }
    // Sort the threads, so that the same seed always picks the same thread. Their order would
    // otherwise differ between runs, because a thread pool wakes its threads in identity hash
    // order.
    runnable.sort(Comparator.comparingInt(each -> each.number));
    Fiber fiber = runnable.remove(random.nextInt(runnable.size()));
    if (fiber.program.frozen != null) {
      fiber.program.frozen.add(fiber);
    } else if (!fiber.program.hasEnded()) {
      trace.mix(nowNanos + fiber.thread.getName().hashCode());
      run(fiber);
    }
    return true;
  }

  private void run(Fiber fiber) {
    boolean triesMonitor = VirtualThreads.stopOf(fiber.thread) == Stop.AT_MONITOR;
    current = fiber;
    steps.incrementAndGet();
    Stop stop = proceed(fiber);
    while (stop == Stop.AT_MONITOR && isInJdk(fiber.thread)) {
      stop = proceed(fiber);
    }
    current = null;
    if (!triesMonitor || stop != Stop.AT_MONITOR) {
      retryMonitors(fiber.program);
    }
    switch (stop) {
      case PARKED -> {}
      case ENDED -> {
        fiber.program.fibers.remove(fiber);
        VirtualThreads.detach(fiber.thread);
      }
      case AT_MONITOR, AWAITING_NOTIFY -> {
        fiber.state = State.AT_MONITOR;
        atMonitors.add(fiber);
      }
      case AWAITING_REAL_TIME -> fail(errorAt(fiber, "waits in real time: use the Environment"));
    }
  }

  private static Stop proceed(Fiber fiber) {
    if (VirtualThreads.stopOf(fiber.thread) == Stop.AT_MONITOR) {
      VirtualThreads.unblock(fiber.thread);
    }
    fiber.state = State.PARKED;
    Objects.requireNonNull(fiber.continuation).run();
    return VirtualThreads.stopOf(fiber.thread);
  }

  /**
   * Returns whether the thread is blocked on a monitor inside the JDK, for example in Cleaner. A
   * real thread outside the simulation may hold such a monitor, but only briefly. The caller
   * therefore retries until the monitor is free.
   */
  private static boolean isInJdk(Thread thread) {
    StackTraceElement top = thread.getStackTrace()[0];
    return top.getModuleName() != null && !top.getClassName().equals("java.lang.Object");
  }

  void retryMonitors(Program program) {
    for (int i = atMonitors.size() - 1; i >= 0; i--) {
      Fiber fiber = atMonitors.get(i);
      if (fiber.program.hasEnded()) {
        atMonitors.remove(i);
      } else if (fiber.program == program
          && VirtualThreads.stopOf(fiber.thread) == Stop.AT_MONITOR) {
        makeRunnable(atMonitors.remove(i));
      }
    }
  }

  /** Creates an error that carries the given thread's stack trace. */
  static AssertionError errorAt(Fiber fiber, String problem) {
    AssertionError error = new AssertionError("thread " + fiber + " " + problem);
    error.setStackTrace(fiber.thread.getStackTrace());
    return error;
  }
}
