package dev.millrace.engine.integration.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.csc.CacheConfig;

/**
 * Checks that client-side caching in Jedis works with the Redis version that Millrace reports by
 * default. Jedis refuses to cache unless the server reports Redis 7.4 or later.
 */
@Tag("server")
class ClientSideCachingTest {
  @Test
  void jedisCachingShouldWorkWithTheDefaultRedisVersion() {
    try (InProcessServer server =
            InProcessServer.start("--redis-version", RedisVersion.DEFAULT.word());
        RedisClient jedis =
            RedisClient.builder()
                .hostAndPort("127.0.0.1", server.port())
                .clientConfig(
                    DefaultJedisClientConfig.builder()
                        .resp3()
                        .timeoutMillis(RespClient.TIMEOUT_MILLIS)
                        .build())
                .cacheConfig(CacheConfig.builder().build())
                .build()) {
      server.client().call("SET", "k", "old");

      assertThat(List.of(jedis.get("k"), jedis.get("k"), jedis.get("k"))).containsOnly("old");
      assertThat(server.infoField("commandstats", "cmdstat_get")).startsWith("calls=1,");

      server.client().call("SET", "k", "new");
      await().atMost(Duration.ofSeconds(30)).until(() -> jedis.get("k").equals("new"));
    }
  }
}
