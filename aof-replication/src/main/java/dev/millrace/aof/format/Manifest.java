package dev.millrace.aof.format;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The list of files that a restart loads. It uses the file format of Redis 7, so that a stock
 * redis-server can open the directory. There is one line per file:
 *
 * <pre>
 *   file base-4096.rdb seq 2 type b
 *   file stream-00000000000000004096.aof seq 7 type i
 *   file stream-00000000000067112960.aof seq 8 type i
 * </pre>
 *
 * <p>At most one base comes first, followed by the segments after that base, with strictly
 * increasing sequence numbers. Older segments kept for replicas are not listed. Immutable.
 *
 * @param base the base snapshot, or null if there is none
 * @param baseSequence the base's sequence number, 0 without a base
 * @param segments the segments in order of offset
 * @param misread start offset of the newest segment after the base that stock Redis would apply to
 *     the wrong database (see {@code StockBarrier}), or {@link #NOT_MISREAD}
 */
public record Manifest(
    @Nullable BaseName base, long baseSequence, List<Entry> segments, long misread) {

  /**
   * The value of {@code misread} when stock Redis would apply every segment to the right database.
   */
  public static final long NOT_MISREAD = -1;

  // The prefix of a manifest line that deliberately stops stock Redis from starting. The line has a
  // fake file name with a slash, which Redis rejects. Redis prints the line, so the name tells the
  // operator what to do. All Millrace releases skip the line, because its type is h (obsolete
  // file).
  private static final String BARRIER = "file start-and-stop-Millrace-first/";
  private static final String BARRIER_END = " seq 1 type h";
  private static final String MISREAD = BARRIER + "no-SELECT-at-";

  /**
   * The line that is added to the manifest while new segments are not yet listed there. It makes
   * stock Redis refuse to start, instead of loading an incomplete AOF.
   */
  public static final String UNLISTED_LINE = BARRIER + "unlisted-segments" + BARRIER_END + "\n";

  /**
   * One listed segment.
   *
   * @param segment its name
   * @param sequence its sequence number
   */
  public record Entry(SegmentName segment, long sequence) {}

  public static final Manifest EMPTY = new Manifest(null, 0, List.of());

  public Manifest {
    segments = List.copyOf(segments);
    misread = base != null && misread < base.offset() ? NOT_MISREAD : misread;
  }

  /** Creates a manifest that stock Redis can load. */
  public Manifest(@Nullable BaseName base, long baseSequence, List<Entry> segments) {
    this(base, baseSequence, segments, NOT_MISREAD);
  }

  /** Returns the manifest's file name for the given AOF name. */
  public static String fileName(String logName) {
    return logName + ".manifest";
  }

  private static String temporaryName(String logName) {
    // Redis uses the same name for its temporary manifest. Redis and Millrace thus both ignore and
    // remove a leftover file.
    return "temp_" + fileName(logName);
  }

  public static boolean isTemporary(String fileName) {
    return fileName.startsWith("temp_") && fileName.endsWith(".manifest");
  }

  /** Returns a copy with the segment appended. */
  public Manifest plus(SegmentName segment) {
    List<Entry> all = new ArrayList<>(segments);
    all.add(new Entry(segment, nextSequence()));
    return withSegments(all);
  }

  public Manifest withSegments(List<Entry> others) {
    return new Manifest(base, baseSequence, others, misread);
  }

  /**
   * Returns a copy of this manifest that flags a segment as unsafe for stock Redis, which would
   * apply it to the wrong database.
   */
  public Manifest misreadAt(long segment) {
    boolean isNew = segment > misread && (base == null || segment >= base.offset());
    return isNew ? new Manifest(base, baseSequence, segments, segment) : this;
  }

  public long lastSegment() {
    return segments.isEmpty() ? -1 : segments.getLast().segment().startOffset();
  }

  /** Returns a copy in which {@code newBase} replaces the old base and all earlier segments. */
  public Manifest withBase(BaseName newBase) {
    List<Entry> after =
        segments.stream().filter(e -> e.segment().startOffset() >= newBase.offset()).toList();
    return new Manifest(newBase, baseSequence + 1, after, misread);
  }

  private long nextSequence() {
    return segments.isEmpty() ? 1 : segments.getLast().sequence() + 1;
  }

  /** Returns the content of the manifest file. */
  public String format() {
    StringBuilder text = new StringBuilder();
    if (base != null) {
      line(text, base.fileName(), baseSequence, 'b');
    }
    for (Entry entry : segments) {
      line(text, entry.segment().fileName(), entry.sequence(), 'i');
    }
    return misread == NOT_MISREAD ? text.toString() : text + misreadLine(misread);
  }

  public static String misreadLine(long segment) {
    return MISREAD + segment + BARRIER_END + "\n";
  }

  private static void line(StringBuilder text, String file, long sequence, char type) {
    text.append("file ").append(file).append(" seq ").append(sequence);
    text.append(" type ").append(type).append('\n');
  }

  /**
   * Parses the output of {@link #format}. Skips comment lines ({@code #}) and a stock server's
   * history entries ({@code type h}).
   *
   * @throws IllegalArgumentException naming the invalid line
   */
  public static Manifest parse(String stored) {
    String text = withoutTornBarrier(stored);
    long misread = NOT_MISREAD;
    BaseName base = null;
    long baseSequence = 0;
    List<Entry> segments = new ArrayList<>();
    if (!text.isEmpty() && !text.endsWith("\n")) {
      throw new IllegalArgumentException("the last line is truncated");
    }
    int number = 0;
    for (String line : text.lines().toList()) {
      number++;
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      String[] words = line.trim().split("\\s+");
      if (words.length != 6 || !words[0].equals("file") || !words[2].equals("seq")) {
        throw invalidLine(number, line);
      }
      long sequence = SegmentName.parseOffset(words[3], 0, words[3].length());
      if (sequence < 1 || !words[4].equals("type")) {
        throw invalidLine(number, line);
      }
      switch (words[5]) {
        case "b" -> {
          if (base != null) {
            throw new IllegalArgumentException("line " + number + " names a second base");
          }
          base = BaseName.parse(words[1]).orElse(null);
          baseSequence = sequence;
          if (base == null) {
            throw invalidLine(number, line);
          }
        }
        case "i" -> {
          SegmentName name = SegmentName.parse(words[1]).orElse(null);
          if (name == null) {
            throw invalidLine(number, line);
          }
          Entry last = segments.isEmpty() ? null : segments.getLast();
          if (last != null
              && (sequence <= last.sequence() || name.compareTo(last.segment()) <= 0)) {
            throw new IllegalArgumentException("line " + number + " is out of sequence");
          }
          segments.add(new Entry(name, sequence));
        }
        case "h" -> {
          if (line.startsWith(MISREAD) && line.endsWith(BARRIER_END)) {
            int end = line.length() - BARRIER_END.length();
            misread = Math.max(misread, SegmentName.parseOffset(line, MISREAD.length(), end));
          }
        }
        default -> throw invalidLine(number, line);
      }
    }
    return new Manifest(base, baseSequence, segments, misread);
  }

  /**
   * Removes an incomplete {@code StockBarrier} line from the end of the manifest. Those lines keep
   * stock Redis from loading the AOF. They are appended without an fsync, so a power cut can leave
   * one partly written.
   */
  private static String withoutTornBarrier(String text) {
    int end = text.indexOf(0) < 0 ? text.length() : text.indexOf(0);
    int start = text.lastIndexOf('\n', end - 1) + 1;
    String torn = text.substring(start, end);
    return start > 0 && (BARRIER.startsWith(torn) || torn.startsWith(BARRIER))
        ? text.substring(0, start)
        : text;
  }

  private static IllegalArgumentException invalidLine(int number, String line) {
    return new IllegalArgumentException("line " + number + " is invalid: " + line);
  }

  /** Reads an AOF's manifest; returns null if there is none. */
  public static @Nullable Manifest read(SegmentStore store, String logName)
      throws IOException, IllegalArgumentException {
    String text = textIn(store, logName);
    if (text == null) {
      return null;
    }
    Manifest manifest = parse(text);
    if (manifest.segments().isEmpty()) {
      // Millrace always lists at least one segment, so this manifest is corrupt. If recovery
      // accepted an empty manifest, it would mistake the base snapshot for a leftover file.
      throw new IllegalArgumentException("it lists no segment");
    }
    return manifest;
  }

  /** Whether the manifest file on disk matches this manifest exactly. */
  public boolean isStoredIn(SegmentStore store, String logName) throws IOException {
    return format().equals(textIn(store, logName));
  }

  private static @Nullable String textIn(SegmentStore store, String logName) throws IOException {
    if (!store.exists(fileName(logName))) {
      return null;
    }
    try (SegmentFile file = store.openToRead(fileName(logName))) {
      long size = file.size();
      if (size > 1 << 26) {
        throw new IllegalArgumentException("it is too large: " + size + " bytes");
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) size);
      if (!file.readFully(bytes, 0)) {
        throw new IOException("the manifest was truncated while it was being read");
      }
      return StandardCharsets.UTF_8.decode(bytes.flip()).toString();
    }
  }

  /**
   * Atomically replaces an AOF's manifest.
   *
   * <pre>
   * 1. write a temporary file      crash: the old manifest is valid; startup removes the leftover
   * 2. fsync it                    crash: the same
   * 3. rename it over the old one  crash: either the old or the new manifest, intact
   * 4. fsync the directory         the new manifest is durable
   * </pre>
   */
  public void write(SegmentStore store, String logName) throws IOException {
    write(store, logName, "");
  }

  /** The same, followed by {@code comment}: whole lines that begin with {@code #}. */
  public void write(SegmentStore store, String logName, String comment) throws IOException {
    store.rename(writeTemporary(store, logName, format() + comment), fileName(logName));
    store.syncDirectory();
  }

  /** Writes this manifest to a temporary file, fsyncs it, and returns the file's name. */
  public String writeTemporary(SegmentStore store, String logName) throws IOException {
    return writeTemporary(store, logName, format());
  }

  private static String writeTemporary(SegmentStore store, String logName, String text)
      throws IOException {
    String temporary = temporaryName(logName);
    store.delete(temporary);
    try (SegmentFile file = store.create(temporary)) {
      file.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
      file.sync();
    } catch (IOException e) {
      store.delete(temporary);
      throw e;
    }
    return temporary;
  }
}
