package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests what a Sentinel's status page shows. */
class CandidatesAndEventsTest {
  private static List<String> rows(Reply reply, String first, String second) {
    return ((Reply.Items) reply)
        .all().stream().map(row -> text(row, first) + " " + text(row, second)).toList();
  }

  private static String text(Reply row, String field) {
    return ((Reply.Text) Objects.requireNonNull(((Reply.Fields) row).all().get(field))).text();
  }

  @Test
  void eachReplicaIsListedWithWhatPreventsItsPromotion() {
    FakeWorld world =
        FakeWorld.watching("monitor m 10.0.0.1 6379 2", "down-after-milliseconds m 3000");
    FakeServer master = world.server("10.0.0.1", 6379);
    world.server("10.0.0.2", 6379).follow(master).extraInfo = "replica_announced:0\r\n";
    world.server("10.0.0.3", 6379).follow(master).extraInfo = "slave_priority:0\r\n";
    world.server("10.0.0.4", 6379).follow(master).extraInfo =
        "master_data_stale:1\r\nmaster_data_age_ms:20000\r\nmaster_link_down_since_seconds:20\r\n";
    FakeServer lost = world.server("10.0.0.5", 6379).follow(master);
    world.advance(12_000);
    lost.stop();
    world.advance(5_000);

    assertThat(rows(world.call("candidates", "m"), "promotable", "obstacle"))
        .satisfiesExactly(
            row -> assertThat(row).isEqualTo("1 "),
            row -> assertThat(row).startsWith("0 it reports priority 0"),
            row -> assertThat(row).startsWith("1 its data is").contains("replica-max-staleness"),
            row -> assertThat(row).startsWith("0 it is down"));
  }

  @Test
  void onlyTheLastEventsAreKeptAndNoSetting() {
    RecentEvents events = new RecentEvents();
    for (int i = 0; i <= RecentEvents.EVENTS_MAX; i++) {
      events.add(i, Level.NOTICE, "+slave", "number " + i);
    }
    events.add(0, Level.DEBUG, "+script-child", "7");
    events.add(0, Level.WARNING, "+set", "master m rename-command CONFIG secret");

    assertThat(rows(events.answer(), "type", "text"))
        .hasSize(RecentEvents.EVENTS_MAX)
        .startsWith("+slave number 100")
        .endsWith("+slave number 1");
  }
}
