package dev.millrace.engine.recovery;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RdbHistoryTest {
  private static final String FIELD = "millrace-earlier-ids";

  private final SplittableRandom random = new SplittableRandom(1);

  private ReplicationHistory afterRestarts(int count) {
    ReplicationHistory history = ReplicationHistory.ofMaster(ReplicationId.random(random));
    for (int i = 1; i <= count; i++) {
      history = history.fork(ReplicationId.random(random), i * 100L);
    }
    return history;
  }

  private static Map<String, String> auxOf(ReplicationHistory history, long offset) {
    Map<String, String> aux = new HashMap<>(RdbHistory.auxFields(history));
    aux.put("repl-id", history.id().toString());
    aux.put("repl-offset", Long.toString(offset));
    return aux;
  }

  private static ReplicationHistory read(Map<String, String> aux) {
    return requireNonNull(RdbHistory.of(aux)).history();
  }

  @Test
  void historiesOfEveryLengthAreReadAsTheyWereWritten() {
    for (int count = 0; count <= ReplicationHistory.EARLIER_MAX + 2; count++) {
      ReplicationHistory history = afterRestarts(count);

      assertThat(read(auxOf(history, 10_000)).earlier()).isEqualTo(history.earlier());
    }
  }

  @Test
  void l5_noIdIsValidBeyondTheFilesOffset() {
    assertThat(read(auxOf(afterRestarts(3), 150)).earlier())
        .extracting(ReplicationHistory.Earlier::validUpTo)
        .containsExactly(150L, 150L, 100L);
  }

  @Test
  void aMalformedFieldCostsOnlyTheEarlierIds() {
    ReplicationHistory history = afterRestarts(ReplicationHistory.EARLIER_MAX);
    Map<String, String> aux = auxOf(history, 10_000);
    String entries = requireNonNull(aux.get(FIELD));
    String another = ReplicationId.random(random) + ":1";

    for (String text :
        new String[] {"", "x", entries + "," + another, history.id() + ":1", another + ",,"}) {
      aux.put(FIELD, text);
      assertThat(read(aux)).isEqualTo(ReplicationHistory.ofMaster(history.id()));
    }
  }

  @Test
  void l5_aBaseFromAnotherHistoryOrOffsetAddsNothingToWhatTheMasterReports() {
    ReplicationHistory saved = afterRestarts(2);
    ReplicationHistory same = ReplicationHistory.ofMaster(saved.id());
    ReplicationHistory restored = ReplicationHistory.ofMaster(ReplicationId.random(random));
    Map<String, String> aux = auxOf(saved, 500);

    assertThat(RdbHistory.completed(same, aux, 500).earlier()).isEqualTo(saved.earlier());
    assertThat(RdbHistory.completed(same, aux, 0)).isEqualTo(same);
    assertThat(RdbHistory.completed(restored, aux, 500)).isEqualTo(restored);
  }
}
