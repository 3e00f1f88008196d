package dev.millrace.engine.sentinel.watch;

import java.util.ArrayList;
import java.util.List;

/**
 * Schedules notification and client-reconfig scripts: in FIFO order, with limited concurrency and
 * retries.
 */
final class Scripts {
  private static final int MAX_WAITING = 256;
  private static final int MAX_RUNNING = 16;
  private static final int MAX_TRIES = 10;
  private static final int EXIT_TRY_AGAIN = 1;

  /** The pseudo signal reported for a script that could not be started. */
  private static final int NOT_STARTED = 99;

  /** A queued or running script. */
  static final class Call {
    private final List<String> args;
    private boolean isRunning;
    private boolean isKilled;
    private int tries;
    private long pid;

    /** The start time if running, otherwise the earliest time to start. */
    private long at = Clock.NEVER;

    Call(List<String> args) {
      this.args = args;
    }

    List<String> args() {
      return args;
    }

    boolean isRunning() {
      return isRunning;
    }

    int tries() {
      return tries;
    }

    long pid() {
      return pid;
    }

    long at() {
      return at;
    }
  }

  private final World world;
  private final Clock clock;
  private final List<Call> calls = new ArrayList<>();

  Scripts(World world, Clock clock) {
    this.world = world;
    this.clock = clock;
  }

  /** Queues a script, dropping the oldest waiting one if the queue is full. */
  void call(List<String> args) {
    calls.add(new Call(args));
    if (calls.size() > MAX_WAITING) {
      calls.stream().filter(call -> !call.isRunning).findFirst().ifPresent(calls::remove);
    }
  }

  /** All queued and running scripts. */
  List<Call> calls() {
    return List.copyOf(calls);
  }

  int running() {
    return (int) calls.stream().filter(Call::isRunning).count();
  }

  /** Starts the scripts that are due, and kills those that have timed out. */
  void tick() {
    int running = running();
    for (Call call : List.copyOf(calls)) {
      if (call.isRunning) {
        killIfTimedOut(call);
      } else if (running < MAX_RUNNING && call.at <= clock.now()) {
        start(call);
        running++;
      }
    }
  }

  private void start(Call call) {
    call.isRunning = true;
    call.isKilled = false;
    call.at = clock.now();
    call.tries++;
    long pid = world.start(call.args, (exitCode, signal) -> ended(call, exitCode, signal));
    if (pid < 0) {
      ended(call, 0, NOT_STARTED);
    } else if (call.isRunning) {
      call.pid = pid;
      world.event(World.Level.DEBUG, "+script-child", Long.toString(pid));
    }
  }

  private void ended(Call call, int exitCode, int signal) {
    if (signal != NOT_STARTED) {
      String detail = call.pid + " " + exitCode + " " + signal;
      world.event(World.Level.DEBUG, "-script-child", detail);
    }
    call.isRunning = false;
    call.pid = 0;
    if ((signal != 0 || exitCode == EXIT_TRY_AGAIN) && call.tries < MAX_TRIES) {
      call.at = clock.now() + (clock.period(Period.SCRIPT_RETRY) << call.tries - 1);
      return;
    }
    calls.remove(call);
    if (signal != 0 || exitCode != 0) {
      String detail = call.args.getFirst() + " " + signal + " " + exitCode;
      world.event(World.Level.WARNING, "-script-error", detail);
    }
  }

  private void killIfTimedOut(Call call) {
    if (!call.isKilled && clock.since(call.at) > clock.period(Period.SCRIPT_RUN)) {
      call.isKilled = true;
      String detail = call.args.getFirst() + " " + call.pid;
      world.event(World.Level.WARNING, "-script-timeout", detail);
      world.kill(call.pid);
    }
  }
}
