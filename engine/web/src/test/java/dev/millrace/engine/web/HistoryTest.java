package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.protocol.Json;
import org.junit.jupiter.api.Test;

class HistoryTest {
  private final History history = new History();

  private void sample(long millis, long commands, long durable, String more) {
    String fields =
        "time_millis:%d total_commands_processed:%d log_durable_offset:%d master_repl_offset:900"
                .formatted(millis, commands, durable)
            + " aof_last_fsync_microseconds:70 aof_current_fsync_microseconds:0 "
            + more;
    history.add(InfoReply.parse(fields.replace(" ", "\r\n")));
  }

  @Test
  void shouldRecordRatesAndUseNullForMissingSamples() {
    sample(0, 100, 0, "");
    sample(2000, 300, 5, "slave0:state=online,offset=800 slave1:state=online,offset=600");
    sample(3000, 0, 5, "slave0:state=wait_bgsave,offset=0");
    sample(4000, 0, 5, "aof_current_fsync_microseconds:9000");

    assertThat(Json.of(history.points()))
        .isEqualTo("[[2000,100,300,70],[3000,null,null,null],[4000,0,null,9000]]");
  }

  @Test
  void shouldKeepOnlyTheNewestPoints() {
    for (int second = 0; second <= History.POINTS_MAX + 10; second++) {
      sample(second * 1000L, 0, 0, "");
    }

    assertThat(history.points()).hasSize(History.POINTS_MAX);
    assertThat(history.points().getFirst()).startsWith(11_000L);
  }
}
