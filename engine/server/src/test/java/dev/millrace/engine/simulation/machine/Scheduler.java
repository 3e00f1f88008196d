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
 * Runs one thread at a time, chosen by the seed, until that thread blocks or is preempted. Virtual
 * time advances a little with each clock read, and jumps to the next timer when no thread can run.
 *
 * <p>The JDK wakes a thread that waits for a monitor from a real thread, at a moment that no seed
 * controls. Such wake-ups are ignored. Instead, the thread tries its monitor again whenever another
 * thread of its program has run.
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

  /** An action at a virtual time. It runs on no simulated thread, so it must not block. */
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

  /** The first failure, which ends the run. */
  @Nullable Throwable failure() {
    return failure;
  }

  void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
    }
  }

  /** The running simulated thread, or null in a timer. */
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

  /** Accounts for the work around a clock read, and sometimes preempts the calling thread. */
  void tick() {
    nowNanos += TICK_NANOS;
    if (current != null && random.nextInt(clockReadsPerPreemption) == 0) {
      yieldCore();
    }
  }

  /** Lets other threads run, sometimes for milliseconds, as a busy kernel does. */
  void yieldCore() {
    boolean isDescheduled = random.nextInt(YIELDS_PER_DESCHEDULING * clockReadsPerPreemption) == 0;
    sleep(isDescheduled ? random.nextLong(DESCHEDULED_NANOS_MAX) : TICK_NANOS);
  }

  /** Waits like a system call: not interruptibly, and without using the thread's park permit. */
  void sleep(long nanos) {
    long endNanos = nowNanos + nanos;
    do {
      suspend(endNanos - nowNanos);
    } while (nowNanos < endNanos);
  }

  /** Suspends the calling thread until {@link #resume} or the timeout. */
  @SuppressWarnings("ThreadPriorityCheck") // Thread.yield() unmounts a virtual thread
  void suspend(long nanos) {
    Fiber fiber = current();
    long before = steps();
    Timer timer = after(nanos, () -> resume(fiber));
    fiber.state = State.SUSPENDED;
    Thread.yield();
    timer.cancel();
    if (steps() == before) {
      // Native frames, such as Lua's, pin a thread to the carrier, so no other thread can run
      // meanwhile.
      fiber.state = State.RUNNABLE;
      nowNanos += Math.min(nanos, DESCHEDULED_NANOS_MAX);
    }
  }

  void resume(Fiber fiber) {
    if (fiber.state == State.SUSPENDED) {
      makeRunnable(fiber);
    }
  }

  /** Called by the JDK when a thread is started or unparked, yields, or can retry a monitor. */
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

  private void makeRunnable(Fiber fiber) {
    fiber.state = State.RUNNABLE;
    runnable.add(fiber);
  }

  /** Runs the due timers and then one thread. Returns false if nothing can ever run again. */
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
    // A thread pool wakes its threads in the order of their identity hashes.
    runnable.sort(Comparator.comparingInt(each -> each.number));
    Fiber fiber = runnable.remove(random.nextInt(runnable.size()));
    if (!fiber.program.hasEnded()) {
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
   * Whether the thread is blocked on a JDK-internal monitor, such as the cleaner's, which a real
   * thread holds only briefly.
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

  /** Returns an error with the stack of a thread. */
  static AssertionError errorAt(Fiber fiber, String problem) {
    AssertionError error = new AssertionError("thread " + fiber + " " + problem);
    error.setStackTrace(fiber.thread.getStackTrace());
    return error;
  }
}
