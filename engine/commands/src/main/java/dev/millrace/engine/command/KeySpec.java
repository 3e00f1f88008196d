package dev.millrace.engine.command;

import java.util.List;

/**
 * The positions of a command's keys among its arguments. The command name has index 0.
 *
 * @param beginIndex the index of the first key; -1 if the key follows a keyword, or if its position
 *     is unknown
 * @param keyword the keyword that precedes the first key, or empty
 * @param keywordFrom the index at which the search for the keyword starts; a negative index counts
 *     from the end
 * @param find how the remaining keys are found
 * @param lastKey for RANGE, the distance from the first key to the last; a negative value counts
 *     from the end of the arguments instead
 * @param step for RANGE and KEYNUM, the distance from one key to the next
 * @param limit applies to RANGE if {@code lastKey} is negative. A limit of 2 means that only the
 *     first half of the remaining arguments are keys, as in XREAD. 0 means no limit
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
