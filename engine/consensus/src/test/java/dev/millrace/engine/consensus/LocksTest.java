package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.params.SetParams;

/** Tests that distributed locks survive the failure of the leader that granted them. */
@Timeout(120)
@Tag("server")
@Tag("long")
class LocksTest {
  private static final int TRIES = 200;

  private static RedissonClient redisson(LiveGroup group) {
    Config config = new Config();
    config
        .useSentinelServers()
        .setMasterName("main")
        .addSentinelAddress("redis://127.0.0.1:" + group.voter().port())
        .setCheckSentinelsList(false)
        .setScanInterval(200)
        .setRetryAttempts(20);
    return Redisson.create(config);
  }

  /**
   * The clients run in Sentinel mode. They find the leader by querying the voter as if it were a
   * Sentinel.
   */
  @Test
  void locksShouldSurviveAFailover() throws Exception {
    try (LiveGroup group = new LiveGroup(2)) {
      int leader = group.awaitLeader(1);
      RedissonClient one = redisson(group);
      RedissonClient other = redisson(group);
      Set<HostAndPort> voters = Set.of(new HostAndPort("127.0.0.1", group.voter().port()));
      try (RedisSentinelClient jedis =
          RedisSentinelClient.builder()
              .masterName("main")
              .sentinels(voters)
              .clientConfig(DefaultJedisClientConfig.builder().build())
              .sentinelClientConfig(DefaultJedisClientConfig.builder().build())
              .build()) {
        RLock taken = one.getLock("redisson");
        assertThat(taken.tryLock(1, 60, TimeUnit.SECONDS)).isTrue();
        SetParams exclusive = SetParams.setParams().nx().px(60_000);
        assertThat(jedis.set("by-hand", "me", exclusive)).isEqualTo("OK");

        group.node(leader).kill();
        int _ = group.awaitLeader(0);

        assertThat(other.getLock("redisson").tryLock(1, 60, TimeUnit.SECONDS)).isFalse();
        assertThat(afterFailover(() -> String.valueOf(jedis.set("by-hand", "you", exclusive))))
            .isEqualTo("null");
        taken.unlock();
        assertThat(other.getLock("redisson").tryLock(1, 60, TimeUnit.SECONDS)).isTrue();
      } finally {
        one.shutdown();
        other.shutdown();
      }
    }
  }

  /** Retries the request until the client has discovered the new leader. */
  private static String afterFailover(java.util.function.Supplier<String> request)
      throws InterruptedException {
    RuntimeException last = new IllegalStateException("never asked");
    for (int i = 0; i < TRIES; i++) {
      try {
        return request.get();
      } catch (RuntimeException e) {
        last = e;
        TimeUnit.MILLISECONDS.sleep(50);
      }
    }
    throw last;
  }
}
