package dev.millrace.engine.handoff;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.handoff.Kernel.Calls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pins a sleeping thread (the "follower") to the CPU core of the thread that is about to wake it
 * (the "waker"). Waking then takes only a context switch, which is faster than sending an interrupt
 * to an idle core.
 *
 * <p>The follower never leaves the cores that {@code taskset} or a cpuset allows, even if those
 * change. That holds because it is pinned only to a core on which the waker runs, and it gets the
 * waker's affinity mask when it is unpinned. If the waker may use only one core, it does not pin
 * the follower at all.
 *
 * <p>A thread or process that the follower creates would inherit the pinning. So the follower is
 * unpinned whenever it constructs a {@link Thread}; see also {@link #releaseCurrentThread}.
 *
 * <p>Threads: any.
 */
public final class CoreAffinity {
  private static final Logger LOG = LoggerFactory.getLogger(CoreAffinity.class);
  private static final int ANY_CORE = -1;
  private static final int NO_THREAD = 0;

  /**
   * Size of a CPU mask: enough for 1,024 cores, as in libc. With more cores, the affinity calls
   * fail and nothing is pinned.
   */
  private static final int MASK_WORDS = 16;

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Stops new threads from inheriting the CPU pinning of the thread that creates them. Java calls
   * {@code childValue} on the creating thread whenever a {@link Thread} is constructed, so that
   * method unpins the creating thread. Java has no other such hook.
   */
  private static final ThreadLocal<@Nullable CoreAffinity> CURRENT =
      new InheritableThreadLocal<>() {
        @Override
        protected @Nullable CoreAffinity childValue(@Nullable CoreAffinity ofParent) {
          if (ofParent != null) {
            ofParent.release();
          }
          return null;
        }
      };

  private final BooleanSupplier isAsleep;

  // Shared by all callers, because errno is never read.
  private final MemorySegment errno = SystemCall.newCallState();

  // Written under the monitor.
  private volatile int core = ANY_CORE;
  private volatile int follower = NO_THREAD;

  // Guarded by this.
  private final MemorySegment mask = Arena.ofAuto().allocate(ValueLayout.JAVA_LONG, MASK_WORDS);
  private final MemorySegment setErrno = SystemCall.newCallState();
  private int waker = NO_THREAD;
  private final MemorySegment restored = Arena.ofAuto().allocate(ValueLayout.JAVA_LONG, MASK_WORDS);
  private long retryNanos = System.nanoTime();
  private long lastError;

  /**
   * Creates an instance with no thread to pin yet.
   *
   * @param isAsleep whether the thread to pin is asleep. Only a sleeping thread is pinned, because
   *     a running one might be creating a thread that would inherit the pinning
   */
  public CoreAffinity(BooleanSupplier isAsleep) {
    this.isAsleep = isAsleep;
  }

  /**
   * Unpins the calling thread if it is pinned to a core. Call this before waking a virtual thread:
   * the JVM may start a new carrier thread for it, which would inherit the pinning. The hook in
   * {@link #CURRENT} does not run in that case, because carrier threads inherit no thread-locals.
   */
  public static void releaseCurrentThread() {
    CoreAffinity own = CURRENT.get();
    if (own != null) {
      own.release();
    }
  }

  /**
   * Registers the calling thread as the one that {@link #bindHere} pins. The thread stays
   * registered until it calls {@link #leave}.
   */
  public synchronized void join() {
    if (Kernel.IS_LINUX) {
      follower = currentThread();
      CURRENT.set(this);
    }
  }

  /**
   * Unregisters the thread that called {@link #join}. Call this before that thread exits, because
   * Linux may then give its ID to another thread.
   */
  public synchronized void leave() {
    release();
    follower = NO_THREAD;
    CURRENT.remove();
  }

  /**
   * Tries to pin the registered thread (see {@link #join}) to the CPU core that the current thread
   * is running on. Returns whether the registered thread is now pinned there.
   */
  public boolean bindHere() {
    if (follower == NO_THREAD) {
      return false;
    }
    int currentCore = (int) Calls.GETCPU.call(errno, 0, 0, 0, 0);
    return currentCore >= 0
        && (currentCore == core || (isAsleep.getAsBoolean() && bind(currentCore)));
  }

  private synchronized boolean bind(int currentCore) {
    long now = System.nanoTime();
    if (follower == NO_THREAD || now - retryNanos < 0) {
      return false;
    }
    int before = core;
    // Set "core" before checking isAsleep, because the sleeping thread may wake up right after the
    // check and call release(). With "core" set, release() waits for this lock and then undoes the
    // pinning. Otherwise it would find nothing to undo.
    core = currentCore;
    if (isAsleep.getAsBoolean()) {
      if (readMask(NO_THREAD) && coresInMask() > 1 && writeMask(singleCoreMask(currentCore))) {
        waker = currentThread();
        return true;
      }
      retryNanos = now + RETRY_NANOS;
    }
    core = before;
    return false;
  }

  /** Whether the registered thread is pinned to one core. */
  public boolean isBound() {
    return core != ANY_CORE;
  }

  /**
   * Unpins the registered thread, so that it can run on all permitted cores. Costs nothing if it is
   * not pinned.
   */
  public void release() {
    if (isBound()) {
      unbind();
    }
  }

  private synchronized void unbind() {
    // Give the pinned thread the affinity mask of the thread that pinned it. At shutdown that
    // thread may have exited, so fall back to the process's mask.
    if (isBound() && (readMask(waker) || readMask((int) ProcessHandle.current().pid()))) {
      writeMask(restored.copyFrom(mask));
    }
    core = ANY_CORE;
  }

  /**
   * Unpins the registered thread, and updates the set of cores that it may use. When cores are
   * added to the process's cpuset, Linux does not add them to a thread whose affinity was set
   * explicitly. So this method copies the current mask of the thread that last did the pinning.
   */
  public synchronized void refresh() {
    release();
    if (waker != NO_THREAD && readMask(waker) && mask.mismatch(restored) >= 0) {
      writeMask(restored.copyFrom(mask));
    }
  }

  private int currentThread() {
    return (int) Calls.SYSCALL.call(errno, Kernel.GETTID, 0, 0, 0);
  }

  /**
   * Reads a thread's affinity into {@link #mask}. Pass {@link #NO_THREAD} for the calling thread.
   */
  private boolean readMask(int thread) {
    return Calls.GETAFFINITY.call(errno, thread, mask.byteSize(), mask.address(), 0) == 0;
  }

  private boolean writeMask(MemorySegment cores) {
    long result = Calls.SETAFFINITY.call(setErrno, follower, cores.byteSize(), cores.address(), 0);
    if (result < 0 && result != lastError) {
      lastError = result;
      LOG.warn(
          "Cannot set the CPU affinity of the executor, so requests take longer at light load: {}. Allow sched_setaffinity, or set executor-affinity no.",
          SystemCall.describe(result));
    }
    return result == 0;
  }

  private int coresInMask() {
    int count = 0;
    for (int i = 0; i < MASK_WORDS; i++) {
      count += Long.bitCount(mask.getAtIndex(ValueLayout.JAVA_LONG, i));
    }
    return count;
  }

  private MemorySegment singleCoreMask(int cpu) {
    for (int i = 0; i < MASK_WORDS; i++) {
      mask.setAtIndex(ValueLayout.JAVA_LONG, i, i == cpu / Long.SIZE ? 1L << cpu % Long.SIZE : 0);
    }
    return mask;
  }
}
