package dev.millrace.engine.consensus.member;

import dev.millrace.engine.simulation.Timeline;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated process with its own clock. Scheduled work is deferred during a pause and dropped by
 * a crash.
 */
abstract class SimulatedProcess {
  final Timeline time;
  private long incarnations;
  private long startedAt;
  private double clockRate = 1;
  private long pausedUntil;

  SimulatedProcess(Timeline time) {
    this.time = time;
  }

  /** Called after each task, to model the end of an executor loop iteration. */
  abstract void roundEnded();

  final void beginIncarnation(double rate) {
    incarnations++;
    startedAt = time.nanos();
    clockRate = rate;
  }

  final void endIncarnation() {
    incarnations++;
    pausedUntil = 0;
  }

  final void pause(long nanos) {
    pausedUntil = time.nanos() + nanos;
  }

  final boolean isPaused() {
    return time.nanos() < pausedUntil;
  }

  /** Returns the time on this process's clock; see {@link Host#nanos}. */
  public final long nanos() {
    return byOwnClock(time.nanos());
  }

  final long byOwnClock(long at) {
    return at == 0 ? 0 : (long) ((at - startedAt) * clockRate);
  }

  /** Schedules a task; see {@link Host#after}. */
  public final void after(long nanos, Runnable task) {
    Consumer<@Nullable Void> due = inThisIncarnation(_ -> task.run());
    time.afterNanos(nanos, () -> due.accept(null));
  }

  final void every(long nanos, Runnable work) {
    after(
        nanos,
        () -> {
          work.run();
          every(nanos, work);
        });
  }

  /**
   * Wraps a callback so that it follows the state of this process. If the process has crashed in
   * the meantime, the callback does not run. If the process is paused, the callback runs after the
   * pause.
   */
  final <T> Consumer<@Nullable T> inThisIncarnation(Consumer<@Nullable T> work) {
    long incarnation = incarnations;
    return new Consumer<>() {
      @Override
      public void accept(@Nullable T value) {
        if (incarnations != incarnation) {
          return;
        }
        if (isPaused()) {
          time.afterNanos(pausedUntil - time.nanos(), () -> accept(value));
          return;
        }
        work.accept(value);
        roundEnded();
      }
    };
  }

  /** Wraps a callback so that it runs at most once, and never after a crash or restart. */
  final <T> Consumer<@Nullable T> once(Consumer<@Nullable T> then) {
    boolean[] called = {false};
    return inThisIncarnation(result -> {
      if (!called[0]) {
        called[0] = true;
        then.accept(result);
      }
    });
  }
}
