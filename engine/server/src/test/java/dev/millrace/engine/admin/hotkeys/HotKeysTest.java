package dev.millrace.engine.admin.hotkeys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("server")
class HotKeysTest {
  @AutoClose private final InProcessServer server = InProcessServer.start("--redis-version", "8.8");

  private String run(String line) {
    return RespClient.render(server.client().call((Object[]) line.split(" ", -1)));
  }

  @Test
  void nestedAndBlockedCommandsShouldBeCountedOnce() {
    run("HOTKEYS START METRICS 1 NET");
    List.of("MULTI", "SET m 1", "EXEC", "EVAL redis.call('get','inner') 1 outer")
        .forEach(this::run);
    try (RespClient waiter = server.connect()) {
      waiter.send("BLPOP", "q", 0);
      await().until(() -> server.infoNumber("clients", "blocked_clients") == 1);
      run("RPUSH q x");
      waiter.read();
    }

    assertThat(run("HOTKEYS GET")).endsWith("by-net-bytes, [q, 80, outer, 69, m, 32]]]");
  }

  @Test
  void hotkeysShouldIgnoreAMalformedCommandWrappedInTheOnceCommand() {
    run("HOTKEYS START METRICS 1 NET");
    run("MILLRACE ONCE session 1 ZUNIONSTORE to 9 from");
    assertThat(run("HOTKEYS GET")).endsWith("by-net-bytes, []]]");
  }

  @Test
  void trackingShouldEndAfterItsDuration() {
    run("HOTKEYS START METRICS 1 CPU DURATION 1");
    await().until(() -> server.infoNumber("hotkeys", "hotkeys-tracking-active") == 0);
    String result = run("HOTKEYS GET");
    run("GET late");
    assertThat(run("HOTKEYS GET")).isEqualTo(result);
  }

  @Test
  @Tag("long")
  void redisCliShouldFindHotAndBigKeys() {
    run("CONFIG SET maxmemory-policy allkeys-lfu");
    run("SET culprit " + "x".repeat(1000));
    String cli = LaterPeers.REDIS_8.cli().toString();
    for (String option : List.of("--hotkeys", "--bigkeys", "--memkeys", "--keystats")) {
      Program program =
          Program.run(server.directory(), cli, "-h", "127.0.0.1", "-p", "" + server.port(), option);
      assertThat(program.outputOfSuccess()).as(option).contains("culprit");
    }
  }
}
