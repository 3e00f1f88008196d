package dev.millrace.tools.compare;

import org.jspecify.annotations.Nullable;

/**
 * A key whose two readings did not match. A write may have come between them, so it is read again
 * until they match, stay as they are, or have changed too often.
 *
 * <p>Owned by: one thread.
 */
final class Suspect {
  /** So many that a key that alternates between two values does not look stable by chance. */
  private static final int STABLE_ROUNDS = 12;

  private static final int CHANGES_MAX = 10;

  private Reading one;
  private Reading other;
  private int stableRounds;
  private int changes;

  Suspect(Reading one, Reading other) {
    this.one = one;
    this.other = other;
  }

  String key() {
    return one.key;
  }

  void update(Reading first, Reading second) {
    // While a key is missing on one side or has another type, changes of its value do not matter.
    boolean isStable =
        first.type.equals(second.type)
            ? first.isSameAs(one) && second.isSameAs(other)
            : first.type.equals(one.type) && second.type.equals(other.type);
    stableRounds = isStable ? stableRounds + 1 : 0;
    changes += isStable ? 0 : 1;
    one = first;
    other = second;
  }

  /**
   * Returns the final result, or null if the key must be read again.
   *
   * @param wasQuiet whether neither side had a write during the last round
   */
  Differences.@Nullable Finding conclusion(Differences differences, boolean wasQuiet) {
    Differences.Finding found = differences.between(one, other);
    if (found.verdict() == Verdict.EQUAL
        || found.verdict() == Verdict.DOCUMENTED
        || (found.verdict() == Verdict.EXPIRES_LATER && stableRounds > 0)
        || stableRounds >= (wasQuiet ? 2 : STABLE_ROUNDS)) {
      return found;
    }
    return changes < CHANGES_MAX ? null : Differences.Finding.CHANGING;
  }
}
