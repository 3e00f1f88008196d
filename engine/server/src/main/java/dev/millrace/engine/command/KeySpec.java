package dev.millrace.engine.command;

import java.util.List;

/**
 * The positions of a command's keys among its arguments; the command name has index 0.
 *
 * @param beginIndex fixed index of the first key; -1 if it is located by {@code keyword} or unknown
 * @param keyword the keyword that precedes the first key, or empty
 * @param keywordFrom index at which the keyword search starts (negative: from the end)
 * @param find how the remaining keys are found
 * @param lastKey for RANGE: the last key relative to the first (negative: from the end of the
 *     arguments)
 * @param step for RANGE and KEYNUM: distance from one key to the next
 * @param limit for RANGE with a negative last key: 2 means "the first half only", 0 no limit
 * @param flags Redis's key flags: RO, RW, OW, RM, access, update, insert, delete, not_key,
 *     incomplete, variable_flags
 * @param notes a remark shown by COMMAND INFO, or empty
 */
public record KeySpec(
    int beginIndex,
    String keyword,
    int keywordFrom,
    Find find,
    int lastKey,
    int step,
    int limit,
    List<String> flags,
    String notes) {

  /** How the keys after the first are found. */
  public enum Find {
    RANGE,
    KEYNUM,
    UNKNOWN
  }

  /**
   * Creates a spec with a key at every {@code step}-th argument from {@code first} to {@code last}.
   * A negative index counts from the end.
   */
  public static KeySpec range(int first, int last, int step, String... flags) {
    int relativeLast = last >= 0 ? last - first : last;
    return new KeySpec(first, "", 0, Find.RANGE, relativeLast, step, 0, List.of(flags), "");
  }

  /** Keys that follow a numkeys argument. */
  public static KeySpec counted(int countIndex, String notes, String... flags) {
    return new KeySpec(countIndex, "", 0, Find.KEYNUM, 0, 1, 0, List.of(flags), notes);
  }
}
