package dev.millrace.aof.transfer;

import dev.millrace.aof.fetch.SegmentOffer;
import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a replica fetches the segment that precedes its own AOF, which begins at {@code end}. It asks
 * first, because its retention may have no room for the segment.
 *
 * <pre>
 *   REPLCONF segment-before ‹end›   +‹start› ‹stored bytes› ‹age in ms›, or +NONE
 *   PSYNC ‹ID› ‹end + 1› SEGMENT    newlines while the segment is verified
 *       [‹times up to› [‹from›      +‹start› ‹stored bytes› ‹age in ms› [ZSTD] [REST], or +NONE
 *       [‹bytes held› [ZSTD]]]]     +‹offset› ‹ms› ‹origin›, for each time that is recorded
 *                                   :‹CRC-32C of the plain bytes›
 *                                   the stored bytes
 *                                   newlines while the next one is verified
 *                                   +OK
 * </pre>
 *
 * <p>The times are those from {@code start} up to the given offset, or else up to {@code end - 1}.
 * Nothing before {@code from} is sent. {@code REST} confirms that the stored bytes which the
 * replica holds are left out. After {@code ZSTD}, the bytes come as a compressed stream, in chunks
 * that each follow a line {@code $‹length›}.
 *
 * <p>The second request is a PSYNC, so that only a user who may read the stream gets a segment.
 */
public final class SegmentProtocol {
  public static final String DESCRIBE = "segment-before";
  public static final String SEND = "segment";
  public static final String NONE = "NONE";
  public static final String ZSTD = "ZSTD";

  private static final String REST = "REST";
  private static final String LATE = "LATE";

  /** Of an offer and of a time. A later release may add more. */
  private static final int FIELDS = 3;

  private SegmentProtocol() {}

  /** Formats an offer, without the leading {@code +}. */
  public static String text(SegmentOffer offer) {
    return offer.start() + " " + offer.storedBytes() + " " + offer.ageMillis();
  }

  static String line(SegmentOffer offer, boolean isInChunks, boolean isRest) {
    return "+" + text(offer) + (isInChunks ? " " + ZSTD : "") + (isRest ? " " + REST : "") + "\r\n";
  }

  /** Whether only the rest of this offer's segment follows. */
  public static boolean isRest(String offerLine) throws IOException {
    return List.of(fields(offerLine)).contains(REST);
  }

  /** Whether the segment of this offer comes in compressed chunks. */
  public static boolean isInChunks(String offerLine) throws IOException {
    return List.of(fields(offerLine)).contains(ZSTD);
  }

  static String chunkLine(int bytes) {
    return "$" + bytes + "\r\n";
  }

  public static int parseChunk(String line) throws IOException {
    if (!line.matches("\\$[1-9]\\d{0,8}")) {
      throw unexpected(line);
    }
    return Integer.parseInt(line.substring(1));
  }

  static String checksumLine(int crc32c) {
    return ":" + crc32c + "\r\n";
  }

  static String line(TimeMark mark) {
    String origin =
        switch (mark.origin()) {
          case MASTER -> "MASTER";
          case RECEIPT -> "RECEIPT";
          // In a field of its own, because the replica may not know that origin.
          case LATE_RECEIPT -> "RECEIPT " + LATE;
        };
    return "+" + mark.offset() + " " + mark.millis() + " " + origin + "\r\n";
  }

  /** Parses an offer; null if the master has none. */
  public static @Nullable SegmentOffer parseOffer(String line, long end) throws IOException {
    if (line.equals("+" + NONE)) {
      return null;
    }
    String[] fields = fields(line);
    try {
      return new SegmentOffer(
          Long.parseLong(fields[0]), end, Long.parseLong(fields[1]), Long.parseLong(fields[2]));
    } catch (IllegalArgumentException e) {
      throw unexpected(line);
    }
  }

  /** Whether this line ends the times. */
  public static boolean isChecksum(String line) {
    return line.matches(":-?\\d{1,10}");
  }

  /** Requires {@link #isChecksum}. */
  public static int parseChecksum(String line) {
    return Integer.parseInt(line.substring(1));
  }

  public static TimeMark parseMark(String line) throws IOException {
    String[] fields = fields(line);
    try {
      boolean isLate = fields.length > 3 && fields[3].equals(LATE);
      return new TimeMark(
          Long.parseLong(fields[0]),
          Long.parseLong(fields[1]),
          isLate ? TimeMark.Origin.LATE_RECEIPT : TimeMark.Origin.valueOf(fields[2]));
    } catch (IllegalArgumentException e) {
      throw unexpected(line);
    }
  }

  public static void requireEnd(String line) throws IOException {
    if (!line.equals("+OK")) {
      throw unexpected(line);
    }
  }

  private static String[] fields(String line) throws IOException {
    String[] fields = line.startsWith("+") ? line.substring(1).split(" ", -1) : new String[0];
    if (fields.length < FIELDS) {
      throw unexpected(line);
    }
    return fields;
  }

  private static IOException unexpected(String line) {
    return new IOException("the master replied " + line);
  }
}
