package dev.millrace.engine.simulation.machine;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.concurrent.Executor;

/**
 * Contains all of the simulation's access to JDK internals. Requires {@code --add-opens java.lang}.
 */
final class VirtualThreads {
  /** The reason why a thread unmounted from its carrier. */
  enum Stop {
    /**
     * The thread has parked or yielded. When it can run again, the JDK hands it back to the
     * simulation's scheduler.
     */
    PARKED,
    /** Blocked entering a monitor, or re-entering it after {@link Object#wait}. */
    AT_MONITOR,
    AWAITING_NOTIFY,
    AWAITING_REAL_TIME,
    ENDED
  }

  private static final MethodHandle NEW;
  private static final MethodHandle UNBLOCK;
  private static final MethodHandle AFTER_DONE;
  private static final VarHandle STATE;
  private static final Field CONTINUATION;
  private static final Field SCHEDULER;

  static {
    try {
      Class<?> type = Class.forName("java.lang.VirtualThread");
      MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(type, MethodHandles.lookup());
      NEW =
          lookup.findConstructor(
              type,
              MethodType.methodType(
                  void.class, Executor.class, String.class, int.class, Runnable.class));
      UNBLOCK = lookup.findVirtual(type, "unblock", MethodType.methodType(void.class));
      AFTER_DONE = lookup.findVirtual(type, "afterDone", MethodType.methodType(void.class));
      STATE = lookup.findVarHandle(type, "state", int.class);
      CONTINUATION = type.getDeclaredField("cont");
      CONTINUATION.setAccessible(true);
      SCHEDULER = type.getDeclaredField("scheduler");
      SCHEDULER.setAccessible(true);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the simulation needs JDK 25 and --add-opens java.base/java.lang", e);
    }
  }

  private VirtualThreads() {}

  /**
   * Creates an unstarted virtual thread. Whenever the thread can run, the JDK submits its
   * continuation to {@code scheduler}.
   */
  static Thread create(Executor scheduler, String name, Runnable task) {
    try {
      return (Thread) NEW.invoke(scheduler, name, 0, task);
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Returns why the thread has stopped running. The case labels are the state constants of {@code
   * java.lang.VirtualThread}.
   */
  static Stop stopOf(Thread thread) {
    return switch ((int) STATE.getVolatile(thread)) {
      case 7, 18 -> Stop.AWAITING_REAL_TIME;
      case 13, 14 -> Stop.AT_MONITOR;
      case 16 -> Stop.AWAITING_NOTIFY;
      case 99 -> Stop.ENDED;
      default -> Stop.PARKED;
    };
  }

  /**
   * Wakes a thread that is blocked on a monitor. When the thread next runs, it tries again to
   * acquire the monitor.
   */
  static void unblock(Thread thread) {
    try {
      UNBLOCK.invoke(thread);
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }

  /** Ends a thread without unwinding its stack. */
  static void discard(Thread thread) {
    try {
      AFTER_DONE.invoke(thread);
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
    detach(thread);
  }

  /**
   * Clears a terminated thread's references to its {@link World}, so that the World can be garbage
   * collected.
   *
   * <p>The thread itself may never be collected, for two reasons. The JVM keeps a reference to a
   * thread that was discarded while blocked on a monitor. The off-heap memory checks also keep a
   * reference to every thread that owns an allocator.
   */
  static void detach(Thread thread) {
    try {
      CONTINUATION.set(thread, null);
      SCHEDULER.set(thread, (Executor) _ -> {});
    } catch (IllegalAccessException e) {
      throw new AssertionError(e);
    }
  }
}
