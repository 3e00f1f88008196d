package dev.millrace.aof.resync;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The beginning of a base that a receiver holds, and so the position at which a transfer begins.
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
 * <p>A master sends no {@code +BASE} for a snapshot that it could not send again.
 *
 * @param position how many bytes of the file the receiver has, before any compression
 */
public record BasePart(BaseIdentity base, long position) {
  /** The name of the capability, and of the REPLCONF option. */
  public static final String OPTION = "resume-base";

  private static final String ANNOUNCEMENT = "+BASE ";
  private static final Pattern TEXT = Pattern.compile("([^:]+):(\\d{1,18})");

  /** The reverse of {@link #toString}; null for any other text. */
  public static @Nullable BasePart tryParse(String text) {
    Matcher fields = TEXT.matcher(text);
    BaseIdentity base = fields.matches() ? BaseIdentity.tryParse(fields.group(1)) : null;
    if (base == null) {
      return null;
    }
    long position = Long.parseLong(fields.group(2));
    return position <= base.bytes() ? new BasePart(base, position) : null;
  }

  /**
   * Reads the line that follows {@code +FULLRESYNC}.
   *
   * @param offset as {@code +FULLRESYNC} has named it
   * @param offered what the receiver has said that it holds
   * @return null if the line is not an announcement
   * @throws IOException if the bytes that follow would not fit what the receiver holds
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

  /** The master's line, with its end. */
  public String announcement() {
    return ANNOUNCEMENT + this + "\r\n";
  }

  /** Whether the transfer continues an earlier one. */
  public boolean isResumed() {
    return position > 0;
  }

  /** How much is still to be sent. */
  public long missingBytes() {
    return base.bytes() - position;
  }

  @Override
  public String toString() {
    return base + ":" + position;
  }
}
