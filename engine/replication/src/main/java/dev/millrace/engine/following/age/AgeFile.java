package dev.millrace.engine.following.age;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.StreamTimes.Mark;
import dev.millrace.engine.persistence.files.LineFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the {@link DataAge} across a restart, in {@code <AOF directory>.age}. The file exists
 * only on a replica that has synced, also if its age is unknown. An outdated file is safe: it makes
 * the data seem older, or names an ID that does not cover the AOF. The file has one line:
 *
 * <pre>
 *   ‹replication ID› ‹boot ID› ‹monotonic ns› ‹Unix ms› [‹offset› ‹age in ns›] …
 * </pre>
 *
 * <p>Downtime is measured with the monotonic clock, or with the wall clock if the machine has
 * rebooted.
 *
 * <p>Owned by: executor thread; the file is written by a background thread.
 */
final class AgeFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AgeFile.class);
  private static final String NO_BOOT_ID = "-";
  private static final int FIRST_MARK = 4;

  private final Environment environment;
  private final Path path;
  private final LineFile file;
  private String bootId = NO_BOOT_ID;
  private DataAge.@Nullable Saved saved;

  /** Creates the instance without doing any file I/O. */
  AgeFile(FileJobs jobs, Path logDirectory, Executor owner, LongSupplier clockMillis) {
    this.environment = jobs.environment();
    this.path = logDirectory.resolveSibling(logDirectory.getFileName() + ".age");
    this.file = new LineFile(jobs, path, "how recent its data is", owner, clockMillis);
  }

  /**
   * Reads the saved state, or returns null if the file is missing or unreadable. Runs on the
   * startup thread.
   */
  DataAge.@Nullable Saved read() {
    bootId = bootId();
    try {
      saved = parse(Files.readString(path).strip().split(" ", -1));
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
      LOG.warn("Cannot read {}, so the age of the data is unknown: {}", path, e.toString());
    }
    return saved;
  }

  private DataAge.Saved parse(String[] words) {
    ReplicationId id = ReplicationId.parse(words[0]);
    long nowNanos = environment.nanoTime();
    long downNanos = nowNanos - Long.parseLong(words[2]);
    if (bootId.equals(NO_BOOT_ID) || !bootId.equals(words[1]) || downNanos < 0) {
      long downMillis = environment.currentTimeMillis() - Long.parseLong(words[3]);
      if (downMillis < 0) {
        LOG.warn(
            "{} was written in the future, so the age of the data is unknown; check the system clock",
            path);
        return new DataAge.Saved(id, List.of());
      }
      downNanos = TimeUnit.MILLISECONDS.toNanos(downMillis + 1);
    }
    List<Mark> marks = new ArrayList<>();
    for (int i = FIRST_MARK; i < words.length; i += 2) {
      long nanos = nowNanos - downNanos - Long.parseLong(words[i + 1]);
      marks.add(new Mark(Long.parseLong(words[i]), nanos));
    }
    return new DataAge.Saved(id, marks);
  }

  private static String bootId() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    } catch (IOException e) {
      return NO_BOOT_ID;
    }
  }

  /** Writes the state in the background if it has changed. Passing null deletes the file. */
  void save(DataAge.@Nullable Saved next) {
    if (!Objects.equals(next, saved)) {
      saved = next;
      file.set(next == null ? null : line(next));
    }
    file.writeIfDue();
  }

  private String line(DataAge.Saved next) {
    long nowNanos = environment.nanoTime();
    StringBuilder line = new StringBuilder(next.id() + " " + bootId);
    line.append(' ').append(nowNanos).append(' ').append(environment.currentTimeMillis());
    for (Mark mark : next.marks()) {
      line.append(' ').append(mark.offset()).append(' ').append(nowNanos - mark.nanos());
    }
    return line.toString();
  }

  @Override
  public void close() {
    file.close();
  }
}
