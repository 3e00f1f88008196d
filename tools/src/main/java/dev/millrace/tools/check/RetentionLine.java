package dev.millrace.tools.check;

import dev.millrace.engine.config.Config;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Chooses the {@code aof-retention-size} of a written configuration, which replaces the backlog.
 */
final class RetentionLine {
  static final String NAME = "aof-retention-size";
  static final String WHY_NO_BACKLOG =
      "the AOF replaces a large backlog, which would only take memory; "
          + NAME
          + " sets how much a replica can miss";

  private static final long BACKLOG_BYTES_MAX = 64L << 20;
  private static final String UNSIZED =
      "a file does not show the write rate. To size the retention for an outage, run millrace check"
          + " HOST:PORT --outage DURATION";

  private RetentionLine() {}

  static boolean hasLargeBacklog(Config config) {
    return config.replication.replBacklogSize.value() > BACKLOG_BYTES_MAX;
  }

  /** Keeps at least the outage that the dropped backlog covered, if the file tells how. */
  static void ofFile(Config source, ConfigDraft draft, Report report) {
    if (source.persistence.aofRetentionSize.isExplicit()) {
      return;
    }
    long backlogBytes = source.replication.replBacklogSize.value();
    long dataBytes = source.memory.maxmemory.value();
    String advice = UNSIZED;
    // The default retention is at least 1 GB.
    if (backlogBytes > Sizing.GB && dataBytes > 0) {
      add(size(source, dataBytes), dataBytes, "holds what repl-backlog-size held", draft, report);
    } else if (backlogBytes > Sizing.GB) {
      advice =
          "the default, twice the size of a base, may hold less than repl-backlog-size did. Set it to %s plus the size of the dataset; %s"
              .formatted(Sizing.text(backlogBytes), UNSIZED);
    }
    draft.comment("millrace check, on " + NAME + ": " + advice + ".");
    report.add(Section.SIZING, "retention", advice);
  }

  /** Covers the outage on every master that was measured. */
  static void ofServer(Config source, Duration outage, ConfigDraft draft, Report report) {
    OptionalLong missed = report.largest("outage_write_bytes");
    long configured = source.persistence.aofRetentionSize.value();
    if (missed.isEmpty()) {
      draft.comment(
          "millrace check, on " + NAME + ": not sized, because the write rate is unknown.");
      if (source.persistence.aofRetentionSize.isExplicit()) {
        draft.keep(NAME + " " + source.persistence.aofRetentionSize.text());
      }
      return;
    }
    // Unlike the default, an explicit size does not grow with the data.
    long dataBytes =
        Math.max(report.largest("data_bytes").orElseThrow(), source.memory.maxmemory.value());
    long sized = missed.getAsLong() + dataBytes;
    long floor = Math.max(configured, size(source, dataBytes));
    String why =
        "covers an outage of %s at the measured writes, with a dataset of %s"
            .formatted(Sizing.text(outage), Sizing.text(dataBytes));
    if (Math.ceilDiv(floor, Sizing.GB) > Math.ceilDiv(sized, Sizing.GB)) {
      why += ", and is raised to hold no less than the default or the source's settings";
    }
    report.remove(Section.SIZING, Sizing.DISK);
    add(Math.max(floor, sized), dataBytes, why, draft, report);
  }

  /**
   * An explicit size also counts a base. It must not be below the default, twice the base, which a
   * measurement in a quiet hour would give.
   */
  private static long size(Config source, long dataBytes) {
    long backlogBytes = hasLargeBacklog(source) ? source.replication.replBacklogSize.value() : 0;
    return dataBytes + Math.max(dataBytes, backlogBytes);
  }

  private static void add(
      long bytes, long dataBytes, String why, ConfigDraft draft, Report report) {
    long gigabytes = Math.ceilDiv(bytes, Sizing.GB);
    String line = NAME + " " + gigabytes + "gb";
    String text =
        "%s. Plan a volume of %d GB".formatted(why, Sizing.volumeGb(gigabytes, dataBytes));
    draft.add(line, "this " + text);
    report.add(Section.SIZING, "retention", "the file has " + line + ", which " + text);
  }
}
