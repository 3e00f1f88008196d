package dev.millrace.engine.promotion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.promotion.LostDataRule.Dataset;
import dev.millrace.engine.promotion.LostDataRule.Start;
import dev.millrace.engine.promotion.LostDataRule.Verdict;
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
          # the master                 | IDs                 | offset | keys | its start | verdict
          is equal                     | a 50 b              | 100    | 10   | -         | INTACT
          has deleted all keys since   | a 50 b              | 200    | 0    | -         | INTACT
          restarted twice, intact      | a 50 b 100 c 150 d  | 200    | 10   | -         | INTACT
          lost only pings              | a 50 b 90 c         | 200    | 10   | -         | INTACT
          lost writes and kept its ID  | a 50 b              | 89     | 10   | -         | BEHIND
          restarted with older data    | a 50 b 80 c         | 80     | 10   | -         | BEHIND
          and has sent pings since     | a 50 b 80 c         | 200    | 10   | unchanged | BEHIND
          and has written since        | a 50 b 80 c         | 81     | 10   | -         | DIVERGED
          and has few keys too         | a 50 b 80 c         | 81     | 1    | keeps IDs | DIVERGED
          restarted so twice           | a 50 b 80 c 80 d    | 80     | 10   | -         | BEHIND
          loaded its first dump again  | a 50 c              | 50     | 10   | -         | BEHIND
          and has written since        | a 50 c              | 60     | 10   | -         | FOREIGN
          loaded a dump of offset 0    | a 0 c               | 0      | 10   | -         | BEHIND
          loaded writes of its own     | a 50 b 80 c 90 d    | 90     | 10   | unchanged | FOREIGN
          was seeded from an old dump  | a 40 c 300 d        | 300    | 99   | unchanged | FOREIGN
          restarted empty              | c                   | 0      | 0    | -         | FOREIGN
          has half of the keys         | c                   | 0      | 5    | -         | INCONCLUSIVE
          has fewer than half          | c                   | 500    | 4    | -         | FOREIGN
          cannot have lost its IDs     | c                   | 500    | 99   | keeps IDs | FOREIGN
          hides its keys and is behind | c                   | 99     | -1   | -         | FOREIGN
          hides its keys and is not    | c                   | 100    | -1   | -         | INCONCLUSIVE
          """)
  void l5_aMasterIsComparedWithAReplicaThatHasTenKeysAndOnlyPingsFromOffset90To100(
      String story, String ids, long offset, long keys, String known, Verdict verdict) {
    Dataset master = new Dataset(history(ids), offset, keys);
    Start start = new Start(known.equals("unchanged"), known.equals("keeps IDs"));
    Dataset replica = new Dataset(history("a 50 b"), 100, 10);

    assertThat(LostDataRule.judge(master, start, replica, after -> after < 90))
        .as(story)
        .isEqualTo(verdict);
  }

  @ParameterizedTest
  @CsvSource({"a 50 b 80 c, 80, BEHIND", "a 40 c 80 d, 80, DIVERGED", "c, 0, INCONCLUSIVE"})
  void aReplicaWithoutKeysReplacesOnlyAMasterThatIsBehind(
      String ids, long offset, Verdict verdict) {
    Dataset master = new Dataset(history(ids), offset, 10);
    Dataset replica = new Dataset(history("a 50 b"), 100, 0);

    assertThat(LostDataRule.judge(master, new Start(true, true), replica, _ -> true))
        .isEqualTo(verdict);
  }

  @ParameterizedTest
  @CsvSource({
    "changes_since_load:0 rdb_changes_since_last_save:9, true",
    "changes_since_load:10 rdb_changes_since_last_save:0 rdb_saves:1, false",
    "rdb_changes_since_last_save:0 rdb_saves:0 rdb_last_bgsave_time_sec:-1, true",
    "rdb_changes_since_last_save:1 rdb_saves:0 rdb_last_bgsave_time_sec:-1, false",
    "rdb_changes_since_last_save:0 rdb_saves:1 rdb_last_bgsave_time_sec:-1, false",
    "rdb_changes_since_last_save:0 rdb_saves:0 rdb_last_bgsave_time_sec:0, false",
    "role:master, false"
  })
  void aMasterIsUnchangedOnlyIfItsInfoProvesIt(String fields, boolean isUnchanged) {
    String info = ("# " + fields + " ").replace(" ", "\r\n");

    assertThat(Start.of(info, false).isUnchanged()).isEqualTo(isUnchanged);
  }
}
