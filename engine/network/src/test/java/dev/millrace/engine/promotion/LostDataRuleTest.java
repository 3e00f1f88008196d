package dev.millrace.engine.promotion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Finding;
import dev.millrace.engine.promotion.LostDataRule.Relation;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LostDataRuleTest {
  /** Reads IDs from the oldest on: {@code a 50 b} changed from ID a to ID b at offset 50. */
  private static ReplicationHistory history(String text) {
    String[] words = text.split(" ", -1);
    ReplicationHistory history = ReplicationHistory.ofMaster(id(words[0]));
    for (int i = 1; i < words.length; i += 2) {
      history = history.adopt(id(words[i + 1]), Long.parseLong(words[i]));
    }
    return history;
  }

  private static ReplicationId id(String digit) {
    return new ReplicationId(digit.repeat(ReplicationId.LENGTH));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # the master                 | IDs                 | offset | keys | relation  | shared | behind | few
          is equal                     | a 50 b              | 100    | 10   | CONTINUES | 100    | false  | false
          has deleted all keys since   | a 50 b              | 200    | 0    | CONTINUES | 100    | false  | true
          restarted twice, intact      | a 50 b 100 c 150 d  | 200    | 10   | CONTINUES | 100    | false  | false
          lost writes and kept its ID  | a 50 b              | 99     | 10   | OLDER     | 99     | true   | false
          restarted with older data    | a 50 b 80 c         | 80     | 4    | OLDER     | 80     | true   | true
          and has written more since   | a 50 b 80 c         | 100    | 10   | OLDER     | 80     | false  | false
          restarted so twice           | a 50 b 80 c 80 d    | 80     | 10   | OLDER     | 80     | true   | false
          loaded its first dump again  | a 50 c              | 50     | 10   | ANCESTOR  | 50     | true   | false
          loaded a dump of offset 0    | a 0 c               | 0      | 10   | ANCESTOR  | 0      | true   | false
          loaded writes of its own     | a 50 b 80 c 90 d    | 90     | 10   | BRANCHED  | 80     | true   | false
          was seeded from an old dump  | a 40 c 300 d        | 300    | 99   | SIBLING   | 40     | false  | false
          restarted empty              | c                   | 0      | 0    | UNRELATED | -1     | true   | true
          has half of the keys         | c                   | 0      | 5    | UNRELATED | -1     | true   | false
          has fewer than half          | c                   | 500    | 4    | UNRELATED | -1     | false  | true
          hides its keys and is behind | c                   | 99     | -1   | UNRELATED | -1     | true   | true
          hides its keys and is not    | c                   | 100    | -1   | UNRELATED | -1     | false  | false
          """)
  void l5_aMasterIsComparedWithAReplicaThatHasTenKeysAtOffset100(
      String story,
      String ids,
      long offset,
      long keys,
      Relation relation,
      long shared,
      boolean isBehind,
      boolean hasFewKeys) {
    Dataset replica = new Dataset(history("a 50 b"), 100, 10);

    assertThat(LostDataRule.find(new Dataset(history(ids), offset, keys), replica))
        .as(story)
        .isEqualTo(new Finding(relation, shared, isBehind, hasFewKeys));
  }
}
