package dev.millrace.aof.append;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A synchronous AOF writer for tests. Each call returns only after its fsyncs, segment sealing and
 * ledger writes have finished.
 */
public final class DirectWriter {
  final LogWriter deferred;

  public DirectWriter(SegmentedLog log) throws IOException {
    deferred = LogWriter.open(LogFixture.catalogOf(log), offset -> null);
  }

  public void write(ByteBuffer bytes) throws IOException {
    deferred.write(bytes);
  }

  public void sync() throws IOException {
    deferred.syncer().fsync();
    complete();
  }

  public void checkpoint(int selectedDb) throws IOException {
    deferred.checkpoint(selectedDb);
    complete();
  }

  public void roll(int selectedDb) throws IOException {
    deferred.roll(selectedDb);
    complete();
  }

  public void finish(int selectedDb) throws IOException {
    deferred.finish(selectedDb);
    complete();
    abandon();
  }

  /** Like the two methods below, this postpones fsyncs and sealing until {@link #complete}. */
  public void requestSync() {
    deferred.syncer().fsync();
  }

  public void requestCheckpoint(int selectedDb) {
    deferred.checkpoint(selectedDb);
  }

  public void requestRoll(int selectedDb) throws IOException {
    deferred.roll(selectedDb);
  }

  public void raiseBarrier() throws IOException {
    deferred.raiseBarrier();
  }

  public void complete() throws IOException {
    runSteps();
    deferred.syncer().planCycle();
    runSteps();
  }

  private void runSteps() throws IOException {
    while (deferred.syncer().hasSteps()) {
      deferred.syncer().runStep();
    }
  }

  public void abandon() {
    deferred.syncer().close();
  }
}
