package dev.millrace.aof;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A synchronous AOF writer for tests. Each call returns only after its fsyncs, segment sealing and
 * ledger writes have finished.
 */
final class DirectWriter {
  /**
   * The underlying writer. A test can use it directly to postpone fsyncs and the sealing of
   * segments until {@link #complete} is called.
   */
  final LogWriter deferred;

  DirectWriter(SegmentedLog log) throws IOException {
    deferred = LogWriter.open(log.catalog(), offset -> null);
  }

  void write(ByteBuffer bytes) throws IOException {
    deferred.write(bytes);
  }

  void sync() throws IOException {
    deferred.syncer().fsync();
    complete();
  }

  void checkpoint(int selectedDb) throws IOException {
    deferred.checkpoint(selectedDb);
    complete();
  }

  void roll(int selectedDb) throws IOException {
    deferred.roll(selectedDb);
    complete();
  }

  void finish(int selectedDb) throws IOException {
    deferred.finish(selectedDb);
    complete();
    abandon();
  }

  void complete() throws IOException {
    runSteps();
    deferred.syncer().planCycle();
    runSteps();
  }

  private void runSteps() throws IOException {
    while (deferred.syncer().hasSteps()) {
      deferred.syncer().runStep();
    }
  }

  void abandon() {
    deferred.syncer().close();
  }
}
