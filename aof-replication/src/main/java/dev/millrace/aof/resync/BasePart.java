package dev.millrace.aof.resync;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a base snapshot, and says how many of its bytes a replica has already received. An
 * interrupted full sync resumes from that position, with this handshake:
 *
 * <pre>
 * replica: REPLCONF capa resume-base
 * replica: REPLCONF resume-base ‹id›-‹offset›-‹length›-‹crc32c›:‹position›     if it holds a part
 * replica: PSYNC …
 * master:  +FULLRESYNC ‹current id› ‹offset›
 * master:  +BASE ‹id›-‹offset›-‹length›-‹crc32c›:‹position›      the same, or any base at position 0
 * master:  $‹length − position› …                               or $EOF:‹mark› if it is compressed
 * </pre>
 *
 * <p>A master sends {@code +BASE} only if it can send the same snapshot again later. Without that
 * line, the transfer cannot be resumed. {@link BaseTrailer} has the format for a base that is still
 * being written.
 *
 * @param position how many bytes of the uncompressed file the receiver has
 */
public record BasePart(BaseIdentity base, long position) {
  /** The word used in both {@code REPLCONF capa resume-base} and {@code REPLCONF resume-base}. */
  public static final String OPTION = "resume-base";

  private static final String ANNOUNCEMENT = "+BASE ";
  private static final Pattern TEXT = Pattern.compile("([^:]+):(\\d{1,18})");

  /** Parses the output of {@link #toString}. Returns null for any other text. */
  public static @Nullable BasePart tryParse(String text) {
    Matcher fields = TEXT.matcher(text);
    BaseIdentity base = fields.matches() ? BaseIdentity.tryParse(fields.group(1)) : null;
    if (base == null) {
      return null;
    }
    long position = Long.parseLong(fields.group(2));
    return base.isProvisional() || position <= base.bytes() ? new BasePart(base, position) : null;
  }

  /**
   * Parses the line that follows {@code +FULLRESYNC}.
   *
   * @param offset the offset in the {@code +FULLRESYNC} reply
   * @param offered the partial base that the receiver asked to resume
   * @return null if the line is not a {@code +BASE} announcement
   * @throws IOException if the announcement is invalid, or resumes something that the receiver did
   *     not ask for
   */
  public static @Nullable BasePart announcedBy(String line, long offset, @Nullable BasePart offered)
      throws IOException {
    if (!line.startsWith(ANNOUNCEMENT)) {
      return null;
    }
    BasePart part = tryParse(line.substring(ANNOUNCEMENT.length()));
    if (part == null || part.base.offset() != offset) {
      throw new IOException(
          "the master sent an invalid announcement of its base at offset " + offset + ": " + line);
    }
    if (part.isResumed() && !part.equals(offered)) {
      throw new IOException(
          "the master resumes its base at %s, but was asked for %s"
              .formatted(part, offered == null ? "a whole one" : offered));
    }
    return part;
  }

  /** Returns the {@code +BASE} line that the master sends, including the CRLF. */
  public String announcement() {
    return ANNOUNCEMENT + this + "\r\n";
  }

  /** Whether the transfer continues an earlier one. */
  public boolean isResumed() {
    return position > 0;
  }

  /** How much is still to be sent; an estimate if the identity is provisional. */
  public long missingBytes() {
    return Math.max(0, base.bytes() - position);
  }

  @Override
  public String toString() {
    return base + ":" + position;
  }
}
