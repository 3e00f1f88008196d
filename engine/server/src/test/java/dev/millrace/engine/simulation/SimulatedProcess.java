package dev.millrace.engine.simulation;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * A simulated process with its own machine and clock. It can be started, suspended as by SIGSTOP,
 * and killed, even in the middle of an operation.
 */
public abstract class SimulatedProcess {
  private static final long EPOCH = 1_800_000_000_000L;

  /** Unwinds the stack of a process that is killed in the middle of an operation. */
  @SuppressWarnings("serial")
  private static final class Killed extends Error {
    private static final Killed NOW = new Killed();

    private Killed() {
      super("killed", null, false, false);
    }
  }

  public final String name;

  /** The index of this process in the network's matrix of blocked links. */
  final int number;

  private final SimulatedNetwork around;
  private final ArrayDeque<Runnable> received = new ArrayDeque<>();
  private final ArrayDeque<Runnable> due = new ArrayDeque<>();
  private boolean runs;
  private boolean stopped;
  private int incarnation;
  private long clockAhead;
  private double clockDrift;

  /** Creates a process that is not started yet. */
  protected SimulatedProcess(SimulatedNetwork network, String name) {
    this.around = network;
    this.name = name;
    this.number = network.add();
  }

  /** Called when the process starts. */
  protected abstract void begin();

  /**
   * Called when the process is killed. The subclass must simulate whatever the other processes
   * would notice of the crash.
   */
  protected abstract void ended();

  /** Whether the process is alive, even if suspended. */
  public final boolean runs() {
    return runs;
  }

  /** Whether the process is alive and not suspended. */
  public final boolean answers() {
    return runs && !stopped;
  }

  /** The local wall-clock time, including skew and drift. */
  public final long clock() {
    long now = around.timeline.now();
    return EPOCH + clockAhead + now + (long) (now * clockDrift);
  }

  /** Steps the clock by the given amount. */
  public final void setClock(long millisForward) {
    clockAhead += millisForward;
  }

  /** Makes the clock run fast or slow by the given fraction. */
  public final void letClockDrift(double share) {
    clockDrift = share;
  }

  /** Starts the process unless it is already running. */
  public final void start() {
    if (!runs) {
      runs = true;
      incarnation++;
      around.tell(this, "starts");
      run(this::begin);
    }
  }

  /** Kills the process and discards its pending work. */
  public final void kill() {
    runs = false;
    stopped = false;
    incarnation++;
    received.clear();
    due.clear();
    ended();
  }

  /**
   * Kills the process, and throws an error to abort the operation that the process is running.
   * Never returns normally.
   */
  public final void killHere() {
    kill();
    throw Killed.NOW;
  }

  /** Suspends the process, as SIGSTOP does. */
  public final void stop() {
    stopped = runs;
  }

  /**
   * Resumes a suspended process. The process then handles the messages and timers that became due
   * while it was suspended. It decides at random whether to handle the messages or the timers
   * first.
   */
  public final void goOn() {
    stopped = false;
    boolean timersFirst = around.random.nextBoolean();
    List<Runnable> work = new ArrayList<>(timersFirst ? due : received);
    work.addAll(timersFirst ? received : due);
    received.clear();
    due.clear();
    int now = incarnation;
    for (Runnable each : work) {
      if (incarnation == now) {
        run(each);
      }
    }
  }

  /** Runs a message handler, or queues it while the process is suspended. */
  public final void receive(Runnable work) {
    if (stopped) {
      received.add(work);
    } else if (runs) {
      run(work);
    }
  }

  /** Schedules work, which is dropped if the process is killed first. */
  public final void after(long millis, Runnable work) {
    int now = incarnation;
    around.timeline.after(
        millis,
        () -> {
          if (incarnation != now) {
            return;
          }
          if (stopped) {
            due.add(work);
          } else {
            run(work);
          }
        });
  }

  private void run(Runnable work) {
    SimulatedProcess before = around.running;
    around.running = this;
    try {
      work.run();
    } catch (Killed killed) {
      // Nothing to do: killHere() has already cleaned up the process, and threw only to unwind the
      // stack.
    } finally {
      around.running = before;
    }
  }
}
