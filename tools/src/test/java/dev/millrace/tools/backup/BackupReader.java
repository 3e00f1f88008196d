package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.aof.BucketLocation;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** Reads a backup of a {@link ModelMaster}. */
record BackupReader(Location location) implements AutoCloseable {
  private static final Pattern PERIOD =
      Pattern.compile("(covers|gap) +(\\S{10} \\S{8}) to (\\S{10} \\S{8})");

  static BackupReader of(ObjectStore store, Path work) {
    return new BackupReader(
        new BucketLocation(
            SteppedBackup.bucketOf(store), new Downloads(Downloads.Mode.ALL, work, _ -> {}), ""));
  }

  String status() throws IOException {
    StringWriter out = new StringWriter();
    new StatusCommand(new PrintWriter(out, true)).print(location);
    return out.toString();
  }

  /**
   * Restores the backup to every second that {@code backup status} lists as covered, and checks the
   * data. Returns those seconds.
   */
  NavigableSet<Long> restoreListed(ModelMaster master) throws IOException {
    String status = status();
    assertThat(status).doesNotContain("error");
    NavigableSet<Long> listed = new TreeSet<>();
    for (Matcher period = PERIOD.matcher(status); period.find(); ) {
      long from = secondOf(period.group(2));
      long to = secondOf(period.group(3));
      if (period.group(1).equals("covers")) {
        LongStream.rangeClosed(from, to).forEach(listed::add);
      } else {
        listed.subSet(from, false, to, false).clear();
      }
    }
    Timeline timeline = location.timeline();
    for (long second : listed) {
      assertThat(ModelMaster.dataOf(timeline.atTime(second * 1000 + 999)))
          .as("at %s of%n%s", Moment.of(second * 1000), status)
          .isEqualTo(master.dataAt(second));
    }
    return listed;
  }

  private static long secondOf(String time) {
    return LocalDateTime.parse(time.replace(' ', 'T'))
        .atZone(ZoneId.systemDefault())
        .toEpochSecond();
  }

  @Override
  public void close() throws IOException {
    location.close();
  }
}
