package dev.millrace.tools.demo;

import static java.lang.String.format;
import static java.util.Locale.ROOT;

import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Shows the two phases of a return with the base first, as the replica's INFO reports them.
 *
 * <p>Owned by: one thread.
 */
record BaseFirstWatch(Screen screen, RespConnection toReplica) {
  private static final int POLL_MILLIS = 10;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);

  /** Returns when the fetch has ended. The two arguments are those of {@link Timing}. */
  Timing run(RespConnection toMaster, long resumed, long linked)
      throws IOException, InterruptedException {
    screen.println("   First it loads the master's base (repl_skip_state:loading).");
    watchBase(toMaster);
    long current = System.nanoTime();
    screen.println(
        format(ROOT, "   The replica is current after %.1f s.", (current - linked) / 1e9));
    screen.println("   Now it fetches the writes that it has missed (repl_skip_state:fetching).");
    long bytes = watchHistory();
    return new Timing(resumed, linked, current, System.nanoTime(), bytes);
  }

  private void watchBase(RespConnection toMaster) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    long read = 0;
    while (true) {
      long end = toMaster.info("replication").number("master_repl_offset");
      InfoText info = toReplica.info("replication");
      if (info.text("master_link_status").equals("up") && info.number("slave_repl_offset") >= end) {
        screen.progress(1, 1, "loaded");
        screen.progressDone();
        return;
      }
      if (info.text("repl_skip_state").equals("loading")
          && info.number("master_sync_read_bytes") > read) {
        read = info.number("master_sync_read_bytes");
        deadline = System.nanoTime() + TIMEOUT_NANOS;
        // The size of a base that is still being written is an estimate.
        long total = Math.max(read + 1, info.number("master_sync_total_bytes"));
        screen.progress(read, total, format(ROOT, "%.1f MB received", read / 1e6));
      } else if (System.nanoTime() > deadline) {
        throw new IOException("the replica did not become current in time");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /** Needs no deadline, because the replica ends a fetch that stalls. Returns the bytes missed. */
  private long watchHistory() throws IOException, InterruptedException {
    while (true) {
      InfoText info = toReplica.info("replication");
      long missed = info.number("repl_skipped_bytes");
      long left = info.number("repl_skip_left_bytes");
      long seconds = info.number("repl_skip_left_seconds");
      String time = seconds > 0 ? ", about " + seconds + " s" : "";
      screen.progress(missed - left, missed, format(ROOT, "%.1f MB left%s", left / 1e6, time));
      if (!info.text("repl_skip_state").equals("fetching")) {
        screen.progressDone();
        return missed;
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
