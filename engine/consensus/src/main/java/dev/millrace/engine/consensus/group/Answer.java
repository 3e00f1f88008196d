package dev.millrace.engine.consensus.group;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the voters say to a proposal, or to a question.
 *
 * @param granted whether things are now as was asked for
 * @param group as it is now; null when there is none of that name
 */
public record Answer(boolean granted, @Nullable Group group) {
  private static final String GRANTED = "granted";
  private static final String REFUSED = "refused";

  /** All of it as short words. */
  public List<String> words() {
    List<String> words = new ArrayList<>();
    words.add(granted ? GRANTED : REFUSED);
    if (group != null) {
      words.addAll(group.words());
    }
    return words;
  }

  /**
   * What {@link #words} gave.
   *
   * @throws IllegalArgumentException when they are something else
   */
  public static Answer of(List<String> words) {
    if (words.isEmpty() || !List.of(GRANTED, REFUSED).contains(words.getFirst())) {
      throw new IllegalArgumentException("invalid reply from a voter: " + words);
    }
    return new Answer(words.getFirst().equals(GRANTED), Group.of(words.subList(1, words.size())));
  }
}
