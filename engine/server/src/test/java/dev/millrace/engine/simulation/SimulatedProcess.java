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

  private final SimulatedNetwork net;
  private final ArrayDeque<Runnable> received = new ArrayDeque<>();
  private final ArrayDeque<Runnable> due = new ArrayDeque<>();
  private boolean alive;
  private boolean stopped;
  private int incarnation;
  private long clockAhead;
  private double clockDrift;
  private double earlierDriftMillis;

  /** Creates a process that is not started yet. */
  protected SimulatedProcess(SimulatedNetwork network, String name) {
    this.net = network;
    this.name = name;
    this.number = network.add();
  }

  /** Called when the process starts. */
  protected abstract void onStart();

  /**
   * Called when the process is killed. The subclass must simulate whatever the other processes
   * would notice of the crash.
   */
  protected abstract void onKill();

  /** Whether the process is alive, even if suspended. */
  public final boolean isAlive() {
    return alive;
  }

  /** Whether the process is alive and not suspended. */
  public final boolean isResponsive() {
    return alive && !stopped;
  }

  /** The local wall-clock time, including skew and drift. */
  public final long clock() {
    return EPOCH + clockAhead + monotonicClock();
  }

  /** The local time in milliseconds, which drifts but never jumps. */
  public final long monotonicClock() {
    long now = net.timeline.now();
    return now + (long) (earlierDriftMillis + now * clockDrift);
  }

  /** Steps the clock by the given amount. */
  public final void stepClock(long millisForward) {
    clockAhead += millisForward;
  }

  /** Makes the clock run fast or slow by the given fraction. */
  public final void setClockDrift(double fraction) {
    earlierDriftMillis += net.timeline.now() * (clockDrift - fraction);
    clockDrift = fraction;
  }

  /** Starts the process unless it is already running. */
  public final void start() {
    if (!alive) {
      alive = true;
      incarnation++;
      net.trace(this, "starts");
      run(this::onStart);
    }
  }

  /** Kills the process and discards its pending work. */
  public final void kill() {
    alive = false;
    stopped = false;
    incarnation++;
    received.clear();
    due.clear();
    onKill();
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
    stopped = alive;
  }

  /**
   * Resumes a suspended process. The process then handles the messages and timers that became due
   * while it was suspended. It decides at random whether to handle the messages or the timers
   * first.
   */
  public final void resume() {
    stopped = false;
    boolean timersFirst = net.random.nextBoolean();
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
    } else if (alive) {
      run(work);
    }
  }

  /** Schedules work, which is dropped if the process is killed first. */
  public final void after(long millis, Runnable work) {
    int now = incarnation;
    net.timeline.after(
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
    SimulatedProcess before = net.running;
    net.running = this;
    try {
      work.run();
    } catch (Killed killed) {
      // Nothing to do: killHere() has already cleaned up the process, and threw only to unwind the
      // stack.
    } finally {
      net.running = before;
    }
  }
}
