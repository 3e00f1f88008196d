package dev.millrace.engine.simulation.machine;

import org.jspecify.annotations.Nullable;

/** A simulated thread: a virtual thread that only the {@link Scheduler} runs. */
final class Fiber {
  final Program program;
  final Thread thread;

  /** The sequence number of this thread within its {@link World}, in creation order. */
  final int number;

  /**
   * The task that the scheduler calls to run this thread. The call returns when the thread blocks,
   * yields or ends. This field is null until the thread is started.
   */
  @Nullable Runnable continuation;

  State state = State.PARKED;

  enum State {
    /** Running, or in the scheduler's list of threads that are ready to run. */
    RUNNABLE,
    /** Waiting for the JDK to start or unpark the thread. */
    PARKED,
    /** Waiting for {@link Scheduler#resume}. */
    SUSPENDED,
    /** Blocked on a Java monitor. The scheduler keeps such threads in a separate list. */
    AT_MONITOR
  }

  Fiber(Scheduler scheduler, Program program, int number, String name, Runnable task) {
    this.program = program;
    this.number = number;
    this.thread = VirtualThreads.create(next -> scheduler.submitted(this, next), name, task);
  }

  @Override
  public String toString() {
    return program.name() + "/" + thread.getName();
  }
}
