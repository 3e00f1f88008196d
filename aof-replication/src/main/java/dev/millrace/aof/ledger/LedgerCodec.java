package dev.millrace.aof.ledger;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes ledger records.
 *
 * <pre>
 *  0        4      5                                  (big endian)
 *  +--------+------+----------------------------+
 *  | CRC32C | kind | fields in their order       |
 *  +--------+------+----------------------------+
 *  CRC32C over everything after it; text is a 2-byte length and UTF-8.
 * </pre>
 *
 * <p>Records are not fsynced individually, so a power cut may leave invalid ones; {@link
 * RecordScan} tells that from corruption. Kind codes are never reused.
 */
public final class LedgerCodec {
  /** Maximum size of an encoded record. */
  static final int RECORD_BYTES_MAX = 4096;

  private static final int TEXT_BYTES = 1000;

  private LedgerCodec() {}

  public static byte[] encode(LedgerRecord record) {
    ByteBuffer to = ByteBuffer.allocate(RECORD_BYTES_MAX);
    to.putInt(0);
    switch (record) {
      case LedgerRecord.Started r -> kind(to, 1).putLong(r.offset()).putLong(r.millis());
      case LedgerRecord.Checkpoint r ->
          kind(to, 2)
              .putLong(r.segment())
              .putLong(r.from())
              .putLong(r.offset())
              .putLong(r.durable())
              .putLong(r.millis())
              .putInt(r.selectedDb())
              .putInt(r.crc32c());
      case LedgerRecord.Rolled r -> kind(to, 3).putLong(r.segment()).putLong(r.millis());
      case LedgerRecord.Sealed r ->
          kind(to, 4).putLong(r.segment()).putLong(r.end()).putLong(r.millis()).putInt(r.crc32c());
      case LedgerRecord.Retired r -> {
        kind(to, 5).putLong(r.segment()).putLong(r.end()).putLong(r.millis());
        text(to, r.reason());
      }
      case LedgerRecord.BaseAdopted r ->
          kind(to, 6).putLong(r.offset()).putLong(r.bytes()).putLong(r.millis()).putInt(r.crc32c());
      case LedgerRecord.BaseRetired r -> kind(to, 7).putLong(r.offset()).putLong(r.millis());
      case LedgerRecord.HistoryChanged r -> {
        kind(to, 8).putLong(r.offset()).putLong(r.millis());
        history(to, r.history());
      }
      case LedgerRecord.Resync r -> {
        ResyncDecision d = r.decision();
        kind(to, 13).putLong(r.millis());
        text(to, d.replica());
        text(to, d.outcome().name());
        text(to, d.rule().name());
        text(to, d.requestedId());
        to.putLong(d.requestedStart());
        text(to, d.explanation());
        text(to, d.setting());
        range(to, d.memory());
        range(to, d.log());
      }
      case LedgerRecord.ResyncEnded r -> {
        ResyncEnd e = r.end();
        kind(to, 14).putLong(r.millis());
        text(to, e.replica());
        to.putLong(e.bytes()).putLong(e.micros()).put((byte) (e.complete() ? 1 : 0));
      }
      case LedgerRecord.Cut r ->
          kind(to, 10)
              .putLong(r.segment())
              .putLong(r.offset())
              .putLong(r.lostBytes())
              .putLong(r.millis());
      case LedgerRecord.Restarted r -> kind(to, 11).putLong(r.offset()).putLong(r.millis());
      case LedgerRecord.StoppedCleanly r -> kind(to, 12).putLong(r.offset()).putLong(r.millis());
      case LedgerRecord.BeganEmpty r -> kind(to, 15).putLong(r.millis());
      case LedgerRecord.Shortened r ->
          text(kind(to, 16).putLong(r.offset()).putLong(r.millis()), r.limit().name());
      case LedgerRecord.PageCache r -> text(kind(to, 17).putLong(r.millis()), r.id());
      case LedgerRecord.IdsBegan r -> kind(to, 18).putLong(r.offset()).putLong(r.millis());
    }
    to.flip();
    to.putInt(0, checksum(to));
    byte[] bytes = new byte[to.remaining()];
    to.get(bytes);
    return bytes;
  }

  static boolean hasValidChecksum(ByteBuffer record) {
    return record.remaining() >= 5 && record.getInt(record.position()) == checksum(record);
  }

  /** Decodes a record; returns null if the bytes are invalid. */
  public static @Nullable LedgerRecord decode(ByteBuffer from) {
    if (!hasValidChecksum(from)) {
      return null;
    }
    try {
      from.getInt();
      return decodeFields(from);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      // The checksum is valid but the format is unknown, so a newer release wrote this record.
      return null;
    }
  }

