package dev.millrace.aof.directory;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.integrity.Checksum;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The index file stored next to each segment or base snapshot in a backup. It holds checksums,
 * times and replication IDs, which a server would keep in its ledger. An index is append-only, so
 * it can be copied safely while the backup is still running.
 *
 * <p>A record has 36 bytes: the type (4 bytes), the fields a, b and c (8 each), the field d (4),
 * and a CRC-32C of all these (4). The meaning of the fields depends on the type:
 *
 * <pre>
 * 1 header          a: branch, b: ownFrom (see the parameters below)
 * 2 replication ID  a: offset, b to d: the ID
 * 3 checksum        a: start offset, b: end offset, d: CRC-32C of that range
 * 4 time            a: offset, b: milliseconds, d: origin of the timestamp
 * 5 sealed          no fields; the segment is complete, and the next segment exists
 * </pre>
 *
 * @param branch the number of the file's branch. A branch is a part of the backup that holds one
 *     continuous replication stream. If the master's stream does not continue the current branch,
 *     the backup starts a new branch with a higher number
 * @param ownFrom the offset at which this branch diverges from an earlier one
 * @param ids the replication IDs, keyed by the offset at which each took effect
 * @param validBytes the length of the index, excluding a torn last record
 */
public record BackupIndex(
    long branch,
    long ownFrom,
    NavigableMap<Long, ReplicationId> ids,
    List<Checksum> checksums,
    List<TimeMark> marks,
    boolean sealed,
    long validBytes) {
  /** The suffix that turns a segment or base file name into the name of its index. */
  public static final String SUFFIX = ".index";

  private static final int RECORD_BYTES = 36;
  private static final int BODY_BYTES = 32;
  private static final int HEADER = 1;
  private static final int ID = 2;
  private static final int CHECKSUM = 3;
  private static final int TIME = 4;
  private static final int SEALED = 5;

  /** Encodes the header, which is the first record of every index. */
  public static byte[] header(long branch, long ownFrom) {
    return finish(begin(HEADER, branch).putLong(ownFrom));
  }

  /** Encodes a replication ID record. */
  public static byte[] of(long offset, ReplicationId id) {
    return finish(begin(ID, offset).put(HexFormat.of().parseHex(id.hex())));
  }

  /** Encodes a checksum record. */
  public static byte[] of(Checksum sum) {
    return finish(begin(CHECKSUM, sum.from()).putLong(sum.to()).putLong(0).putInt(sum.crc32c()));
  }

  /** Encodes a timestamp record. */
  public static byte[] of(TimeMark mark) {
    int origin = mark.origin() == TimeMark.Origin.MASTER ? 0 : 1;
    return finish(begin(TIME, mark.offset()).putLong(mark.millis()).putLong(0).putInt(origin));
  }

  /** Encodes the final index record, which marks the segment as complete. */
  public static byte[] seal() {
    return finish(begin(SEALED, 0));
  }

  private static ByteBuffer begin(int type, long first) {
    return ByteBuffer.allocate(RECORD_BYTES).putInt(type).putLong(first);
  }

  private static byte[] finish(ByteBuffer record) {
    byte[] bytes = new byte[RECORD_BYTES];
    record.get(0, bytes);
    ByteBuffer.wrap(bytes).putInt(BODY_BYTES, crc(bytes, 0));
    return bytes;
  }

  private static int crc(byte[] bytes, int at) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, at, BODY_BYTES);
    return (int) crc.getValue();
  }

  /**
   * Reads the index of the named file.
   *
   * @throws IOException if the index is unreadable, missing or corrupt
   */
  public static BackupIndex read(SegmentStore store, String indexed) throws IOException {
    String name = indexed + SUFFIX;
    if (!store.exists(name)) {
      throw new IOException(name + " is missing");
    }
    try (SegmentFile file = store.openToRead(name)) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
      if (!file.readFully(bytes, 0)) {
        throw new IOException(name + " was truncated while it was being read");
      }
      return parse(name, bytes.array());
    }
  }

  /** Parses an index from memory. The name is used only in error messages. */
  public static BackupIndex parse(String name, byte[] content) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(content);
    NavigableMap<Long, ReplicationId> ids = new TreeMap<>();
    List<Checksum> checksums = new ArrayList<>();
    List<TimeMark> marks = new ArrayList<>();
    boolean sealed = false;
    int at = 0;
    for (; at + RECORD_BYTES <= content.length; at += RECORD_BYTES) {
      if (bytes.getInt(at + BODY_BYTES) != crc(content, at)) {
        if (isZeroFrom(content, at + BODY_BYTES)) {
          // A power cut can leave zeros in place of the last records.
          break;
        }
        throw new IOException(name + " is corrupt: checksum mismatch at byte " + at);
      }
      long a = bytes.getLong(at + 4);
      long b = bytes.getLong(at + 12);
      int d = bytes.getInt(at + 28);
      switch (bytes.getInt(at)) {
        case HEADER -> {}
        case ID ->
            ids.put(
                a, new ReplicationId(HexFormat.of().formatHex(content, at + 12, at + BODY_BYTES)));
        case CHECKSUM -> checksums.add(new Checksum(a, b, d));
        case TIME ->
            marks.add(
                new TimeMark(a, b, d == 0 ? TimeMark.Origin.MASTER : TimeMark.Origin.RECEIPT));
        case SEALED -> sealed = true;
        default -> throw new IOException(name + " was written by a later version of Millrace");
      }
    }
    if (at == 0 || bytes.getInt(0) != HEADER) {
      throw new IOException(name + " is corrupt: it has no header");
    }
    return new BackupIndex(bytes.getLong(4), bytes.getLong(12), ids, checksums, marks, sealed, at);
  }

  private static boolean isZeroFrom(byte[] content, int from) {
    for (int i = from; i < content.length; i++) {
      if (content[i] != 0) {
        return false;
      }
    }
    return true;
  }

  /** Converts a backup's checksums to ledger records, for a server that starts from the backup. */
  public static List<LedgerRecord> asLedger(SegmentStore store) throws IOException {
    List<LedgerRecord> records = new ArrayList<>();
    for (SegmentName name : LogFiles.list(store).segments()) {
      if (store.exists(name.fileName() + SUFFIX)) {
        for (Checksum sum : read(store, name.fileName()).checksums) {
          records.add(
              new LedgerRecord.Checkpoint(
                  name.startOffset(), sum.from(), sum.to(), sum.to(), 0, -1, sum.crc32c()));
        }
      }
    }
    return records;
  }
}
