package dev.millrace.aof.check;

import dev.millrace.aof.core.CheckedFile;
import dev.millrace.aof.core.Verification;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a file before it is sent (law L8), in steps, so that no thread is occupied for long.
 *
 * <p>A complete file is verified once, and replicas that return together share its steps. The
 * result for the open segment cannot be shared, because that file keeps changing.
 *
 * <p>Owned by: one thread at a time, never the executor.
 */
public final class SendCheck {
  private static final long STEP_BYTES = 4 << 20;

  /** Which files are read. The length of every file is checked. */
  public enum Scope {
    COMPLETE_FILES,
    ALL_FILES
  }

  private final FileChecks checks;
  private final CheckedFile file;
  private final Scope scope;
  private @Nullable Verification ofOpenSegment;

  public SendCheck(FileChecks checks, CheckedFile file, Scope scope) {
    this.checks = checks;
    this.file = file;
    this.scope = scope;
  }

  void complete() throws IOException {
    long read;
    do {
      read = step();
    } while (read > 0);
  }

  /**
   * Returns the number of bytes read, or 0 if the check has ended.
   *
   * @throws IOException if the file is missing or corrupt
   */
  public long step() throws IOException {
    // In every step, because the file may have changed since a shared verification began.
    checks.check(file);
    long read = file.isBad() || file.content().bytes() == 0 ? 0 : read();
    if (file.isBad()) {
      throw new IOException(file.fileName() + " at offset " + file.start() + " " + file.problem());
    }
    return read;
  }

  private long read() throws IOException {
    if (file.content().isComplete()) {
      return readShared();
    }
    if (scope == Scope.COMPLETE_FILES) {
      return 0;
    }
    if (ofOpenSegment == null) {
      ofOpenSegment = checks.newVerification(file);
    }
    return advance(ofOpenSegment);
  }

  private long readShared() throws IOException {
    synchronized (file) {
      if (file.verifiedMillis() != CheckedFile.NEVER) {
        return 0;
      }
      Verification begun = file.swapUnfinished(null);
      Verification shared = begun == null ? checks.newVerification(file) : begun;
      long read = advance(shared);
      file.swapUnfinished(read > 0 ? shared : null);
      return read;
    }
  }

  private long advance(Verification verification) throws IOException {
    long read = verification.advance(STEP_BYTES);
    if (!verification.isDone()) {
      return read;
    }
    checks.recordResult(verification);
    return 0;
  }
}
