package dev.millrace.tools.demo;

import static java.lang.String.format;
import static java.util.Locale.ROOT;

import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.terminal.Screen;
import org.HdrHistogram.Histogram;

/**
 * The demo's measurements and verdict.
 *
 * @param before the master's counters when the replica disconnected
 * @param after the counters after the replica caught up and writes stopped
 * @param replica the replica's INFO replication at that time
 * @param baseline the baseline write latencies, in nanoseconds
 * @param busy the write latencies during the catch-up
 */
record Outcome(
    Outage outage,
    Timing timing,
    Counters before,
    Counters after,
    InfoText replica,
    Histogram baseline,
    Histogram busy,
    String masterDigest,
    String replicaDigest) {
  /** Prints the results; returns true if the demo passed. */
  boolean print(Screen screen, ReplicaProgram program) {
    long logBytes = after.logBytes() - before.logBytes();
    long backlogBytes = after.backlogBytes() - before.backlogBytes();
    long fullSyncs = after.fullSyncs() - before.fullSyncs();
    long partialSyncs = after.partialSyncs() - before.partialSyncs();
    boolean equal = masterDigest.equals(replicaDigest);
    screen.println("");
    screen.println("Result");
    screen.println(
        format(ROOT, "   bytes from the AOF      %,15d   (repl_bytes_from_log)", logBytes));
    screen.println(
        format(ROOT, "   bytes from the backlog  %,15d   (repl_bytes_from_backlog)", backlogBytes));
    long compressedBytes = after.compressedBytes() - before.compressedBytes();
    if (compressedBytes > 0) {
      screen.println(
          format(
              ROOT,
              "   bytes after compression %,15d   (repl_compressed_sent_bytes), %.1f times fewer",
              compressedBytes,
              (double) (logBytes + backlogBytes) / compressedBytes));
    }
    screen.println(
        format(
            ROOT,
            "   time to catch up        %13.2f s   after %.2f s to reconnect",
            timing.secondsToCatchUp(),
            timing.secondsToLink()));
    if (program.takesBaseFirst()) {
      screen.println(
          format(
              ROOT,
              "   time to fetch history   %13.2f s   from the reconnect (repl_skip_state:%s)",
              timing.secondsToComplete(),
              replica.text("repl_skip_state")));
    } else {
      printRates(screen);
    }
    screen.println(
        format(
            ROOT,
            "   full syncs              %15d   more (sync_full %d -> %d)",
            fullSyncs,
            before.fullSyncs(),
            after.fullSyncs()));
    screen.println(
        format(
            ROOT,
            "   partial resyncs         %15d   more (sync_partial_ok %d -> %d)",
            partialSyncs,
            before.partialSyncs(),
            after.partialSyncs()));
    screen.println(format(ROOT, "   writer's p99 before     %s", latency(baseline)));
    screen.println(format(ROOT, "   writer's p99 during     %s", latency(busy)));
    screen.println(format(ROOT, "   DEBUG DIGEST, master    %s", masterDigest));
    screen.println(
        format(
            ROOT,
            "   DEBUG DIGEST, replica   %s   %s",
            replicaDigest,
            equal ? "equal" : "DIFFERENT"));
    screen.println("");
    screen.println(
        "The " + program.source() + "'s resync decision (INFO replication, last_resync):");
    screen.println(format(ROOT, "   %s", after.lastResync()));
    screen.println("");
    boolean passed =
        fullSyncs == 0 && partialSyncs == 1 && logBytes > 0 && equal && hasExpectedOrder(program);
    screen.println(
        passed
            ? "PASSED: the replica "
                + (program.takesBaseFirst()
                    ? "was current first, and then fetched its history"
                    : "resumed at its offset,")
                + " from the AOF, without a full sync."
            : "FAILED: the replica did not catch up from the AOF as expected.");
    return passed;
  }

  private boolean hasExpectedOrder(ReplicaProgram program) {
    // A stock replica has neither field.
    boolean tookBaseFirst = replica.text("repl_skipped_bytes").matches("[1-9]\\d*");
    return program.takesBaseFirst()
        ? tookBaseFirst && replica.text("repl_skip_state").equals("none")
        : !tookBaseFirst;
  }

  private void printRates(Screen screen) {
    screen.println(
        format(
            ROOT,
            "   master wrote at         %,10.1f MB/s   from one client, during the outage",
            outage.megabytesPerSecond()));
    screen.println(
        format(
            ROOT,
            "   replica caught up at    %,10.1f MB/s   %.1f times the master's rate",
            timing.megabytesPerSecond(),
            timing.megabytesPerSecond() / outage.megabytesPerSecond()));
  }

  private static String latency(Histogram nanos) {
    if (nanos.getTotalCount() == 0) {
      return format(ROOT, "%15s   (no writes in that interval)", "-");
    }
    return format(
        ROOT,
        "%12.2f ms   (%d writes, the slowest %.2f ms)",
        nanos.getValueAtPercentile(99) / 1e6,
        nanos.getTotalCount(),
        nanos.getMaxValue() / 1e6);
  }
}
