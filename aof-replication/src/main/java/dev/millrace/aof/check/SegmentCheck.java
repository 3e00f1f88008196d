package dev.millrace.aof.check;

import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.ShellWord;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.integrity.AnnotatedLogException;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.integrity.CommandChecksum;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates one segment against the ledger at startup. Owned by: the recovery thread. */
public final class SegmentCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentCheck.class);

  private static final int REWRITTEN_BYTES = 1 << 20;

  private final SegmentStore store;
  private final SegmentChain.Link link;
  private final int wholeCrc;
  // End of the last complete command; computed only for the open segment.
  private final long wholeUnitsEnd;
  // The offset after the last non-zero byte. Trailing zeros stand for data that was lost or never
  // written.
  private final long bytesEnd;

  private SegmentCheck(
      SegmentStore store, SegmentChain.Link link, int wholeCrc, long wholeUnitsEnd, long bytesEnd) {
    this.store = store;
    this.link = link;
    this.wholeCrc = wholeCrc;
    this.wholeUnitsEnd = wholeUnitsEnd;
    this.bytesEnd = bytesEnd;
  }

  /**
   * Reads a segment in one pass. For a sealed segment, computes the checksum. For the open segment,
   * finds the end of the last complete command.
   */
  public static SegmentCheck read(
      SegmentStore store, SegmentChain.Link link, StreamScanner scanner, boolean open)
      throws IOException {
    long start = link.name().startOffset();
    if (!open) {
      try (SegmentFile file = SegmentFiles.open(store, link.name())) {
        int crc = Checksums.crc32c(file, link.end() - start);
        return new SegmentCheck(store, link, crc, link.end(), link.end());
      }
    }
    // The open segment is checksummed later, once its valid end is known.
    return withContent(
        store,
        link,
        content ->
            new SegmentCheck(
                store,
                link,
                0,
                start + scanner.wholeUnitsEnd(content),
                start + LostTail.lengthWithoutZeroTail(content)));
  }

  private interface ContentReader<T> {
    T of(MemorySegment content) throws IOException;
  }

  private static <T> T withContent(
      SegmentStore store, SegmentChain.Link link, ContentReader<T> reader) throws IOException {
    try (SegmentFile file = SegmentFiles.open(store, link.name());
        Arena arena = Arena.ofShared()) {
      return reader.of(file.map(arena, link.end() - link.name().startOffset()));
    }
  }

  public SegmentName name() {
    return link.name();
  }

  /** Returns the replication offset at which the file ends. */
  public long fileEnd() {
    return link.end();
  }

  public int wholeCrc() {
    return wholeCrc;
  }

  /**
   * Throws if this segment is corrupt. Do not call this for the last segment, where a crash may
   * have left a partly written command.
   */
  public void requireIntact(LedgerState state, StreamScanner scanner) throws IOException {
    LedgerRecord.Sealed seal = state.sealed(name().startOffset());
    if (seal != null && seal.end() == link.end() && seal.crc32c() == wholeCrc) {
      return;
    }
    List<LedgerRecord.Checkpoint> checkpoints = state.checkpoints(name().startOffset());
    LedgerRecord.Checkpoint mismatch = firstMismatch(checkpoints).orElse(null);
    if (mismatch != null) {
      throw damaged(mismatch.from(), "checksum mismatch in the bytes up to " + mismatch.offset());
    }
    if (seal != null) {
      throw damaged(checksummedEnd(state), "checksum mismatch in a sealed segment");
    }
    // No checksum covers the whole segment, so at least check that it consists of complete
    // commands.
    long units = withContent(store, link, scanner::wholeUnitsEnd);
    if (units < link.end() - name().startOffset()) {
      throw damaged(name().startOffset() + units, "no complete command");
    }
    OptionalLong torn = tail(checksummedEnd(state), link.end(), scanner).torn();
    if (torn.isPresent()) {
      throw damaged(torn.getAsLong(), "checksum mismatch in a command");
    }
  }

  private Optional<LedgerRecord.Checkpoint> firstMismatch(List<LedgerRecord.Checkpoint> checkpoints)
      throws IOException {
    return withContent(
        store,
        link,
        content -> {
          for (LedgerRecord.Checkpoint c : checkpoints) {
            long from = c.from() - name().startOffset();
            long to = c.offset() - name().startOffset();
            boolean inside = from >= 0 && from <= to && to <= content.byteSize();
            if (!inside || Checksums.crc32c(content, from, to) != c.crc32c()) {
              return Optional.of(c);
            }
          }
          return Optional.<LedgerRecord.Checkpoint>empty();
        });
  }

  /**
   * Returns the offset at which the last segment's valid data ends. Valid data consists of complete
   * commands that match their checksums, both those in the ledger and those in the stream ({@link
   * CommandChecksum}).
   *
   * <p>If fsynced data fails its checksum, this method throws, because a crash cannot explain that.
   * If fsynced data is missing, the result is less than {@link LedgerState#durable}, and the caller
   * decides whether to accept the loss.
   */
  public long openEnd(LedgerState state, StreamScanner scanner, List<String> report)
      throws IOException {
    long start = name().startOffset();
    long end = wholeUnitsEnd;
    LedgerRecord.Checkpoint mismatch = firstMismatch(state.checkpoints(start)).orElse(null);
    if (mismatch != null) {
      long trusted = Math.max(mismatch.from(), Math.min(state.durable(), mismatch.offset()));
      if (mismatch.offset() <= bytesEnd && mismatch.offset() <= state.durable()) {
        throw damaged(mismatch.from(), "checksum mismatch in the bytes up to " + mismatch.offset());
      }
      if (mismatch.offset() <= bytesEnd) {
        report.add("bytes from " + trusted + " to " + mismatch.offset() + " were torn by a crash");
        end = lastUnitEnd(Math.min(end, trusted), scanner);
      }
    }
    OptionalLong torn = tail(durableEnd(state), end, scanner).torn();
    if (torn.isPresent()) {
      report.add("the command at offset " + torn.getAsLong() + " was torn by a crash");
      end = lastUnitEnd(torn.getAsLong(), scanner);
    }
    if (end < state.durable() && state.durable() <= bytesEnd) {
      throw damaged(end, "no complete command in data that had been fsynced");
    }
    if (end < link.end() && isAnnotation(end - start)) {
      throw new AnnotatedLogException(name().fileName(), end);
    }
    return end;
  }

  /**
   * Returns the offsets of the commands that a power cut may have corrupted: they have no checksum,
   * and contain zeros that look like a lost disk sector. Searches only up to {@code end}.
   */
  public List<Long> doubtfulCommands(LedgerState state, StreamScanner scanner, long end)
      throws IOException {
    return tail(Math.max(checksummedEnd(state), durableEnd(state)), end, scanner).doubtful();
  }

  private TailCheck tail(long from, long end, StreamScanner scanner) throws IOException {
    long to = Math.min(end, link.end());
    if (from >= to) {
      return new TailCheck(OptionalLong.empty(), List.of());
    }
    return withContent(
        store,
        new SegmentChain.Link(name(), to),
        content -> TailCheck.of(store, name(), content, from, scanner));
  }

  /** Returns the end offset of the last fsynced checkpoint. That offset is a command boundary. */
  private long durableEnd(LedgerState state) {
    if (state.durable() >= link.end()) {
      return link.end();
    }
    return state.checkpoints(name().startOffset()).stream()
        .mapToLong(LedgerRecord.Checkpoint::offset)
        .filter(offset -> offset <= state.durable())
        .max()
        .orElse(name().startOffset());
  }

  private long lastUnitEnd(long offset, StreamScanner scanner) throws IOException {
    return name().startOffset()
        + withContent(store, new SegmentChain.Link(name(), offset), scanner::wholeUnitsEnd);
  }

  private long checksummedEnd(LedgerState state) {
    List<LedgerRecord.Checkpoint> checkpoints = state.checkpoints(name().startOffset());
    return checkpoints.isEmpty() ? name().startOffset() : checkpoints.getLast().offset();
  }

  private boolean isAnnotation(long position) throws IOException {
    return withContent(store, link, content -> content.get(ValueLayout.JAVA_BYTE, position) == '#');
  }

  /** Adds the segment's bytes before {@code end} to the given checksum. */
  public void wholeCrcUpTo(long end, CRC32C into) throws IOException {
    withContent(
        store,
        new SegmentChain.Link(name(), end),
        content -> {
          Checksums.update(into, content, 0, content.byteSize());
          return content;
        });
  }

  /**
   * Rewrites and fsyncs the bytes up to {@code end}. A killed server may have left some of them
   * only in the page cache. An fsync alone is not enough: if an earlier fsync failed, the kernel
   * skips the affected pages until they are written again.
   *
   * @param durable the offset up to which the bytes are known to be fsynced
   */
  public void rewriteAndFsync(long durable, long end) throws IOException {
    try (SegmentFile file = store.open(name().fileName())) {
      long at = Math.max(0, durable - name().startOffset());
      long last = end - name().startOffset();
      ByteBuffer bytes = ByteBuffer.allocateDirect(Math.clamp(last - at, 0, REWRITTEN_BYTES));
      while (at < last) {
        bytes.clear().limit((int) Math.min(REWRITTEN_BYTES, last - at));
        if (!file.readFully(bytes, at)) {
          throw new IOException(name() + " was truncated while it was being read");
        }
        file.write(bytes.flip(), at);
        at += bytes.limit();
      }
      file.sync();
    }
  }

  /**
   * Fsyncs the segment without rewriting it. Used when the disk is too full for {@link
   * #rewriteAndFsync}. If even the fsync fails for lack of space, logs a warning instead of
   * throwing.
   */
  public void fsyncIfPossible() throws IOException {
    try {
      store.sync(name().fileName());
    } catch (DiskFullException e) {
      LOG.warn("Cannot fsync {} until disk space is freed", name());
    }
  }

  /** Appends a checkpoint for the bytes between the last checkpoint and {@code end}. */
  public void checkpointTail(Ledger ledger, LedgerState state, long end, long now)
      throws IOException {
    long from = checksummedEnd(state);
    if (from >= end) {
      return;
    }
    int crc =
        withContent(
            store,
            new SegmentChain.Link(name(), end),
            content ->
                Checksums.crc32c(content, from - name().startOffset(), end - name().startOffset()));
    ledger.append(new LedgerRecord.Checkpoint(name().startOffset(), from, end, end, now, -1, crc));
  }

  private LogDamagedException damaged(long offset, String problem) {
    return new LogDamagedException(
        name().fileName(),
        offset,
        problem,
        "millrace aof truncate " + ShellWord.of(store.directory()) + " " + offset);
  }
}
