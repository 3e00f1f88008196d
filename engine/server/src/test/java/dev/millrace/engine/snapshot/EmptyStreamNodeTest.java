package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("server")
class EmptyStreamNodeTest {
  @ParameterizedTest
  @ValueSource(ints = {2, 20_000})
  void redis8ShouldLoadAStreamWhoseFirstNodeATrimHasEmptied(int entries) {
    try (InProcessServer master =
            InProcessServer.start(
                "--stream-node-max-entries", "2", "--repl-diskless-sync-delay", "0");
        RealRedis redis = LaterPeers.REDIS_8.start()) {
      master
          .client()
          .text("EVAL", "for i = 1, ARGV[1] do redis.call('XADD', 'k', i, 'f', i) end", 0, entries);
      master.client().text("XDEL", "k", 2);
      master.client().text("XTRIM", "k", "MINID", 2);

      Object payload = Objects.requireNonNull(master.client().call("DUMP", "k"));
      assertThat(redis.client().wire("RESTORE", "copy", 0, payload)).startsWith("+OK");
      redis.follow(master.port());
      Followers.awaitLink(redis);
      assertThat(redis.client().text("XRANGE", "k", "-", "+"))
          .isEqualTo(master.client().text("XRANGE", "k", "-", "+"));
    }
  }
}
