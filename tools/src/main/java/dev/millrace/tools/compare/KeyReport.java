package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.bucket.Progress;
import java.io.PrintWriter;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/**
 * Prints and counts the results of a comparison by keys.
 *
 * <p>Owned by: one thread.
 */
final class KeyReport {
  /** Every key that differs is named, and this many for each other verdict. */
  private static final int NAMED_MAX = 100;

  private final PrintWriter out;
  private final Progress progress;
  private final Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);
  private final Verdict libraries;
  private final String coverage;
  private long delayMillisMax;

  /**
   * Creates an empty report.
   *
   * @param libraries the verdict on the function libraries
   * @param coverage see {@link Coverage}
   */
  KeyReport(PrintWriter out, Verdict libraries, String coverage) {
    this.libraries = libraries;
    this.out = out;
    this.coverage = coverage;
    this.progress = new Progress(line -> out.printf("%s%n", line).flush());
  }

  void add(int database, String key, Differences.Finding found) {
    Verdict verdict = found.verdict();
    long count = counts.merge(verdict, 1L, Long::sum);
    delayMillisMax = Math.max(delayMillisMax, found.delayMillis());
    if (verdict == Verdict.DIFFERENT || (verdict != Verdict.EQUAL && count <= NAMED_MAX)) {
      out.printf(
          "%s: '%s' of database %d: %s%n",
          verdict.label, printable(key), database, printable(found.reason()));
    }
  }

  private static String printable(String bytes) {
    return KeyText.of(bytes.getBytes(ISO_8859_1));
  }

  void showProgress() {
    progress.add(1, _ -> "so far: " + totals());
  }

  /** Prints the totals, and returns the exit code. */
  int finish() {
    if (count(Verdict.EXPIRES_LATER) > 0) {
      out.println(
          "note: Redis before 7.0 replicates TTLs, not times. A key that is written during a full"
              + " sync expires later on any replica, by up to the duration of that sync");
    }
    if (count(Verdict.DIFFERENT) > 0 || libraries == Verdict.DIFFERENT) {
      return conclude("different", CompareCommand.DIFFERENT);
    }
    if (count(Verdict.NOT_COMPARED) > 0 || libraries == Verdict.NOT_COMPARED) {
      return conclude("incomplete", CompareCommand.INCOMPLETE);
    }
    return count(Verdict.EXPIRES_LATER) > 0
        ? conclude("later expiries", CompareCommand.INCOMPLETE)
        : conclude("equal", 0);
  }

  private int conclude(String verdict, int exitCode) {
    out.println(verdict + ": " + totals() + LibraryComparison.summary(libraries) + coverage);
    return exitCode;
  }

  private String totals() {
    return count(Verdict.EQUAL)
        + " keys match"
        + ifAny(Verdict.DIFFERENT, "do not")
        + ifAny(Verdict.DOCUMENTED, "with a documented difference")
        + ifAny(
            Verdict.EXPIRES_LATER,
            String.format(
                Locale.ROOT,
                "have equal values but expire up to %.1f s later",
                delayMillisMax / 1e3))
        + ifAny(Verdict.NOT_COMPARED, "not compared");
  }

  private String ifAny(Verdict verdict, String text) {
    return count(verdict) == 0 ? "" : ", " + count(verdict) + " " + text;
  }

  private long count(Verdict verdict) {
    return counts.getOrDefault(verdict, 0L);
  }
}
