package dev.millrace.aof.transfer;

import dev.millrace.backlog.Check;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers a thread's priority with setpriority(2), which on Linux affects only the calling thread.
 * Java thread priorities have no effect there unless the JVM runs as root with a flag.
 *
 * <p>Owned by: no thread; each call affects the calling thread.
 */
public final class ThreadPriority {
  private static final Logger LOGGER = LoggerFactory.getLogger(ThreadPriority.class);
  private static final int PRIO_PROCESS = 0;
  private static final int CALLING_THREAD = 0;

  /** Holder that binds setpriority lazily, on first use. */
  private static final class Native {
    static final SystemCall SETPRIORITY = SystemCall.returningInt("setpriority");
  }

  private ThreadPriority() {}

  /**
   * Returns an unstarted low-priority daemon thread. It runs at normal priority if the kernel
   * refuses the change.
   *
   * @param nice as in {@link #lower}
   */
  public static Thread newLowPriorityThread(
      Environment environment, String name, int nice, Runnable work) {
    if (!environment.hasKernelThreads()) {
      return environment.newThread(name, work);
    }
    return environment.newThread(
        name,
        () -> {
          try {
            lower(nice);
          } catch (IOException e) {
            LOGGER.debug("Cannot lower the priority of thread {}: {}", name, e.getMessage());
          }
          work.run();
        });
  }

  /**
   * Lowers the calling thread's priority. This cannot be undone without privileges, so use it only
   * for pure background threads.
   *
   * @param nice 1 to 19; each step reduces the CPU share by a factor of about 1.25
   * @throws IOException if the kernel refuses
   */
  public static void lower(int nice) throws IOException {
    Check.that(nice >= 1 && nice <= 19, "nice must be within 1 and 19");
    long result = Native.SETPRIORITY.call(PRIO_PROCESS, CALLING_THREAD, nice);
    if (result < 0) {
      throw new IOException("setpriority failed: " + SystemCall.describe(result));
    }
  }
}
