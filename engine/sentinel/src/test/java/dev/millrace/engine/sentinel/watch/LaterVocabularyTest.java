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

  private Reply call(String command) {
    List<Reply> replies = new ArrayList<>();
    sentinel.handle(List.of(command.split(" ")), replies::add);
    return replies.getFirst();
  }

  @Test
  void shouldAcceptPrimaryAsAnAliasOfMaster() {
    sentinel.configure(
        List.of(
            List.of("monitor", "m", "10.0.0.1", "6379", "2"),
            List.of("primary-reboot-down-after-period", "m", "7")));
    assertThat(sentinel.lines()).contains(List.of("master-reboot-down-after-period", "m", "7"));
    assertThat(call("primaries")).isEqualTo(call("masters"));
    assertThat(call("primary m")).isEqualTo(call("master m"));
    assertThat(call("get-primary-addr-by-name m")).isEqualTo(call("get-master-addr-by-name m"));
    assertThat(call("failover m coordinated").toString()).contains("NOGOODPRIMARY");
  }

  @Test
  void configSetShouldBeAtomic() {
    Reply before = call("config get announce-* loglevel");
    assertThat(call("config set announce-port 9 loglevel loud")).isInstanceOf(Reply.Failure.class);
    assertThat(call("config set announce-port 9 announce-port 8"))
        .isInstanceOf(Reply.Failure.class);
    assertThat(call("config set announce-port 9 loglevel")).isInstanceOf(Reply.Failure.class);
    assertThat(call("config get announce-* loglevel")).isEqualTo(before);
    sentinel.handle(List.of("config", "set", "announce-port", "9", "loglevel", "debug"), _ -> {});
    assertThat(sentinel.lines()).contains(List.of("announce-port", "9"));
    assertThat(world.logLevel()).isEqualTo(World.Level.DEBUG);
  }
}
