package dev.millrace.engine.following.delay;

import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.recovery.stream.StreamBatch;
import dev.millrace.engine.recovery.stream.TransactionHead;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Appends the master's replication stream to our own byte for byte (law L1), without applying it.
 * Only complete commands and transactions are appended, so our offset is always at a command or
 * transaction boundary.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamIntake {
  private static final byte[] SELECT = "select".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] REPLCONF = "replconf".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] GETACK = "getack".getBytes(StandardCharsets.US_ASCII);

  private final Runnable acknowledge;
  private final StreamBatch.ByteSink append;
  private final Request request = new Request();

  // The database selected at the end of our replication stream, or -1 if unknown.
  private int database = -1;

  // The same at the end of the unit that is being read, which may yet turn out to be invalid.
  private int selectedInUnit;

  /**
   * Creates the intake.
   *
   * @param acknowledge run when the master sends REPLCONF GETACK
   */
  public StreamIntake(ReplicationStream stream, Runnable acknowledge) {
    this.acknowledge = acknowledge;
    this.append = (address, bytes) -> stream.appendFromMaster(address, bytes, database);
  }

  /**
   * Continues from the current end of our replication stream.
   *
   * @param selected the database selected at that offset, or -1 if unknown
   */
  void begin(int selected) {
    database = selected;
  }

  /** Appends the rest of a batch. */
  void take(StreamBatch batch) throws IOException {
    while (!batch.isApplied()) {
      int end = batch.endOfUnit(batch.next());
      selectedInUnit = database;
      TransactionHead head = batch.head();
      if (head != null) {
        head.decode(commands -> read(commands, commands.end()));
      }
      read(batch, end);
      database = selectedInUnit;
      batch.advanceTo(end, append);
    }
  }

  private void read(StreamBatch batch, int end) throws IOException {
    for (int i = batch.next(); i < end; i++) {
      batch.select(i, request);
      if (request.is(0, SELECT) && request.argc() == 2) {
        selectedInUnit = databaseOf(request);
      } else if (request.is(0, REPLCONF) && request.argc() > 1 && request.is(1, GETACK)) {
        acknowledge.run();
      }
    }
  }

  private static int databaseOf(Request select) throws IOException {
    try {
      return Integer.parseInt(select.text(1));
    } catch (NumberFormatException e) {
      throw new IOException("the master selected the invalid database '" + select.text(1) + "'", e);
    }
  }
}
