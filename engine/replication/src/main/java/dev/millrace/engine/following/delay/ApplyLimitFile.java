package dev.millrace.engine.following.delay;

import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.persistence.files.LineFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Persists a delayed replica's {@link ApplyLimit}. Operators set the limit to stop before a bad
 * write, so a restart must not forget it. The file {@code <AOF directory>.until} holds the offset
 * and the time, separated by a space. The file exists only while a limit is set. A promotion sets
 * the offset to that of the dataset, and adds the offset at which the AOF ends.
 *
 * <p>Owned by: executor thread; a background thread writes the file.
 */
public final class ApplyLimitFile implements AutoCloseable {

  private final LineFile file;
  private ApplyLimit limit = ApplyLimit.NONE;

  public ApplyLimitFile(
      FileJobs jobs, Path logDirectory, Executor owner, LongSupplier clockMillis) {
    file = new LineFile(jobs, pathBeside(logDirectory), "MILLRACE APPLY UNTIL", owner, clockMillis);
  }

  static Path pathBeside(Path logDirectory) {
    return logDirectory.resolveSibling(logDirectory.getFileName() + ".until");
  }

  /** Reads the limit saved by the previous run. Performs blocking I/O. */
  public static ApplyLimit read(Path logDirectory) throws IOException {
    long[] numbers = readNumbers(logDirectory);
    return new ApplyLimit(numbers[0], numbers[1]);
  }

  /** Where the AOF ended when the previous run began a promotion; -1 if it began none. */
  static long readPromotedEnd(Path logDirectory) throws IOException {
    long[] numbers = readNumbers(logDirectory);
    return numbers.length > 2 ? numbers[2] : -1;
  }

  private static long[] readNumbers(Path logDirectory) throws IOException {
    Path path = pathBeside(logDirectory);
    if (!Files.exists(path)) {
      return new long[] {ApplyLimit.NONE.offset(), ApplyLimit.NONE.millis()};
    }
    String[] words = Files.readString(path, StandardCharsets.ISO_8859_1).strip().split(" ", -1);
    try {
      if (words.length >= 2) {
        return Stream.of(words).mapToLong(Long::parseLong).toArray();
      }
    } catch (NumberFormatException e) {
      // Reported below.
    }
    throw new IOException(
        path + " is corrupt: delete it, and set repl-apply-until if this replica must stop");
  }

  /** Initializes the limit with the result of {@link #read}. */
  public void restore(ApplyLimit saved) {
    limit = saved;
  }

  /**
   * Saves a limit set by a command.
   *
   * @param onSaved called with null once the limit is on disk, or with the error
   */
  void save(ApplyLimit set, Consumer<@Nullable String> onSaved) {
    replace(set);
    file.whenSaved(onSaved);
  }

  /**
   * Updates the file if CONFIG SET or a promotion has changed the {@link ApplyLimit}. Also retries
   * a failed write.
   *
   * <p>If no limit has been saved, changes are ignored. This keeps a limit that comes only from the
   * configuration out of the file.
   */
  void update(ApplyLimit current) {
    if (hasLimit() && !limit.equals(current)) {
      replace(current);
    }
    file.writeIfDue();
  }

  /** Records a promotion at {@code offset}, which discards the AOF from there to {@code end}. */
  void promoting(long offset, long end) {
    limit = new ApplyLimit(offset, ApplyLimit.NONE.millis());
    file.set(limit.offset() + " " + limit.millis() + " " + end);
  }

  boolean hasLimit() {
    return !limit.equals(ApplyLimit.NONE);
  }

  private void replace(ApplyLimit next) {
    limit = next;
    file.set(next.equals(ApplyLimit.NONE) ? null : next.offset() + " " + next.millis());
  }

  @Override
  public void close() {
    file.close();
  }
}
