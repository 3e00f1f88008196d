package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the SENTINEL features added by Valkey and Redis 7.2. */
class LaterVocabularyTest {
  private final FakeWorld world = new FakeWorld();
  private final Sentinel sentinel = world.sentinel;

  private Reply ask(String command) {
    List<Reply> replies = new ArrayList<>();
    sentinel.answer(List.of(command.split(" ")), replies::add);
    return replies.getFirst();
  }

  @Test
  void shouldAcceptPrimaryAsAnAliasOfMaster() {
    sentinel.configure(
        List.of(
            List.of("monitor", "m", "10.0.0.1", "6379", "2"),
            List.of("primary-reboot-down-after-period", "m", "7")));
    assertThat(sentinel.lines()).contains(List.of("master-reboot-down-after-period", "m", "7"));
    assertThat(ask("primaries")).isEqualTo(ask("masters"));
    assertThat(ask("primary m")).isEqualTo(ask("master m"));
    assertThat(ask("get-primary-addr-by-name m")).isEqualTo(ask("get-master-addr-by-name m"));
    assertThat(ask("failover m coordinated").toString()).contains("NOGOODPRIMARY");
  }

  @Test
  void configSetShouldBeAtomic() {
    Reply before = ask("config get announce-* loglevel");
    assertThat(ask("config set announce-port 9 loglevel loud")).isInstanceOf(Reply.Failure.class);
    assertThat(ask("config set announce-port 9 announce-port 8")).isInstanceOf(Reply.Failure.class);
    assertThat(ask("config set announce-port 9 loglevel")).isInstanceOf(Reply.Failure.class);
    assertThat(ask("config get announce-* loglevel")).isEqualTo(before);
    sentinel.answer(List.of("config", "set", "announce-port", "9", "loglevel", "debug"), _ -> {});
    assertThat(sentinel.lines()).contains(List.of("announce-port", "9"));
    assertThat(world.logLevel()).isEqualTo(World.Level.DEBUG);
  }
}
