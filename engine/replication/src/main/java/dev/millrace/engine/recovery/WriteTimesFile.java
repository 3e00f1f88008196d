package dev.millrace.engine.recovery;

import dev.millrace.aof.files.ScratchFile;
import dev.millrace.aof.files.Volume;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSearch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the AOF's file {@code ledger/times}, which holds {@link TimeMark}s in offset
 * order. Every record is kept at least as long as the segment that it describes.
 *
 * <pre>
 *   offset (8)  milliseconds (8)  origin (4)  CRC-32C of these 20 bytes (4)
 * </pre>
 *
 * <p>The file is not fsynced, and a corrupt record is skipped. If a record is lost, the time of
 * some writes becomes unknown, but no write gets a wrong time.
 *
 * <p>Threads: one writes; any thread or process may read.
 */
public final class WriteTimesFile implements ReplayTimes {
  private static final int RECORD_BYTES = 24;
  private static final int BODY_BYTES = 20;
  private static final int OBSOLETE_RECORDS_MIN = 4096;
  private static final int PAGE_RECORDS = 4096;

  private final Path path;

  /** Accesses the write times of the AOF in the given directory. */
  public WriteTimesFile(Path logDirectory) {
    path = logDirectory.resolve("ledger").resolve("times");
  }

  /** Reads up to {@code countMax} records, starting with the first at or after {@code offset}. */
  public List<TimeMark> read(long offset, int countMax) throws IOException {
    List<TimeMark> marks = new ArrayList<>();
    forEach(offset, countMax, marks::add);
    return marks;
  }

  /** Reads all records, and returns where they cross a time; see {@link TimeSearch#finish}. */
  public List<TimeSearch.Crossing> crossings(long millis, long nowMillis) throws IOException {
    TimeSearch search = new TimeSearch(millis);
    forEach(0, Integer.MAX_VALUE, mark -> search.add(0, mark));
    return search.finish(nowMillis);
  }

