package dev.millrace.engine.following;

import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.recovery.CommandTrial;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Appends the master's replication stream to our own byte for byte (law L1), without applying it.
 * Only complete commands and transactions are appended, so our offset is always at a command or
 * transaction boundary.
 *
 * <p>Owned by: executor thread.
 */
public final class StreamIntake implements AutoCloseable {
  private static final int UNIT_BYTES = 4096;
  private static final int UNKNOWN = -1;
  private static final byte[] MULTI = lower("multi");
  private static final byte[] EXEC = lower("exec");
  private static final byte[] DISCARD = lower("discard");
  private static final byte[] SELECT = lower("select");
  private static final byte[] REPLCONF = lower("replconf");
  private static final byte[] GETACK = lower("getack");

  private final ReplicationStream stream;
  private final CommandTrial trial;
  private final Runnable acknowledge;
  private final StreamDecoder decoder;
  private final StreamDecoder.Target take = this::take;
  private final RequestBuffer unit = new RequestBuffer(UNIT_BYTES);
  private final Request unitBegin = new Request();
  private boolean inTransaction;

  // Both fields track SELECT commands. "database" covers the commands already appended to our
  // replication stream. "databaseInUnit" also covers the open transaction, which is not appended
  // until its EXEC.
  private int database = UNKNOWN;
  private int databaseInUnit = UNKNOWN;

  /**
   * Creates the intake.
   *
   * @param acknowledge run when the master sends REPLCONF GETACK
   */
  public StreamIntake(
      ReplicationStream stream, CommandLookup lookup, CommandTrial trial, Runnable acknowledge) {
    this.trial = trial;
    this.stream = stream;
    this.acknowledge = acknowledge;
    this.decoder = new StreamDecoder(lookup);
  }

  private static byte[] lower(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  /**
   * Resets the decoder to continue from the current end of our replication stream.
   *
   * @param selected the database selected at that offset, or -1 if unknown
   */
  public void begin(int selected) {
    database = selected;
    restart();
  }

  /**
   * Discards input that is not in our replication stream yet. The master resends it after the
   * reconnect.
   */
  public void restart() {
    decoder.restart();
    unit.clear();
    inTransaction = false;
    databaseInUnit = database;
  }

  /**
   * Processes the next bytes.
   *
   * @throws IOException if they are not valid commands, which makes the link unusable
   */
  public void take(byte[] bytes, int length) throws IOException {
    decoder.decode(bytes, 0, length, take);
  }

  private void take(Request request) throws IOException {
    StreamDecoder.requireSupported(request, trial);
    if (request.is(0, SELECT) && request.argc() == 2) {
      databaseInUnit = databaseOf(request);
    } else if (request.is(0, MULTI)) {
      inTransaction = true;
    } else if (request.is(0, EXEC) || request.is(0, DISCARD)) {
      inTransaction = false;
    } else if (request.is(0, REPLCONF) && request.argc() > 1 && request.is(1, GETACK)) {
      acknowledge.run();
    }
    if (inTransaction) {
      unit.add(request);
      return;
    }
    database = databaseInUnit;
    if (unit.count() > 0) {
      unit.select(0, unitBegin);
      stream.appendFromMaster(unitBegin.wireAddress(), unit.filled(), database);
      unit.clear();
    }
    stream.appendFromMaster(request.wireAddress(), request.wireLength(), database);
  }

  private static int databaseOf(Request select) throws IOException {
    try {
      return Integer.parseInt(select.text(1));
    } catch (NumberFormatException e) {
      throw new IOException("the master selected the invalid database '" + select.text(1) + "'", e);
    }
  }

  @Override
  public void close() {
    decoder.close();
    unit.close();
  }
}
