package dev.millrace.engine.warmup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.ConfigFileException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs the whole write path in the server's {@link SpareTime}, on the largest {@link Stage} that
 * has {@link Room} and works. It closes that stage while it waits, because a peak needs the memory.
 *
 * <p>Owned by: one thread.
 */
final class Rehearsal {
  /** Enough for the shared code to reach the thresholds in config/server.flags. */
  private static final int ROUNDS = 6500;

  private static final Duration WAIT = Duration.ofSeconds(1);
  private static final long ROOM_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Host host;
  private final Workload workload;
  private final Room room;
  private final SpareTime time = new SpareTime(new CpuMeter(), System.nanoTime());
  private long roomCheckedNanos;

  Rehearsal(Host host, Room room) {
    this.host = host;
    this.workload = new Workload(host, ROUNDS, 1);
    this.room = room;
  }

  /** Returns what was left out and why, as the end of a sentence. */
  String run() throws IOException, InterruptedException {
    String cause = "";
    for (Stage.Part part : List.of(Stage.Part.values()).reversed()) {
      try {
        runOn(part);
        return part.omission.isEmpty() ? "" : ", without " + part.omission + ": " + cause;
      } catch (IOException | ConfigFileException e) {
        cause = e instanceof IOException io ? FileErrors.of(io) : "a directive was refused";
      }
    }
    throw new IOException(cause);
  }

  private void runOn(Stage.Part part)
      throws IOException, InterruptedException, ConfigFileException {
    do {
      host.report(WarmUp.State.WAITING);
      do {
        Thread.sleep(WAIT);
      } while (time.pauseNanos(System.nanoTime()) > 0 || host.isBusy());
      room.require(part);
      host.report(WarmUp.State.RUNNING);
      roomCheckedNanos = System.nanoTime();
    } while (!workload.run(part, this::awaitTurn));
  }

  private boolean awaitTurn() throws InterruptedException {
    for (long nanos = time.roundEnded(System.nanoTime()); ; ) {
      LockSupport.parkNanos(nanos);
      if (Thread.interrupted()) {
        throw new InterruptedException("a temporary server has failed");
      }
      long now = System.nanoTime();
      nanos = time.pauseNanos(now);
      if (host.isBusy() || time.isLacking() || !keepsRoom(now)) {
        return false;
      }
      if (nanos == 0) {
        return true;
      }
    }
  }

  private boolean keepsRoom(long nowNanos) {
    if (nowNanos - roomCheckedNanos < ROOM_CHECK_NANOS) {
      return true;
    }
    roomCheckedNanos = nowNanos;
    return room.keepsReserve();
  }
}
