package dev.millrace.tools.check;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.config.MemoryAdvice;
import dev.millrace.engine.server.ServerTables;
import dev.millrace.tools.resp.InfoText;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Computes memory, retention and volume by the rules of docs/production.md. */
final class Sizing {
  static final long GB = 1L << 30;

  /** The topic of the advised retention and volume. */
  static final String DISK = "disk";

  /** The sizes of a GET and of a SET with a short key and value. */
  private static final int READ_BYTES = 25;

  private static final int WRITE_BYTES = 50;

  private static final Pattern PEAK = Pattern.compile("\\b([1-9]\\d{0,5}[mh])=(\\d{1,18})");

  private Sizing() {}

  /**
   * A server's counters at one moment.
   *
   * @param writes calls of write commands, also by scripts
   * @param reads all other calls
   */
  record Counters(InfoText info, long writes, long reads) {
    static Counters of(Instance server, ServerTables millrace) throws IOException {
      InfoText info = server.info("default");
      long writes = 0;
      long reads = 0;
      for (Map.Entry<String, Long> calls : server.calls().entrySet()) {
        Command command = millrace.command(calls.getKey());
        if (command == null || command.isWrite() || command.name().endsWith("publish")) {
          writes += calls.getValue();
        } else {
          reads += calls.getValue();
        }
      }
      return new Counters(info, writes, reads);
    }

    /** Without a backlog, the offset stands still or counts commands. */
    boolean hasOffset() {
      return info.text("repl_backlog_active").equals("1");
    }

    long growth(Counters before, String field) {
      return Instance.number(info, field) - Instance.number(before.info, field);
    }

    /** The bytes that a replica would have got; negative if counters are missing or were reset. */
    long estimateSince(Counters before) {
      long input = growth(before, "total_net_input_bytes");
      long written = writes - before.writes;
      if (input <= 0 || written < 0 || reads <= before.reads) {
        return -1;
      }
      // A script can write more than its client sent.
      long ofClients = Math.max(input - READ_BYTES * (reads - before.reads), WRITE_BYTES * written);
      long deletions = growth(before, "expired_keys") + growth(before, "evicted_keys");
      return (written == 0 ? 0 : ofClients) + WRITE_BYTES * deletions;
    }
  }

  /** The beginning of a measurement. */
  record Start(long nanos, Counters counters) {
    static Start of(Instance server, ServerTables millrace) throws IOException {
      return new Start(System.nanoTime(), Counters.of(server, millrace));
    }

    void finish(Instance server, ServerTables millrace, Duration outage) throws IOException {
      Duration elapsed = Duration.ofNanos(System.nanoTime() - nanos);
      report(counters, Counters.of(server, millrace), elapsed, outage, server.report());
    }
  }

  static void report(
      Counters before, Counters after, Duration period, Duration outage, Report report) {
    long dataBytes = Instance.number(after.info, "used_memory");
    if (dataBytes < 0) {
      report.add(Section.NOT_CHECKED, "sizing", "INFO does not show the memory");
      return;
    }
    memory(dataBytes, "in use on this server", report);
    long hashes = Instance.hashesWithExpiringFields(after.info);
    if (hashes > 0) {
      report.figure("hashes_with_expiring_fields", hashes);
      report.add(
          Section.SIZING,
          "memory",
          "that may be too little: %d hashes have expiring fields, and can need over twice the memory in Millrace. Compare used_memory on both sides before the cutover, or Millrace may evict keys"
              .formatted(hashes));
    }
    boolean isExact = before.hasOffset() && after.hasOffset();
    long bytes = isExact ? after.growth(before, "master_repl_offset") : after.estimateSince(before);
    if (bytes < 0) {
      report.add(
          Section.NOT_CHECKED, "write rate", "the counters of INFO are missing or were reset");
      return;
    }
    long rate = Math.ceilDiv(bytes * 1000, period.toMillis());
    report.figure("write_bytes_per_second", rate);
    report.figure("write_rate_estimated", !isExact);
    NavigableMap<Long, Long> peaks = peaks(after.info);
    report.add(
        Section.SIZING,
        "write rate",
        "%s/s over %s, %s%s"
            .formatted(
                text(rate),
                text(period),
                isExact
                    ? "from the replication offset"
                    : "estimated from client traffic, because a server without replicas has no replication offset",
                peaks.isEmpty() ? ". Measure at peak load" : ""));
    if (peaks.isEmpty()) {
      disk(rate * outage.toSeconds(), dataBytes, outage, "at that rate", report);
    } else {
      disk(
          busiest(peaks, after.info, outage, report), dataBytes, outage, "in that stretch", report);
    }
  }

