package dev.millrace.backlog;

import java.util.Arrays;

/** Copy-on-write add and remove for the small array of holds. Stateless and thread-safe. */
final class HoldSet {
  private HoldSet() {}

  static Hold[] with(Hold[] holds, Hold added) {
    Hold[] more = Arrays.copyOf(holds, holds.length + 1);
    more[holds.length] = added;
    return more;
  }

  static Hold[] without(Hold[] holds, Hold removed) {
    return Arrays.stream(holds).filter(hold -> hold != removed).toArray(Hold[]::new);
  }
}
