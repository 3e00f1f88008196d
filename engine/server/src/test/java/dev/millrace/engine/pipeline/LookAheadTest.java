package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the executor prefetches the right data for upcoming commands.
 *
 * <p>This class does not need to test that prefetching has no side effects. The command tests cover
 * that, because {@link CommandRunner} prefetches before every command.
 */
class LookAheadTest {
  private final CommandRunner runner = new CommandRunner(1);
  private final RequestBuffer batch = new RequestBuffer();
  private final RequestDecoder decoder = new RequestDecoder(runner.table(), new RequestLimits());

  @AfterEach
  void close() {
    batch.close();
    runner.close();
  }

  private void decode(Object... command) {
    byte[] bytes = CommandRunner.encode(command);
    batch.clear();
    decoder.reset();
    batch.append(bytes, 0, bytes.length);
    decoder.decode(batch, 1);
    assertThat(batch.count()).isEqualTo(1);
  }

  private static long hash(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    try (Region region = new Region(64)) {
      Memory.put(region.address(), bytes, 0, bytes.length);
      return Memory.hash(region.address(), bytes.length);
    }
  }

  private long membersDict(String key) {
    return runner.keyspace().database(0).membersDict(hash(key));
  }

  @Test
  void theDecoderShouldPrecomputeTheHashOfTheFieldOrMemberArgument() {
    List<String> found = new ArrayList<>();
    for (Command command : runner.table().all()) {
      List<Argument> arguments = command.arguments();
      if (command.member() == 0) {
        continue;
      }
      Argument last = arguments.getLast();
      // command.member() is the position of the argument to prefetch. Check that the command's
      // syntax has a field or member there. For ZADD, skip the options before the member, because
      // the prefetcher assumes that there are none.
      Argument named =
          command.name().equals("zadd")
              ? last.parts().get(1)
              : arguments.get(command.member() - 1).parts().isEmpty()
                  ? arguments.get(command.member() - 1)
                  : last.parts().getFirst();
      assertThat(named.name()).as(command.name()).isIn("field", "member");
      found.add(command.name());
      List<Object> request = new ArrayList<>(List.of(command.name(), "key"));
      while (request.size() < command.member()) {
        request.add("1");
      }
      decode(request.toArray());
      assertThat(batch.memberHash(0)).as(command.name() + " without it").isZero();
      request.add("the-member");
      decode(request.toArray());
      assertThat(batch.memberHash(0)).as(command.name()).isEqualTo(hash("the-member"));
    }
    assertThat(found)
        .contains("sadd", "sismember", "hset", "hget", "hincrby", "zadd", "zscore", "zincrby");
    decode("GET", "key");
    assertThat(batch.memberHash(0)).isZero();
    decode("UNKNOWN", "key", "member");
    assertThat(batch.memberHash(0)).isZero();
  }

  @Test
  void shouldPrefetchTheFirstKeyOfAScript() {
    KeyHashing hashing = runner.keyspace().hashing();
    decode("EVAL", "return 1", "2", "first", "second");
    assertThat(batch.likelyKeyHash(0, hashing)).isEqualTo(hash("first"));
    assertThat(batch.keyHash(0)).isZero();
    decode("EVAL", "return 1", "0");
    assertThat(batch.likelyKeyHash(0, hashing)).isZero();
  }

  @Test
  void shouldPrefetchMembersOnlyInLargeCollections() {
    runner.wire("SET", "string", "s");
    runner.wire("RPUSH", "list", "a");
    runner.wire("SADD", "small-set", "a");
    runner.wire("SADD", "numbers", "1");
    runner.wire("HSET", "small-hash", "a", "1");
    runner.wire("ZADD", "small-zset", "1", "a");
    for (String key : List.of("missing", "string", "list", "numbers")) {
      assertThat(membersDict(key)).as(key).isZero();
    }
    for (String key : List.of("small-set", "small-hash", "small-zset")) {
      assertThat(membersDict(key)).as(key).isZero();
    }
    // Keep only one key in the database at a time. The prefetcher identifies a key by just a few
    // bits of its hash, so it could confuse two keys.
    for (List<String> add :
        List.of(
            List.of("SADD", "set", "member-%d"),
            List.of("HSET", "hash", "field-%d", "1"),
            List.of("ZADD", "zset", "1", "member-%d"))) {
      runner.wire("FLUSHALL");
      for (int i = 0; i < 1000; i++) {
        int member = i;
        runner.wire(add.stream().map(part -> part.replace("%d", "" + member)).toArray());
      }
      String key = add.get(1);
      assertThat(membersDict(key)).as(key).isNotZero();
    }
  }
}
