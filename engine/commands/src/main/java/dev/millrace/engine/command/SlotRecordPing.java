package dev.millrace.engine.command;

import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;

/**
 * The PINGs that carry the slot record and the sent keys of a cluster shard with voters. The
 * cluster plugin writes and reads both. Every replay keeps them in {@link Keyspace#shardState}, and
 * so does every RDB, so a dataset has those of its offset also after a restart, a full sync or a
 * rollback.
 *
 * <p>Stateless; any thread.
 */
public final class SlotRecordPing {
  private static final String SLOTS = "millrace:slots ";
  private static final String SENT = "millrace:sent ";
  private static final byte[] SLOTS_BYTES = SLOTS.getBytes(StandardCharsets.US_ASCII);
  private static final byte[] SENT_BYTES = SENT.getBytes(StandardCharsets.US_ASCII);
  private static final byte[] PING = "ping".getBytes(StandardCharsets.US_ASCII);

  private SlotRecordPing() {}

  /** The PING's argument for a record. */
  public static byte[] argument(String record) {
    return (SLOTS + record).getBytes(StandardCharsets.UTF_8);
  }

  /** The PING's argument for a list of sent keys. */
  public static byte[] sentKeysArgument(String keys) {
    return (SENT + keys).getBytes(StandardCharsets.UTF_8);
  }

  /** Stores the text in the keyspace, if this command of a replication stream carries one. */
  public static void replay(Request request, Keyspace keyspace) {
    if (request.argc() != 2 || !request.is(0, PING)) {
      return;
    }
    if (hasTag(request, SLOTS_BYTES)) {
      keyspace.shardState(keyspace.shardState().withSlotRecord(textAfter(request, SLOTS)));
    } else if (hasTag(request, SENT_BYTES)) {
      keyspace.shardState(keyspace.shardState().withSentKeys(textAfter(request, SENT)));
    }
  }

  private static boolean hasTag(Request ping, byte[] tag) {
    return ping.length(1) >= tag.length && Memory.equalAscii(ping.address(1), tag.length, tag);
  }

  private static String textAfter(Request ping, String tag) {
    return new String(ping.bytes(1), StandardCharsets.UTF_8).substring(tag.length());
  }
}
