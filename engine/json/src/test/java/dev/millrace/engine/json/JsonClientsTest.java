package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Program;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.json.JsonPath;
import io.lettuce.core.protocol.ProtocolVersion;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.json.JSONArray;
import org.json.JSONObject;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.json.Path2;

/** Tests the JSON APIs of unmodified client libraries, with RESP2 and RESP3. */
@Tag("server")
@Tag("long")
class JsonClientsTest {
  private static final String NODE_REDIS = "redis@6.4.0";
  private static final String DOCUMENT = "{\"name\":\"ü\",\"n\":1,\"on\":true,\"tags\":[\"a\"]}";

  private final InProcessServer server = InProcessServer.start("--redis-version", "8.8");

  @TempDir Path directory;

  @AfterEach
  void stop() {
    server.close();
  }

  @ParameterizedTest
  @EnumSource(RedisProtocol.class)
  void jedisShouldWork(RedisProtocol protocol) {
    try (redis.clients.jedis.RedisClient jedis =
        redis.clients.jedis.RedisClient.builder()
            .hostAndPort(new HostAndPort("127.0.0.1", server.port()))
            .clientConfig(DefaultJedisClientConfig.builder().protocol(protocol).build())
            .build()) {
      Path2 tags = Path2.of("$.tags");
      assertThat(jedis.jsonSet("k", Path2.ROOT_PATH, new JSONObject(DOCUMENT))).isEqualTo("OK");
      assertThat(jedis.jsonArrAppend("k", tags, 1, 2)).containsExactly(3L);
      assertThat(jedis.jsonArrPop("k", tags)).containsExactly(2.0);
      assertThat(jedis.jsonToggle("k", Path2.of("$.on"))).containsExactly(false);
      assertThat(jedis.jsonNumIncrBy("k", Path2.of("$.n"), 1.5)).asString().isEqualTo("[2.5]");
      assertThat(jedis.jsonType("k", Path2.of("$.name"))).containsExactly(String.class);
      assertThat(jedis.jsonObjLen("k", Path2.ROOT_PATH)).containsExactly(4L);
      assertThat(jedis.jsonGet("k", Path2.of("$.name"))).asString().isEqualTo("[\"ü\"]");
      assertThat(jedis.jsonMGet(tags, "k")).map(JSONArray::toString).containsExactly("[[\"a\",1]]");
      assertThat(jedis.jsonDel("k", tags)).isOne();
    }
  }

  @ParameterizedTest
  @EnumSource(ProtocolVersion.class)
  void lettuceShouldWork(ProtocolVersion protocol) {
    try (RedisClient client = RedisClient.create("redis://127.0.0.1:" + server.port())) {
      client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
      try (StatefulRedisConnection<String, String> connection = client.connect()) {
        RedisCommands<String, String> lettuce = connection.sync();
        JsonPath tags = JsonPath.of("$.tags");
        assertThat(lettuce.jsonSet("k", JsonPath.ROOT_PATH, DOCUMENT)).isEqualTo("OK");
        assertThat(lettuce.jsonMerge("k", JsonPath.ROOT_PATH, "{\"name\":null}")).isEqualTo("OK");
        assertThat(lettuce.jsonArrappend("k", tags, "1", "2")).containsExactly(3L);
        assertThat(lettuce.jsonToggle("k", JsonPath.of("$.on"))).containsExactly(0L);
        // Use the legacy path ".n" instead of the JSONPath "$.n". For a JSONPath, the RESP2 reply
        // is a string that contains a JSON array, and Lettuce cannot parse it.
        assertThat(lettuce.jsonNumincrby("k", JsonPath.of(".n"), 2))
            .map(Number::longValue)
            .containsExactly(3L);
        assertThat(lettuce.jsonType("k", tags)).map(Object::toString).containsExactly("ARRAY");
        assertThat(lettuce.jsonObjkeys("k", JsonPath.ROOT_PATH)).containsExactly("n", "on", "tags");
        assertThat(lettuce.jsonGetRaw("k", tags)).containsExactly("[[\"a\",1,2]]");
        assertThat(lettuce.jsonDel("k", tags)).isOne();
      }
    }
  }

  @Test
  void nodeRedisShouldWork() throws IOException {
    Program.run(
            directory,
            Program.require("npm").toString(),
            "install",
            "--no-audit",
            "--no-fund",
            "--prefix",
            ".",
            NODE_REDIS)
        .outputOfSuccess();
    assertThat(run(Program.require("node"), "node-redis.js"))
        .contains("RESP2 passed", "RESP3 passed");
  }

  /**
   * Uses the redis-py that {@code config/test-programs} installs, because Debian's version lacks
   * RESP3.
   */
  @Test
  void redisPyShouldWork() throws IOException {
    String installed = System.getProperty("user.home") + "/.cache/millrace/redis-py-7.4.0/bin";
    Path python = Path.of(System.getenv().getOrDefault("REDIS_PY", installed), "python");
    assertThat(run(python, "redis_py.py")).contains("RESP2 passed", "RESP3 passed");
  }

  private String run(Path interpreter, String script) throws IOException {
    try (InputStream source =
        Objects.requireNonNull(getClass().getResourceAsStream("/clients/json-" + script))) {
      Files.copy(source, directory.resolve(script));
    }
    return Program.run(directory, interpreter.toString(), script, Integer.toString(server.port()))
        .outputOfSuccess();
  }
}
