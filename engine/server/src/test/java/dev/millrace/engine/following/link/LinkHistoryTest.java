package dev.millrace.engine.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.info.InfoWriter;
import org.junit.jupiter.api.Test;

class LinkHistoryTest {
  private final LinkHistory history = new LinkHistory();

  private Iterable<String> at(long nowMillis) {
    InfoWriter out = new InfoWriter();
    history.write(out, nowMillis);
    return out.toString().lines().toList();
  }

  @Test
  void timeBeforeTheFirstConnectionShouldNotCountAsDisconnectTime() {
    history.attempted();
    history.up(5_000);
    history.lost(10_000);
    history.attempted();
    history.attempted();
    assertThat(at(12_000))
        .containsExactly(
            "master_current_sync_attempts:2",
            "master_total_sync_attempts:3",
            "total_disconnect_time_sec:2");

    history.up(13_000);
    assertThat(at(20_000))
        .contains("master_link_up_since_seconds:7", "total_disconnect_time_sec:3");
    history.lost(21_000);
    assertThat(at(25_000))
        .contains("master_current_sync_attempts:0", "total_disconnect_time_sec:7");
  }
}