  private void forEach(long offset, int countMax, Consumer<TimeMark> action) throws IOException {
    int count = 0;
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
      ByteBuffer page = ByteBuffer.allocate(PAGE_RECORDS * RECORD_BYTES);
      long position = countBefore(file, offset) * RECORD_BYTES;
      while (count < countMax && file.read(page.clear(), position) >= RECORD_BYTES) {
        for (int at = 0;
            at + RECORD_BYTES <= page.position() && count < countMax;
            at += RECORD_BYTES) {
          TimeMark mark = decode(page, at);
          if (mark != null && mark.offset() >= offset) {
            action.accept(mark);
            count++;
          }
          position += RECORD_BYTES;
        }
      }
    } catch (NoSuchFileException _) {
      // Nothing has been recorded yet.
    }
  }

  /** The first record at or after an offset, or null. */
  public @Nullable TimeMark firstFrom(long offset) throws IOException {
    return read(offset, 1).stream().findFirst().orElse(null);
  }

  @Override
  public List<TimeMark> around(long offset) throws IOException {
    List<TimeMark> marks = read(offset, MARKS_MAX - 1);
    TimeMark before = lastBefore(TimeMark::offset, offset);
    if (before != null) {
      marks.addFirst(before);
    }
    return marks;
  }

  /**
   * Returns the last record before the given time, or null if there is none. If the clock has
   * jumped, this may be any place where the records cross that time.
   */
  public @Nullable TimeMark lastBefore(long millis) throws IOException {
    return lastBefore(TimeMark::millis, millis);
  }

  private @Nullable TimeMark lastBefore(ToLongFunction<TimeMark> field, long value)
      throws IOException {
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
      long count = countBefore(file, field, value);
      return count == 0 ? null : markAt(file, count - 1);
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  /**
   * Appends a record. If the file has records with a higher offset, they describe writes that have
   * since been discarded, so they are dropped first.
   *
   * @param retainedFrom the first offset that the AOF retains
   */
  public void append(TimeMark mark, long retainedFrom) throws IOException {
    Path ledger = Objects.requireNonNull(path.getParent());
    if (!Files.isDirectory(ledger)) {
      try {
        Files.createDirectory(ledger);
      } catch (FileAlreadyExistsException _) {
        // Harmless: the thread that writes the AOF's metadata created the directory first.
      }
    }
    try (FileChannel file =
        FileChannel.open(
            path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long count = countBefore(file, mark.offset() + 1);
      TimeMark discarded = markAt(file, count);
      if (discarded != null && mark.origin() != TimeMark.Origin.MASTER) {
        // Of the records at a divergence point, only the first dates writes that remain. The others
        // say that nothing was written until their time, which need not be true of the new master.
        long first = countBefore(file, mark.offset());
        if (first < count) {
          count = first + 1;
          discarded = null;
        }
      }
      file.truncate(count * RECORD_BYTES);
      if (discarded != null && discarded.millis() <= mark.millis()) {
        // The AOF was truncated, so the time records beyond its new end were just dropped. The
        // first of them also gave the time of some writes that remain. Keep that time by rewriting
        // the record with the AOF's new end offset.
        write(file, count++, new TimeMark(mark.offset(), discarded.millis(), discarded.origin()));
      }
      write(file, count++, mark);
      long obsolete = countBefore(file, retainedFrom);
      if (obsolete >= OBSOLETE_RECORDS_MIN && obsolete > count / 2) {
        keepFrom(file, obsolete * RECORD_BYTES);
      }
    }
  }

  /**
   * Records the end of a burst of writes that a crash has interrupted. Does nothing if {@code
   * millis} is too long after the last record, because records are then missing, or the time is not
   * that of a write.
   */
  public void endBurst(long end, long millis) throws IOException {
    TimeMark last = lastBefore(TimeMark::offset, Long.MAX_VALUE);
    if (last != null
        && last.offset() < end
        && Math.abs(millis - last.millis()) <= ReplayClock.ERROR_MILLIS_MAX) {
      append(new TimeMark(end, Math.max(millis, last.millis()), last.origin()), 0);
    }
  }

  /** Creates the file for a copy of the range {@code [from, to)} of another AOF. */
  public void copy(ReplayTimes source, long from, long to) throws IOException {
    List<TimeMark> marks = from < to ? source.around(from + 1) : List.of();
    if (marks.isEmpty()) {
      return;
    }
    Files.createDirectories(Objects.requireNonNull(path.getParent()));
    try (FileChannel file =
        FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (long count = 0; !marks.isEmpty(); marks = after(source, marks.getLast())) {
        for (TimeMark mark : marks) {
          long offset = Math.min(mark.offset(), to);
          write(file, count++, new TimeMark(offset, mark.millis(), mark.origin()));
          if (offset == to) {
            return;
          }
        }
      }
    }
  }

  private static List<TimeMark> after(ReplayTimes source, TimeMark last) throws IOException {
    return source.around(last.offset() + 1).stream().dropWhile(last::equals).toList();
  }

  /**
   * The offset up to which all records from {@code offset} on are times of receipt, or that offset.
   */
  public long receivedUpTo(long offset) throws IOException {
    long upTo = offset;
    for (List<TimeMark> marks = read(offset, MARKS_MAX);
        !marks.isEmpty();
        marks = read(upTo + 1, MARKS_MAX)) {
      for (TimeMark mark : marks) {
        if (mark.origin() == TimeMark.Origin.MASTER) {
          return upTo;
        }
        upTo = mark.offset();
      }
    }
    return upTo;
  }

  /**
   * Begins the records of a segment that is added before the AOF's first one.
   *
   * @param gapStart the records up to this offset belong to the files before a gap; -1 if none
   */
  public Older older(long gapStart) throws IOException {
    return new Older(gapStart);
  }

  /** Collects records in a temporary file, and then puts them into this one. */
  public final class Older implements AutoCloseable {
    private final long gapStart;
    private final long gapStartMillis;
    private @Nullable FileChannel file;
    private long count;
    private long lastOffset;

    private Older(long gapStart) throws IOException {
      this.gapStart = gapStart;
      TimeMark last = lastBefore(TimeMark::offset, gapStart + 1);
      this.gapStartMillis = last == null ? Long.MIN_VALUE : last.millis();
    }

    /** Adds the next record, in offset order. Any thread. */
    public void add(TimeMark mark) throws IOException {
      if (mark.offset() <= gapStart && mark.millis() <= gapStartMillis) {
        return;
      }
      if (file == null) {
        file = ScratchFile.open(path.getParent());
      }
      write(file, count++, mark);
      lastOffset = mark.offset();
    }

    /** Puts the records in place of those up to their last offset. Counts as writing the times. */
    public void prepend() throws IOException {
      if (file == null) {
        return;
      }
      Path merged = path.resolveSibling("times.older");
      try (FileChannel own =
              FileChannel.open(
                  path,
                  StandardOpenOption.CREATE,
                  StandardOpenOption.READ,
                  StandardOpenOption.WRITE);
          FileChannel copy = create(merged)) {
        copy(own, 0, countBefore(own, gapStart + 1) * RECORD_BYTES, copy);
        copy(file, 0, file.size(), copy);
        copy(own, countBefore(own, lastOffset + 1) * RECORD_BYTES, own.size(), copy);
        copy.force(false);
        Files.move(merged, path, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(merged);
      }
      Volume.of(path).syncDirectory(Objects.requireNonNull(path.getParent()));
    }

    @Override
    public void close() throws IOException {
      if (file != null) {
        file.close();
      }
    }
  }

  public void delete() throws IOException {
    Files.deleteIfExists(path);
  }

  private void keepFrom(FileChannel file, long position) throws IOException {
    Path shorter = path.resolveSibling("times.new");
    try (FileChannel copy = create(shorter)) {
      copy(file, position, file.size(), copy);
      copy.force(false);
    }
    Files.move(shorter, path, StandardCopyOption.ATOMIC_MOVE);
  }

  private static FileChannel create(Path temporary) throws IOException {
    return FileChannel.open(
        temporary,
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.WRITE);
  }

  private static void copy(FileChannel file, long from, long to, FileChannel copy)
      throws IOException {
    for (long at = from; at < to; ) {
      at += file.transferTo(at, to - at, copy);
    }
  }

  /**
   * Returns the number of records that precede {@code offset}. The binary search skips over corrupt
   * records.
   */
  private static long countBefore(FileChannel file, long offset) throws IOException {
    return countBefore(file, TimeMark::offset, offset);
  }

  private static long countBefore(FileChannel file, ToLongFunction<TimeMark> field, long value)
      throws IOException {
    long low = 0;
    long high = file.size() / RECORD_BYTES;
    while (low < high) {
      long middle = (low + high) >>> 1;
      long probe = middle;
      TimeMark mark = markAt(file, probe);
      while (mark == null && ++probe < high) {
        mark = markAt(file, probe);
      }
      if (mark != null && field.applyAsLong(mark) < value) {
        low = probe + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static @Nullable TimeMark markAt(FileChannel file, long index) throws IOException {
    ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
    return file.read(record, index * RECORD_BYTES) < RECORD_BYTES ? null : decode(record, 0);
  }

  private static @Nullable TimeMark decode(ByteBuffer bytes, int at) {
    if (bytes.getInt(at + BODY_BYTES) != crc(bytes, at)) {
      return null;
    }
    TimeMark.Origin origin =
        switch (bytes.getInt(at + 16)) {
          case 0 -> TimeMark.Origin.MASTER;
          case 2 -> TimeMark.Origin.LATE_RECEIPT;
          default -> TimeMark.Origin.RECEIPT;
        };
    return new TimeMark(bytes.getLong(at), bytes.getLong(at + 8), origin);
  }

  private static void write(FileChannel file, long index, TimeMark mark) throws IOException {
    ByteBuffer record =
        ByteBuffer.allocate(RECORD_BYTES).putLong(mark.offset()).putLong(mark.millis());
    record.putInt(
        switch (mark.origin()) {
          case MASTER -> 0;
          case RECEIPT -> 1;
          case LATE_RECEIPT -> 2;
        });
    record.putInt(crc(record, 0)).flip();
    while (record.hasRemaining()) {
      file.write(record, index * RECORD_BYTES + record.position());
    }
  }

  private static int crc(ByteBuffer bytes, int at) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate().clear().slice(at, BODY_BYTES));
    return (int) crc.getValue();
  }
}
