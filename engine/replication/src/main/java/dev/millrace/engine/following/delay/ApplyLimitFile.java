package dev.millrace.engine.following.delay;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.following.state.LineFile;
import dev.millrace.engine.statefile.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Persists a delayed replica's {@link ApplyLimit}. Operators set the limit to stop before a bad
 * write, so a restart must not forget it. The file {@code <AOF directory>.until} holds the offset
 * and the time, separated by a space. The file exists only while a limit is set.
 *
 * <p>Owned by: executor thread; a background thread writes the file.
 */
public final class ApplyLimitFile implements AutoCloseable {

  private final LineFile file;
  private ApplyLimit limit = ApplyLimit.NONE;

  public ApplyLimitFile(
      Environment environment, Path logDirectory, Executor owner, LongSupplier clockMillis) {
    file =
        new LineFile(
            environment, pathBeside(logDirectory), "MILLRACE APPLY UNTIL", owner, clockMillis);
  }

  private static Path pathBeside(Path logDirectory) {
    return logDirectory.resolveSibling(logDirectory.getFileName() + ".until");
  }

  /** Reads the limit saved by the previous run. Performs blocking I/O. */
  public static ApplyLimit read(Path logDirectory) throws IOException {
    Path path = pathBeside(logDirectory);
    if (!Files.exists(path)) {
      return ApplyLimit.NONE;
    }
    String text = Files.readString(path, StandardCharsets.ISO_8859_1).strip();
    int space = text.indexOf(' ');
    try {
      return new ApplyLimit(
          Long.parseLong(text, 0, space, 10), Long.parseLong(text.substring(space + 1)));
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new IOException(
          path + " is corrupt: delete it, and set repl-apply-until if this replica must stop", e);
    }
  }

  /** Deletes the limit saved by the previous run. Performs blocking I/O. */
  static void delete(Path logDirectory) throws IOException {
    new StateFile(pathBeside(logDirectory)).write(null);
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

  boolean hasLimit() {
    return !limit.equals(ApplyLimit.NONE);
  }

  void replace(ApplyLimit next) {
    limit = next;
    file.set(next.equals(ApplyLimit.NONE) ? null : next.offset() + " " + next.millis());
  }

  @Override
  public void close() {
    file.close();
  }
}
