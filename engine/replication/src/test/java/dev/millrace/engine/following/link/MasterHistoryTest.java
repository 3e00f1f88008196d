package dev.millrace.engine.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationHistory.Earlier;
import dev.millrace.backlog.ReplicationId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MasterHistoryTest {
  private static final ReplicationId A = new ReplicationId("a".repeat(40));
  private static final ReplicationId B = new ReplicationId("b".repeat(40));
  private static final String NONE = "0".repeat(40);

  private static Map<String, String> info(String second, String firstNotShared) {
    Map<String, String> fields = new HashMap<>();
    fields.put("role", "master");
    fields.put("master_replid", A.toString());
    fields.put("master_replid2", second);
    fields.put("master_repl_offset", "500");
    fields.put("second_repl_offset", firstNotShared);
    fields.put("repl_backlog_first_byte_offset", "31");
    return fields;
  }

  @Test
  void thePreviousReplicationIdShouldEndOneByteBeforeSecondReplOffset() {
    assertThat(MasterHistory.of(info(B.toString(), "101")))
        .isEqualTo(
            new MasterHistory(
                new ReplicationHistory(A, List.of(new Earlier(B, 100)), false), 30, 500, false));
    assertThat(MasterHistory.of(info(NONE, "-1")))
        .isEqualTo(new MasterHistory(ReplicationHistory.ofMaster(A), 30, 500, false));
  }

  @Test
  void shouldFindTheOldestOffsetInBacklogOrAof() {
    Map<String, String> fields = info(NONE, "-1");
    fields.put("log_first_byte_offset", "11");
    assertThat(MasterHistory.of(fields)).extracting(MasterHistory::oldestOffset).isEqualTo(10L);
    // Simulate the INFO reply of a stock server that has no backlog.
    fields.remove("log_first_byte_offset");
    fields.put("repl_backlog_first_byte_offset", "0");
    assertThat(MasterHistory.of(fields))
        .extracting(MasterHistory::oldestOffset)
        .isEqualTo(Long.MAX_VALUE);
  }

  /**
   * An INFO reply is unusable if a field is malformed, or if the reply comes from a replica whose
   * master link is down.
   */
  @ParameterizedTest
  @CsvSource({
    "master_replid,?",
    "master_repl_offset,-1",
    "master_repl_offset,99999999999999999999999",
    "role,slave"
  })
  void anUnusableInfoReplyShouldYieldNoHistory(String field, String value) {
    Map<String, String> fields = info(NONE, "-1");
    fields.put(field, value);
    assertThat(MasterHistory.of(fields)).isNull();
    assertThat(MasterHistory.of(Map.of())).isNull();
  }

  @Test
  void aMalformedMillraceHistoryReplyShouldBeRejectedEntirely() {
    String a = A.toString();
    String b = B.toString();
    assertThat(ReplicationHistory.parse(List.of(a, "500", b, "100")))
        .isEqualTo(new ReplicationHistory(A, List.of(new Earlier(B, 100)), false));
    assertThat(ReplicationHistory.parse(List.of())).isNull();
    assertThat(ReplicationHistory.parse(List.of(a, "500", b, "much"))).isNull();
    assertThat(ReplicationHistory.parse(List.of(a, "500", a, "100"))).isNull();
  }
}