  private static LedgerRecord decodeFields(ByteBuffer in) {
    int kind = in.get();
    return switch (kind) {
      case 1 -> new LedgerRecord.Started(in.getLong(), in.getLong());
      case 2 ->
          new LedgerRecord.Checkpoint(
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getInt(),
              in.getInt());
      case 3 -> new LedgerRecord.Rolled(in.getLong(), in.getLong());
      case 4 -> new LedgerRecord.Sealed(in.getLong(), in.getLong(), in.getLong(), in.getInt());
      case 5 -> new LedgerRecord.Retired(in.getLong(), in.getLong(), in.getLong(), text(in));
      case 6 -> new LedgerRecord.BaseAdopted(in.getLong(), in.getLong(), in.getLong(), in.getInt());
      case 7 -> new LedgerRecord.BaseRetired(in.getLong(), in.getLong());
      case 8 -> {
        long offset = in.getLong();
        long millis = in.getLong();
        yield new LedgerRecord.HistoryChanged(offset, millis, history(in));
      }
      // Both kinds are resync decisions. Kind 9 is the older format, which lacks the offset ranges
      // of the backlog and the AOF.
      case 9, 13 -> {
        long millis = in.getLong();
        String replica = text(in);
        ResyncDecision.Outcome outcome = ResyncDecision.Outcome.valueOf(text(in));
        ResyncDecision.Rule rule = ResyncDecision.Rule.valueOf(text(in));
        String requestedId = text(in);
        long requestedStart = in.getLong();
        String explanation = text(in);
        String setting = text(in);
        OffsetRange memory = kind == 9 ? null : range(in);
        OffsetRange log = kind == 9 ? null : range(in);
        yield new LedgerRecord.Resync(
            millis,
            new ResyncDecision(
                replica,
                outcome,
                rule,
                requestedId,
                requestedStart,
                explanation,
                setting,
                memory,
                log));
      }
      case 14 -> {
        long millis = in.getLong();
        String replica = text(in);
        yield new LedgerRecord.ResyncEnded(
            millis, new ResyncEnd(replica, in.getLong(), in.getLong(), in.get() != 0));
      }
      case 10 -> new LedgerRecord.Cut(in.getLong(), in.getLong(), in.getLong(), in.getLong());
      case 11 -> new LedgerRecord.Restarted(in.getLong(), in.getLong());
      case 12 -> new LedgerRecord.StoppedCleanly(in.getLong(), in.getLong());
      case 15 -> new LedgerRecord.BeganEmpty(in.getLong());
      case 16 ->
          new LedgerRecord.Shortened(in.getLong(), in.getLong(), RetentionLimit.valueOf(text(in)));
      case 17 -> new LedgerRecord.PageCache(in.getLong(), text(in));
      case 18 -> new LedgerRecord.IdsBegan(in.getLong(), in.getLong());
      default -> throw new IllegalArgumentException("kind " + kind);
    };
  }

  /**
   * Encodes the replication IDs in this order:
   *
   * <ol>
   *   <li>the current ID
   *   <li>the previous ID, or {@code ""} if there is none
   *   <li>the previous ID's end offset, or -1
   *   <li>the {@code idIsOwn} flag
   *   <li>each older ID with its end offset
   * </ol>
   *
   * <p>Early Millrace releases write and read only the first three fields.
   */
  private static void history(ByteBuffer to, ReplicationHistory history) {
    text(to, history.id().toString());
    ReplicationId previous = history.previousId();
    text(to, previous == null ? "" : previous.toString());
    to.putLong(history.previousValidUpTo());
    to.put((byte) (history.idIsOwn() ? 1 : 0));
    for (ReplicationHistory.Earlier each : history.earlier().stream().skip(1).toList()) {
      text(to, each.id().toString());
      to.putLong(each.validUpTo());
    }
  }

  private static ReplicationHistory history(ByteBuffer from) {
    ReplicationId id = ReplicationId.parse(text(from));
    List<ReplicationHistory.Earlier> earlier = new ArrayList<>();
    String previous = text(from);
    long validUpTo = from.getLong();
    if (!previous.isEmpty()) {
      earlier.add(new ReplicationHistory.Earlier(ReplicationId.parse(previous), validUpTo));
    }
    boolean own = from.hasRemaining() && from.get() != 0;
    while (from.hasRemaining()) {
      earlier.add(new ReplicationHistory.Earlier(ReplicationId.parse(text(from)), from.getLong()));
    }
    return new ReplicationHistory(id, earlier, own);
  }

  /** Encodes a range as two offsets, or null as -1, -1. */
  private static void range(ByteBuffer to, @Nullable OffsetRange range) {
    to.putLong(range == null ? -1 : range.start()).putLong(range == null ? -1 : range.end());
  }

  private static @Nullable OffsetRange range(ByteBuffer from) {
    long start = from.getLong();
    long end = from.getLong();
    return start < 0 ? null : new OffsetRange(start, end);
  }

  private static ByteBuffer kind(ByteBuffer to, int kind) {
    return to.put((byte) kind);
  }

  private static void text(ByteBuffer to, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    // Truncate long text to limit the record size (law L7). The start of the text matters most.
    int length = Math.min(bytes.length, TEXT_BYTES);
    to.putShort((short) length).put(bytes, 0, length);
  }

  private static String text(ByteBuffer from) {
    byte[] bytes = new byte[Short.toUnsignedInt(from.getShort())];
    from.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static int checksum(ByteBuffer record) {
    CRC32C crc = new CRC32C();
    crc.update(record.duplicate().position(record.position() + 4));
    return (int) crc.getValue();
  }
}
