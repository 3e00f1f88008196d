package dev.millrace.engine.handoff;

import dev.millrace.backlog.SystemCall;
import dev.millrace.backlog.ThreadCalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Speeds up wake-ups by putting two threads on the same CPU core. Before one thread (the "waker")
 * wakes another (the "follower"), it pins the follower to the waker's core. The wake-up is then
 * only a context switch, which is faster than sending an interrupt to an idle core.
 *
 * <p>Unpinning gives the follower the waker's affinity mask. So the follower uses only cores that
 * the waker may use, and respects {@code taskset} and cpusets even if they change. A waker that may
 * use only one core never pins the follower. If the waker is a follower itself, the mask of the
 * process takes the place of its own ({@link #behindFollower}).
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
   * Unpins a thread from its CPU core when it creates a {@link Thread}, so that the child does not
   * inherit the pinning. This uses {@code childValue}, which Java calls on the parent thread. Java
   * has no other hook for thread creation.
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

  /** Holds the libc function handles, so that they are linked only on first use. */
  private static final class Calls {
    static final SystemCall GETCPU = SystemCall.returningInt("sched_getcpu");
    static final SystemCall GETAFFINITY = SystemCall.returningInt("sched_getaffinity");
    static final SystemCall SETAFFINITY = SystemCall.returningInt("sched_setaffinity");

    private Calls() {}
  }

  private final BooleanSupplier isAsleep;

  /** The thread whose mask has the permitted cores; {@link #NO_THREAD} for the waker. */
  private final int model;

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
    this(isAsleep, NO_THREAD);
  }

  private CoreAffinity(BooleanSupplier isAsleep, int model) {
    this.isAsleep = isAsleep;
    this.model = model;
  }

  /** Creates an instance whose waker may itself be pinned. */
  public static CoreAffinity behindFollower(BooleanSupplier isAsleep) {
    return new CoreAffinity(isAsleep, (int) ProcessHandle.current().pid());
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
    if (ThreadCalls.IS_KNOWN) {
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
    // The thread to pin may wake up right after the isAsleep check, and call release() to unpin
    // itself. But release() does nothing unless "core" is set. So set "core" first: release() then
    // waits for our lock and undoes the pinning.
    core = currentCore;
    if (isAsleep.getAsBoolean()) {
      if (readMask(model) && coresInMask() > 1 && writeMask(singleCoreMask(currentCore))) {
        waker = model == NO_THREAD ? currentThread() : model;
        return true;
      }
      retryNanos = now + RETRY_NANOS;
    }
    core = before;
    return false;
  }

  /** Whether the thread that called {@link #join} is pinned to one core. */
  public boolean isBound() {
    return core != ANY_CORE;
  }

  /**
   * Unpins the thread that called {@link #join}, so that it can run on all permitted cores. Costs
   * nothing if it is not pinned.
   */
  public void release() {
    if (isBound()) {
      unbind();
    }
  }

  private synchronized void unbind() {
    // Unpin the thread by giving it the same affinity mask as the thread that wakes it ("waker").
    // At shutdown the waker may have exited; use the process's mask then.
    if (isBound() && (readMask(waker) || readMask((int) ProcessHandle.current().pid()))) {
      writeMask(restored.copyFrom(mask));
    }
    core = ANY_CORE;
  }

  /**
   * Unpins the thread that called {@link #join}, and lets it use any cores newly added to the
   * process's cpuset. Linux does not add them for a thread whose affinity was set explicitly. So
   * this method copies the up-to-date affinity mask from the {@link #waker} thread.
   */
  public synchronized void refresh() {
    release();
    if (waker != NO_THREAD && readMask(waker) && mask.mismatch(restored) >= 0) {
      writeMask(restored.copyFrom(mask));
    }
  }

  private int currentThread() {
    return (int) ThreadCalls.Linked.SYSCALL.call(errno, ThreadCalls.GETTID, 0, 0, 0);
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
          "Cannot set the CPU affinity of a thread, so requests take longer at light load: {}."
              + " Allow sched_setaffinity, or set executor-affinity no.",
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