  /** The most bytes that a Millrace server has written, by the seconds of the stretch. */
  private static NavigableMap<Long, Long> peaks(InfoText info) {
    NavigableMap<Long, Long> peaks = new TreeMap<>();
    Matcher peak = PEAK.matcher(info.text("log_peak_write_bytes"));
    while (peak.find()) {
      peaks.put(Duration.parse("PT" + peak.group(1)).toSeconds(), Long.parseLong(peak.group(2)));
    }
    return peaks;
  }

  /** Reports and returns the bytes of the busiest stretch that is as long as the outage. */
  private static long busiest(
      NavigableMap<Long, Long> peaks, InfoText info, Duration outage, Report report) {
    long bytes = bytesAtMost(peaks, outage.toSeconds());
    Duration history =
        Duration.ofSeconds(Math.max(0, Instance.number(info, "log_write_history_seconds")));
    report.figure("write_history_seconds", history.toSeconds());
    String origin =
        history.compareTo(outage) < 0
            ? "%s in %s, if the writes of the last %s repeat"
            : "%s in the busiest %s of the last %s";
    report.add(
        Section.SIZING,
        "peak writes",
        history.toDays() == 0
            ? origin.formatted(text(bytes), text(outage), text(history))
                + ". Check again after a whole day"
            : origin.formatted(text(bytes), text(outage), history.toHours() + "h"));
    return bytes;
  }

  /**
   * Bounds a stretch that the server does not list: by the next longer one, which is exact for a
   * burst, or by a sum of shorter ones, which is exact for a steady rate.
   */
  private static long bytesAtMost(NavigableMap<Long, Long> peaks, long seconds) {
    Map.Entry<Long, Long> longer = peaks.ceilingEntry(seconds);
    Map.Entry<Long, Long> shorter = peaks.floorEntry(seconds);
    long bytes = longer == null ? Long.MAX_VALUE : longer.getValue();
    if (shorter == null) {
      return bytes;
    }
    long rest = seconds % shorter.getKey();
    return Math.min(
        bytes,
        seconds / shorter.getKey() * shorter.getValue()
            + (rest == 0 ? 0 : bytesAtMost(peaks, rest)));
  }

  private static void disk(
      long missedBytes, long dataBytes, Duration outage, String when, Report report) {
    // A base is at most as large as the dataset.
    long retentionGb = Math.ceilDiv(missedBytes + dataBytes, GB);
    long volumeGb = volumeGb(retentionGb, dataBytes);
    report.figure("outage_seconds", outage.toSeconds());
    report.figure("outage_write_bytes", missedBytes);
    report.figure("retention_bytes", retentionGb * GB);
    report.figure("volume_bytes", volumeGb * GB);
    report.add(
        Section.SIZING,
        DISK,
        "for an outage of %s %s: aof-retention-size %dgb, on a volume of %d GB"
            .formatted(text(outage), when, retentionGb, volumeGb));
  }

  static long volumeGb(long retentionGb, long dataBytes) {
    return Math.ceilDiv(2 * (retentionGb * GB + dataBytes), GB);
  }

  static void memory(long dataBytes, String origin, Report report) {
    long processBytes = MemoryAdvice.processBytes(dataBytes);
    report.figure("data_bytes", dataBytes);
    report.figure("memory_bytes", processBytes);
    report.add(
        Section.SIZING,
        "memory",
        "%s %s: plan %s for the process".formatted(text(dataBytes), origin, text(processBytes)));
  }

  static String text(long bytes) {
    int power = Math.clamp((63 - Long.numberOfLeadingZeros(bytes)) / 10, 0, 4);
    return power == 0
        ? bytes + " B"
        : String.format(
            Locale.ROOT, "%.1f %cB", bytes / Math.pow(1024, power), " KMGT".charAt(power));
  }

  /** Formats a duration such as {@code 1h30m}. */
  static String text(Duration duration) {
    return Duration.ofSeconds(duration.toSeconds())
        .toString()
        .substring("PT".length())
        .toLowerCase(Locale.ROOT);
  }
}
