package dev.millrace.aof;

import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.transfer.TransferTarget;
import dev.millrace.backlog.BacklogReader;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A replica that may have the whole stream. */
class StubTarget implements TransferTarget {
  final CompletableFuture<BacklogReader> successor = new CompletableFuture<>();

  @Override
  public void caughtUp(BacklogReader reader) {
    successor.complete(reader);
  }

  @Override
  public void fail(String reason) {
    failByDefect(new AssertionError(reason));
  }

  @Override
  public void failByDefect(Throwable defect) {
    successor.completeExceptionally(defect);
  }

  @Override
  public long sendLimit() {
    return Long.MAX_VALUE;
  }

  @Override
  public @Nullable LinkCompression compression() {
    return null;
  }

  @Override
  public boolean hasAcknowledged() {
    return false;
  }

  @Override
  public boolean isCurrentLog(SegmentedLog log) {
    return true;
  }

  @Override
  public void progressed(long offset) {}

  @Override
  public void baseBegins() {}

  @Override
  public void baseEnded(boolean isComplete) {}

  @Override
  public boolean hasPriority() {
    return false;
  }

  @Override
  public long bytesReceived() {
    return 0;
  }

  @Override
  public boolean isClosed() {
    return false;
  }
}
