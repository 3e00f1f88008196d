package dev.millrace.engine.json.path;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.json.document.Budget;
import dev.millrace.engine.memory.Memory;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Evaluates the {@code =~} filter operator with RE2/J, which runs in time linear in the input.
 *
 * <p>Owned by: executor thread.
 */
final class Regexes {
  private static final int PATTERN_BYTES_MAX = 1024;
  private static final int SUBJECT_BYTES_MAX = 16 << 20;
  private static final int PROGRAM_SIZE_MAX = 10_000;
  private static final int PATTERNS_KEPT = 32;

  private static final int STEPS_PER_COMPILATION = 1 << 20;

  private static final java.util.regex.Pattern TOKEN =
      java.util.regex.Pattern.compile(
          "\\\\Q.*?(?:\\\\E|$)|\\\\.|\\[\\^?\\]?(?:\\[:\\^?\\w+:\\]|\\\\.|[^\\]])*+\\]|\\{(\\d{1,4})(?:,(\\d{0,4}))?\\}|.",
          java.util.regex.Pattern.DOTALL);

  private final Budget budget;
  private final Map<String, Pattern> compiled = new HashMap<>();

  Regexes(Budget budget) {
    this.budget = budget;
  }

  /** Whether the pattern matches any part of the subject. Both are UTF-8. */
  boolean find(long pattern, int patternBytes, long subject, int subjectBytes) {
    if (patternBytes > PATTERN_BYTES_MAX || subjectBytes > SUBJECT_BYTES_MAX) {
      throw new CommandError(
          "ERR a regular expression may have 1 KB, and the string that it tests 16 MB");
    }
    Pattern program =
        compile(new String(Memory.bytes(pattern, patternBytes), StandardCharsets.UTF_8));
    String text = new String(Memory.bytes(subject, subjectBytes), StandardCharsets.UTF_8);
    return program.matcher(new Metered(text, budget, program.programSize())).find();
  }

  /**
   * Charges the work budget for each character actually read, because matching often stops early.
   */
  private record Metered(String text, Budget budget, int steps) implements CharSequence {
    @Override
    public char charAt(int index) {
      budget.spend(steps);
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int from, int to) {
      return text.substring(from, to);
    }

    @Override
    public String toString() {
      return text;
    }
  }

  private Pattern compile(String source) {
    Pattern program = compiled.get(source);
    if (program != null) {
      return program;
    }
    budget.spend(STEPS_PER_COMPILATION);
    if (expandedSize(source) > PROGRAM_SIZE_MAX) {
      throw new CommandError("ERR the regular expression has too many repetitions");
    }
    try {
      program = Pattern.compile(source);
    } catch (PatternSyntaxException e) {
      throw new CommandError("ERR invalid regular expression: " + e.getDescription());
    }
    if (compiled.size() == PATTERNS_KEPT) {
      compiled.clear();
    }
    compiled.put(source, program);
    return program;
  }

  /**
   * Estimates a pattern's compiled size. RE2/J expands counted repetitions, so nested ones could
   * fill the heap.
   */
  private static long expandedSize(String source) {
    long[] sizes = new long[source.length() + 1];
    int depth = 0;
    long last = 0;
    java.util.regex.Matcher token = TOKEN.matcher(source);
    while (token.find() && sizes[depth] <= PROGRAM_SIZE_MAX) {
      if (token.group().equals("(")) {
        sizes[++depth] = 0;
      } else if (token.group().equals(")") && depth > 0) {
        last = Math.max(1, sizes[depth--]);
        sizes[depth] += last;
      } else if (token.group(1) != null) {
        String upperBound =
            token.group(2) == null || token.group(2).isEmpty() ? token.group(1) : token.group(2);
        long times = Math.max(1, Integer.parseInt(upperBound));
        sizes[depth] += last * (times - 1);
        last *= times;
      } else {
        last = 1;
        sizes[depth]++;
      }
    }
    return sizes[depth];
  }
}
