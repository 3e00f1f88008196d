package dev.millrace.engine.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.StreamLoad;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Moves a dataset from Redis 8.8 or Valkey 9.1 to Millrace and back, under random writes. */
@Tag("server")
@Timeout(300)
class LiveMigrationTest {
  private static final int WRITES = 1500;
  private static final String[] SMALL_NODES = {"--stream-node-max-entries", "5"};
  private static final List<String> TEMPLATES =
      """
      =3 HSETEX {hash} [FNX|FXX] [EX {sec}|PXAT {msat}|KEEPTTL] {pairs}
      =1 HGETEX {hash} (EX {sec}|PERSIST) {fields}
      =1 HGETDEL {hash} {fields}
      =1 HEXPIRE {hash} {sec} [NX|XX|GT|LT] {fields}
      =1 HPERSIST {hash} {fields}
      =1 HINCRBY {hash} {few} {int}
      =1 HINCRBYFLOAT {hash} {few} {int}
      =1 HSET {hash} {few} {int}
      =2 SET string:a {c} [IFEQ {c}] [EX {sec}]
      =1 MSETEX 2 string:a {c} string:b {v} EX {sec}
      =2 (LPUSH|RPUSH) {list} {v}+
      =1 LPOP {list}
      =2 SADD {set} {m}+
      =1 SPOP {set}
      =2 ZADD {zset} {int} {m}
      =1 ZPOPMIN {zset}
      =1 DEL ({hash}|{list}|{set}|{zset})
      """
          .lines()
          .toList();

  private final SplittableRandom random = new SplittableRandom(1);
  private final RandomArguments arguments = new RandomArguments(random);
  private final CommandGrammar grammar = new CommandGrammar(TEMPLATES, _ -> true);
  private final StreamLoad streams = new StreamLoad(1);

  @Test
  void shouldMoveFromRedis8AndBack() {
    try (RealRedis peer = LaterPeers.REDIS_8.start(SMALL_NODES)) {
      migrate(peer, this::propagatedByRedis);
    }
  }

  @Test
  void shouldMoveFromValkey9AndBack() {
    try (RealRedis peer = LaterPeers.VALKEY_9.start(SMALL_NODES)) {
      migrate(peer, streams::common);
    }
  }

  /**
   * Returns a random Redis Stream command that Redis replicates exactly. Some commands make even a
   * Redis replica differ from its master, so this method avoids them. {@link LaterDifferentialTest}
   * covers those commands, by comparing a Millrace replica with a Redis replica.
   */
  private Object[] propagatedByRedis() {
    Object[] command = streams.later();
    return StreamLoad.isPropagatedExactlyByRedis(command) ? command : streams.common();
  }

  private static InProcessServer millrace() {
    return InProcessServer.start("--redis-version", "8.8", SMALL_NODES[0], SMALL_NODES[1]);
  }

  private void migrate(Peer peer, Supplier<Object[]> streamCommands) {
    try (InProcessServer millrace = millrace()) {
      handOver(peer, millrace, streamCommands);
      // Make the peer's dataset diverge, so that migrating back needs a full sync.
      peer.client().call("SET", "diverged", 1);
      handOver(millrace, peer, streamCommands);
    }
  }

  private void handOver(Peer master, Peer replica, Supplier<Object[]> streamCommands) {
    write(master, streamCommands);
    replica.follow(master.port());
    write(master, streamCommands);
    Followers.awaitLink(replica);
    write(master, streamCommands);
    Followers.awaitOffset(master, replica);

    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    assertThat(replica.infoNumber("stats", "unexpected_error_replies")).as(replica::log).isZero();
    Map<String, String> found = contents(replica.client());
    Map<String, String> expected = contents(master.client());
    assertThat(found.keySet()).isEqualTo(expected.keySet());
    expected.forEach((key, value) -> assertThat(found.get(key)).as(key).isEqualTo(value));
    replica.client().call("REPLICAOF", "NO", "ONE");
  }

  private void write(Peer master, Supplier<Object[]> streamCommands) {
    for (int i = 0; i < WRITES; i++) {
      master
          .client()
          .call(
              random.nextBoolean()
                  ? streamCommands.get()
                  : grammar.any(random).make(arguments).toArray());
    }
  }

  /**
   * Returns all values and expiry times for comparison. DEBUG DIGEST cannot be used, because it
   * differs between server versions.
   */
  private static Map<String, String> contents(RespClient client) {
    Map<String, String> contents = new TreeMap<>();
    contents.put("streams", StreamLoad.contents(client).toString());
    for (Object key : list(client.call("KEYS", "*"))) {
      String value =
          switch (client.text("TYPE", key)) {
            case "string" -> client.text("GET", key);
            case "list" -> client.text("LRANGE", key, 0, -1);
            case "set" ->
                list(client.call("SMEMBERS", key)).stream()
                    .map(RespClient::render)
                    .sorted()
                    .toList()
                    .toString();
            case "zset" -> client.text("ZRANGE", key, 0, -1, "WITHSCORES");
            case "hash" ->
                list(client.call("HKEYS", key)).stream()
                    .map(field ->
                        RespClient.render(field)
                            + client.text("HGET", key, field)
                            + client.text("HPEXPIRETIME", key, "FIELDS", 1, field))
                    .sorted()
                    .toList()
                    .toString();
            default -> client.text("XLEN", key);
          };
      contents.put(RespClient.render(key), value + " until " + client.text("PEXPIRETIME", key));
    }
    return contents;
  }

  private static List<?> list(@Nullable Object reply) {
    return (List<?>) Objects.requireNonNull(reply);
  }
}
