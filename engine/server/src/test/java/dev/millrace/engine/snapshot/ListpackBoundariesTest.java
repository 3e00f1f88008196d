package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Values whose lengths lie around each change of a listpack's encoding, from every stock server.
 */
@Tag("server")
class ListpackBoundariesTest {
  /** The lengths after which a string's head or back length grows. */
  private static final int[] SMALL = {63, 125, 4095, 16_378};

  private static final int LARGE = 2_097_146;

  /** Five more than 16, for those who count the string's head too. */
  private static final int MARGIN = 21;

  @TempDir Path directory;

  static Stream<Named<Supplier<RealRedis>>> sources() {
    return Stream.of(
        Named.of("Redis 7.0", RealRedis::start),
        Named.of("Redis 8.8", LaterPeers.REDIS_8::start),
        Named.of("Valkey 9.1", LaterPeers.VALKEY_9::start));
  }

  private static IntStream around(int length) {
    return IntStream.rangeClosed(length - MARGIN, length + MARGIN);
  }

  @ParameterizedTest
  @MethodSource("sources")
  void valuesShouldReadTheSameAfterAFullSyncAFileAndRestore(Supplier<RealRedis> source)
      throws IOException {
    compare(
        source,
        IntStream.concat(
            IntStream.of(SMALL).flatMap(ListpackBoundariesTest::around), IntStream.of(LARGE)));
  }

  @ParameterizedTest
  @MethodSource("sources")
  @Tag("long")
  void valuesOfAbout2MbShouldReadTheSameToo(Supplier<RealRedis> source) throws IOException {
    compare(source, around(LARGE));
  }

  private void compare(Supplier<RealRedis> starter, IntStream lengths) throws IOException {
    try (RealRedis source = starter.get()) {
      List<String> reads = write(source.client(), lengths);
      source.client().call("SAVE");
      Files.copy(source.directory().resolve("dump.rdb"), directory.resolve("dump.rdb"));
      try (InProcessServer server = InProcessServer.start(directory)) {
        assertSame("a file", reads, source, server);

        server.client().call("FLUSHALL");
        for (String key : reads.stream().map(read -> read.split(" ", -1)[1]).distinct().toList()) {
          server
              .client()
              .call("RESTORE", key, 0, Objects.requireNonNull(source.client().call("DUMP", key)));
        }
        assertSame("RESTORE", reads, source, server);

        server.client().call("FLUSHALL");
        server.follow(source.port());
        Followers.awaitLink(server);
        assertSame("a full sync", reads, source, server);
      }
    }
  }

  /** Returns the commands that read what it has written. */
  private static List<String> write(RespClient client, IntStream lengths) {
    List<String> reads = new ArrayList<>();
    client.call("CONFIG", "SET", "stream-node-max-bytes", 0);
    lengths.forEach(length -> {
      String key = "s" + length;
      String value = "x".repeat(length);
      client.call("XADD", key, 1, "body", value, "user", 1);
      client.call("XADD", key, 2, length < LARGE / 2 ? value : "other", 2);
      reads.addAll(List.of("XRANGE " + key + " - +", "XREVRANGE " + key + " + -"));
    });
    for (String type : List.of("hash", "set", "zset")) {
      client.call("CONFIG", "SET", type + "-max-listpack-value", 20_000);
    }
    client.call("CONFIG", "SET", "list-max-listpack-size", -5);
    String value = "y".repeat(16_378);
    client.call("HSET", "hash", value, value, "b", 1);
    client.call("ZADD", "zset", 1, value, 2, "b");
    client.call("RPUSH", "list", value, value, "b");
    client.call("SADD", "set", value);
    reads.addAll(
        List.of("HGETALL hash", "ZREVRANGE zset 0 -1", "LRANGE list 0 -1", "SMEMBERS set"));
    return reads;
  }

  private static void assertSame(String route, List<String> reads, Peer source, Peer server) {
    assertThat(reads)
        .as("the reads that differ after %s", route)
        .filteredOn(read -> {
          Object[] words = read.split(" ", -1);
          return !server.client().wire(words).equals(source.client().wire(words));
        })
        .isEmpty();
  }
}
