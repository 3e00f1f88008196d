package dev.millrace.engine.consensus.group;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The voters' reply to a proposal or a query.
 *
 * @param granted whether the requested state is now in effect
 * @param group the current state; null if there is no group with that name
 */
public record Answer(boolean granted, @Nullable Group group) {
  private static final String GRANTED = "granted";
  private static final String REFUSED = "refused";

  /** Encodes this as a list of tokens. */
  public List<String> tokens() {
    List<String> tokens = new ArrayList<>();
    tokens.add(granted ? GRANTED : REFUSED);
    if (group != null) {
      tokens.addAll(group.tokens());
    }
    return tokens;
  }

  /**
   * Parses the output of {@link #tokens}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static Answer of(List<String> tokens) {
    if (tokens.isEmpty() || !List.of(GRANTED, REFUSED).contains(tokens.getFirst())) {
      throw new IllegalArgumentException("invalid reply from a voter: " + tokens);
    }
    return new Answer(
        tokens.getFirst().equals(GRANTED), Group.of(tokens.subList(1, tokens.size())));
  }
}
