package dev.millrace.bench.latency;

import dev.millrace.bench.servers.Saves;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** A server that may save its data in the background. */
interface Saver {
  int WAIT_MINUTES_MAX = 5;
  int POLL_MILLIS = 20;

  String title();

  Saves saves() throws IOException;

  /** Waits until no save is in progress. */
  @SuppressWarnings("BusyWait") // only polling shows when a save has ended
  default Saves awaitNoSave() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(WAIT_MINUTES_MAX);
    Saves saves = saves();
    while (saves.inProgress()) {
      if (System.nanoTime() > deadline) {
        throw new IOException(title() + " has been saving for " + WAIT_MINUTES_MAX + " minutes");
      }
      Thread.sleep(POLL_MILLIS);
      saves = saves();
    }
    return saves;
  }
}
