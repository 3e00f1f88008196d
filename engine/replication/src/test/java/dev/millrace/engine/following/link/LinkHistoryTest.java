package dev.millrace.engine.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.info.InfoWriter;
import org.junit.jupiter.api.Test;

class LinkHistoryTest {
  private long nowMillis;
  private final LinkHistory history = new LinkHistory(() -> nowMillis * 1_000_000);

  private LinkHistory historyAt(long millis) {
    nowMillis = millis;
    return history;
  }

  private Iterable<String> at(long millis) {
    InfoWriter out = new InfoWriter();
    historyAt(millis).write(out);
    return out.toString().lines().toList();
  }

  @Test
  void timeBeforeTheFirstConnectionShouldNotCountAsDisconnectTime() {
    history.attempted();
    historyAt(5_000).up();
    historyAt(10_000).lost();
    history.attempted();
    history.attempted();
    assertThat(at(12_000))
        .containsExactly(
            "master_current_sync_attempts:2",
            "master_total_sync_attempts:3",
            "total_disconnect_time_sec:2");

    historyAt(13_000).up();
    assertThat(at(20_000))
        .contains("master_link_up_since_seconds:7", "total_disconnect_time_sec:3");
    historyAt(21_000).lost();
    assertThat(at(25_000))
        .contains("master_current_sync_attempts:0", "total_disconnect_time_sec:7");
  }
}
