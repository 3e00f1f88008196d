package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.EncodingSettings;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random Redis Stream commands on Millrace and a real Redis. Compares the replies, the data
 * and the propagated commands.
 */
@Tag("server")
class StreamsBesideRedisTest {
  private static final int COMMANDS = Integer.getInteger("millrace.differential", 4_000);
  private static final int CLIENTS = 2;
  private static final String WRAPPED = "entries-read\r\n:-";

  @ParameterizedTest
  @ValueSource(longs = 1)
  @Tag("quick")
  void shouldReplyAsRedisDoes(long seed) throws IOException {
    int entries = 2 + (int) (seed % 7);
    int bytes = seed % 3 == 0 ? 300 : 4096;
    RealRedis redis =
        RealRedis.start(
            "--stream-node-max-entries",
            Integer.toString(entries),
            "--stream-node-max-bytes",
            Integer.toString(bytes),
            "--appendonly",
            "yes",
            "--auto-aof-rewrite-percentage",
            "0");
    try (SideBySide both = new SideBySide(redis, "seed " + seed, seed, CLIENTS)) {
      both.runner().config().encodings.streamNodeMaxEntries.value(entries);
      both.runner().config().encodings.streamNodeMaxBytes.value(bytes);
      StreamMix mix = new StreamMix(both, new SplittableRandom(seed), CLIENTS);
      mix.run(COMMANDS);
      mix.compareDatasets();
      List<List<String>> effects = both.runner().takeStreamArguments();
      compareEffects(seed, withoutGroupUpdates(effects), redis);
      compareReplica(seed, both.runner(), effects);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4})
  @Tag("long")
  void additionalRandomRunsShouldMatchRedis(long seed) throws IOException {
    shouldReplyAsRedisDoes(seed);
  }

  /**
   * Replays the propagated commands on a replica, and checks that the replica has the same Redis
   * Streams as the master. Ignores delivery times and delivery counts. Re-reading a pending entry
   * changes both, but Redis does not propagate such a read.
   */
  private static void compareReplica(long seed, CommandRunner master, List<List<String>> effects) {
    try (CommandRunner replica = new CommandRunner(seed)) {
      EncodingSettings ofMaster = master.config().encodings;
      EncodingSettings ofReplica = replica.config().encodings;
      ofReplica.streamNodeMaxEntries.value(ofMaster.streamNodeMaxEntries.value());
      ofReplica.streamNodeMaxBytes.value(ofMaster.streamNodeMaxBytes.value());
      replica.keyspace().expiryMode(ExpiryMode.IGNORE);
      replica.setMillis(master.nowMillis());
      for (List<String> effect : effects) {
        if (!effect.get(1).matches("MULTI|EXEC")) {
          String reply = replica.wire(effect.subList(1, effect.size()).toArray());
          assertThat(reply).as("seed %d: %s", seed, effect).doesNotStartWith("-");
        }
      }
      for (String key : StreamMix.KEYS) {
        String expected = contents(master, key);
        String actual = contents(replica, key);
        if (expected.contains(WRAPPED)) {
          expected = withoutCounts(expected);
          actual = withoutCounts(actual);
        }
        assertThat(actual).as("seed " + seed).isEqualTo(expected);
      }
    }
  }

  private static String contents(CommandRunner runner, String key) {
    String info = runner.wire("XINFO", "STREAM", key, "FULL", "COUNT", "0");
    return StreamMix.withoutTimestamps()
        .apply(info)
        .replaceAll(":[T0-9]+\r\n:\\d+\r\n", ":T\r\n:N\r\n");
  }

  /**
   * Masks the entries-read and lag fields of an XINFO reply. These fields differ between master and
   * replica if entries-read overflows, because the master does not propagate the overflowed value.
   */
  private static String withoutCounts(String info) {
    return info.replaceAll("(entries-read\r\n)\\S+(\r\n\\$3\r\nlag\r\n)\\S+", "$1?$2?");
  }

  private static void compareEffects(long seed, List<List<String>> ours, RealRedis redis)
      throws IOException {
    List<List<String>> theirs =
        withoutGroupUpdates(PropagationBesideRedisTest.appendOnlyFile(redis)).stream()
            .map(StreamsBesideRedisTest::withoutLimit)
            .toList();
    for (int i = 0; i < Math.min(ours.size(), theirs.size()); i++) {
      assertThat(PropagationBesideRedisTest.isSame(ours.get(i), theirs.get(i)))
          .as(
              "seed %d, effect %d: %s beside %s, after %s",
              seed, i, ours.get(i), theirs.get(i), ours.subList(Math.max(0, i - 3), i))
          .isTrue();
    }
    assertThat(ours).as("seed " + seed).hasSameSizeAs(theirs);
  }

  /** Redis leaves LIMIT in a trim that it has made exact, although a client may not send that. */
  private static List<String> withoutLimit(List<String> effect) {
    List<String> words = new ArrayList<>(effect);
    for (int i = words.size() - 2; i > 2 && words.get(1).matches("(?i)XADD|XTRIM"); i--) {
      if (words.get(i).equalsIgnoreCase("LIMIT")) {
        words.subList(i, i + 2).clear();
      }
    }
    return words;
  }

  /**
   * Removes XGROUP SETID, XGROUP CREATECONSUMER, MULTI and EXEC from the propagated commands.
   * Unlike Redis 7.0, Millrace propagates extra XGROUP commands for XREADGROUP. They update the
   * entries-read counter, or create a consumer that received no entries.
   */
  private static List<List<String>> withoutGroupUpdates(List<List<String>> effects) {
    return effects.stream()
        .filter(effect -> !effect.get(1).matches("(?i)MULTI|EXEC"))
        .filter(effect ->
            !(effect.get(1).equalsIgnoreCase("XGROUP")
                && effect.get(2).matches("(?i)SETID|CREATECONSUMER")))
        .toList();
  }
}
