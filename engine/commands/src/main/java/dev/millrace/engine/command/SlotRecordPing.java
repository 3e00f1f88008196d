package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;

/**
 * The PING that carries the slot record of a cluster shard with voters. The cluster plugin writes
 * and reads the record. Every replay keeps it in {@link Keyspace#slotRecord}, and so does every
 * RDB, so a dataset has the record of its offset also after a restart, a full sync or a rollback.
 *
 * <p>Stateless; any thread.
 */
public final class SlotRecordPing {
  private static final String TAG = "millrace:slots ";
  private static final byte[] TAG_BYTES = TAG.getBytes(StandardCharsets.US_ASCII);
  private static final byte[] PING = "ping".getBytes(StandardCharsets.US_ASCII);

  private SlotRecordPing() {}

  /** The PING's argument for a record. */
  public static byte[] argument(String record) {
    return (TAG + record).getBytes(StandardCharsets.UTF_8);
  }

  /** Stores the record in the keyspace, if this command of a replication stream carries one. */
  public static void replay(Request request, Keyspace keyspace) {
    if (request.argc() == 2
        && request.is(0, PING)
        && request.length(1) > TAG_BYTES.length
        && Memory.equalAscii(request.address(1), TAG_BYTES.length, TAG_BYTES)) {
      keyspace.slotRecord(
          new String(request.bytes(1), StandardCharsets.UTF_8).substring(TAG.length()));
    }
  }
}
