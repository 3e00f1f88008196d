package dev.millrace.engine.changes;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * What one read or claim has changed in a consumer group, as a record of the {@link GroupsJournal}.
 *
 * <pre>
 *   "delivery" history group consumer numbers
 *   numbers = last ID (16 bytes), seen time (8), active time (8), and for each entry: ID (16), time (8), count (8)
 * </pre>
 *
 * @param history the replication ID that the offsets belong to
 * @param last the group's last delivered ID
 */
@SuppressWarnings("ArrayRecordComponent") // Deliveries are never compared.
record Delivery(
    String history,
    byte[] group,
    byte[] consumer,
    ChangeId last,
    long seenMillis,
    long activeMillis,
    List<Pending> entries) {
  private static final String TAG = "delivery";
  private static final int UNIT_BYTES = 4 * Long.BYTES;

  /**
   * An entry of the consumer.
   *
   * @param count how often it was delivered, or {@link #DROPPED}
   */
  record Pending(ChangeId id, long millis, long count) {
    static final long DROPPED = -1;
  }

  static boolean isOne(List<byte[]> record) {
    return StreamArguments.at(record, 0).equals(TAG);
  }

  List<byte[]> encode() {
    ByteBuffer numbers = ByteBuffer.allocate(UNIT_BYTES * (1 + entries.size()));
    put(numbers, last).putLong(seenMillis).putLong(activeMillis);
    entries.forEach(entry -> put(numbers, entry.id).putLong(entry.millis).putLong(entry.count));
    return List.of(
        StreamArguments.bytes(TAG),
        StreamArguments.bytes(history),
        group,
        consumer,
        numbers.array());
  }

  static Delivery decode(List<byte[]> record) {
    ByteBuffer numbers = ByteBuffer.wrap(record.get(4));
    ChangeId last = id(numbers);
    long seenMillis = numbers.getLong();
    long activeMillis = numbers.getLong();
    List<Pending> entries = new ArrayList<>();
    while (numbers.hasRemaining()) {
      entries.add(new Pending(id(numbers), numbers.getLong(), numbers.getLong()));
    }
    String history = StreamArguments.text(record.get(1));
    return new Delivery(
        history, record.get(2), record.get(3), last, seenMillis, activeMillis, entries);
  }

  private static ByteBuffer put(ByteBuffer to, ChangeId id) {
    return to.putLong(id.offset()).putLong(id.sequence());
  }

  private static ChangeId id(ByteBuffer from) {
    return new ChangeId(from.getLong(), from.getLong());
  }
}
