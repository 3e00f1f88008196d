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
  public List<String> words() {
    List<String> words = new ArrayList<>();
    words.add(granted ? GRANTED : REFUSED);
    if (group != null) {
      words.addAll(group.words());
    }
    return words;
  }

  /**
   * Parses the output of {@link #words}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static Answer of(List<String> words) {
    if (words.isEmpty() || !List.of(GRANTED, REFUSED).contains(words.getFirst())) {
      throw new IllegalArgumentException("invalid reply from a voter: " + words);
    }
    return new Answer(words.getFirst().equals(GRANTED), Group.of(words.subList(1, words.size())));
  }
}
