package dev.millrace.aof.resync;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The terms on which a returning replica takes a base first, and the stream that it has missed
 * afterwards. It sends them before PSYNC, as {@code REPLCONF base-first ‹auto or always›:‹base
 * bytes›:‹gap bytes›}. The master may then reply {@code +BASEFIRST ‹ID› ‹offset›}, and goes on as
 * in a full sync.
 *
 * @param isForced whether it wants the base even if that saves little
 * @param baseBytesMax the largest base for which its disk has room
 * @param gapBytesMax how much of the stream it can store for readers that will need all of it
 */
public record BaseFirstTerms(boolean isForced, long baseBytesMax, long gapBytesMax) {
  public static final String OPTION = "base-first";
  public static final String REPLY = "+BASEFIRST";

  /**
   * The option of a replica that has not loaded its dataset yet, and so can use only a base that
   * comes first. Otherwise the reply to its PSYNC is {@link #DECLINED}, which changes nothing.
   */
  public static final String ONLY_OPTION = "base-only";

  public static final String DECLINED = "+NOBASE";

  /**
   * Follows the terms, with the offset of a connected replica. It asks whether the base would come
   * first if it reconnected. The reply is the memory that the dataset takes, or {@link #DECLINED}.
   */
  public static final String QUERY_OPTION = "base-for";

  /**
   * The option, in the handshake and in each ACK, with the offset from which a replica has yet to
   * fetch the stream.
   */
  public static final String GAP_OPTION = "gap";

  /** Stands for the start of the gap of a replica that has none. */
  public static final long NO_GAP = Long.MAX_VALUE;

  // A later release may add fields.
  private static final Pattern TEXT =
      Pattern.compile("(auto|always):(\\d{1,18}):(\\d{1,18})(:.*)?");
  private static final long BYTES_MAX = 1L << 59;

  public BaseFirstTerms {
    baseBytesMax = Math.clamp(baseBytesMax, 0, BYTES_MAX);
    gapBytesMax = Math.clamp(gapBytesMax, 0, BYTES_MAX);
  }

  /** Returns null for any other text than that of {@link #text}. */
  public static @Nullable BaseFirstTerms tryParse(String text) {
    Matcher fields = TEXT.matcher(text);
    return fields.matches()
        ? new BaseFirstTerms(
            fields.group(1).equals("always"),
            Long.parseLong(fields.group(2)),
            Long.parseLong(fields.group(3)))
        : null;
  }

  public String text() {
    return (isForced ? "always:" : "auto:") + baseBytesMax + ":" + gapBytesMax;
  }
}
