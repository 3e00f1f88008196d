package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.RespClient;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import io.lettuce.core.masterreplica.StatefulRedisMasterReplicaConnection;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.api.RedissonClient;

@Timeout(120)
@Tag("server")
class FollowerReadsTest {
  private static final String[] ON = {"--consensus-follower-reads", "yes"};

  private static int awaitFollower(LiveGroup group) {
    int follower = 1 - group.awaitLeader(1);
    await().atMost(Duration.ofSeconds(20)).until(() -> group.isInSync(follower));
    return follower;
  }

  @Test
  void aFollowerShouldNeverServeStaleReads() throws Exception {
    // A cold leader that stalls for the timeout would make the follower disconnect its readers.
    try (LiveGroup group =
        new LiveGroup(2, "--consensus-follower-reads", "yes", "--consensus-timeout", "2000")) {
      int follower = awaitFollower(group);
      RespClient writer = group.node(1 - follower).connect();
      RespClient reader = group.node(follower).connect();
      RespClient blocked = group.node(follower).connect();
      blocked.send("XREAD", "BLOCK", 0, "STREAMS", "s", 0);
      for (int i = 0; i < 100; i++) {
        assertThat(writer.text("SET", "k", i)).isEqualTo("OK");
        assertThat(reader.text("GET", "k")).isEqualTo(Integer.toString(i));
      }
      writer.text("XADD", "s", "1-1", "f", "v");
      assertThat(RespClient.render(blocked.read())).contains("1-1");
      assertThat(reader.wire("SET", "k", "v")).contains("READONLY");
      assertThat(reader.text("EVAL", "return redis.call('GET', KEYS[1])", 1, "k")).isEqualTo("99");

      group.partition(follower);
      group.partition(1 - follower);
      assertThat(reader.isAtEnd()).as("an idle reader is sent away").isTrue();
      assertThat(group.node(follower).connect().wire("GET", "k"))
          .contains("MASTERDOWN This follower cannot confirm");
    }
  }

  @Test
  @Tag("long")
  void lettuceAndRedissonShouldReadFromFollowers() throws Exception {
    try (LiveGroup group = new LiveGroup(2, ON)) {
      int follower = awaitFollower(group);
      assertThat(group.voter().connect().text("SENTINEL", "REPLICAS", "main")).isEqualTo("[]");
      group.voter().kill();
      group.voter().restart(ON);
      await()
          .atMost(Duration.ofSeconds(30))
          .ignoreExceptions()
          .until(
              () -> group.voter().connect().text("SENTINEL", "MASTER", "main").contains("epoch"));
      group.node(1 - follower).connect().text("SET", "k", "v");

      RedisClient lettuce = RedisClient.create();
      RedissonClient redisson = LibraryClients.redisson(group.voter().port());
      RedisURI uri = RedisURI.Builder.sentinel("127.0.0.1", group.voter().port(), "main").build();
      try (StatefulRedisMasterReplicaConnection<String, String> connection =
          MasterReplica.connect(lettuce, StringCodec.UTF8, uri)) {
        connection.setReadFrom(ReadFrom.REPLICA_PREFERRED);
        assertThat(connection.sync().get("k")).isEqualTo("v");
        assertThat(redisson.getBucket("k").get()).isEqualTo("v");
      } finally {
        lettuce.shutdown(0, 1, TimeUnit.SECONDS);
        redisson.shutdown(0, 1, TimeUnit.SECONDS);
      }
      assertThat(group.node(follower).connect().text("INFO", "commandstats"))
          .contains("cmdstat_get:");
      assertThat(group.node(1 - follower).connect().text("INFO", "commandstats"))
          .doesNotContain("cmdstat_get:");
    }
  }
}
