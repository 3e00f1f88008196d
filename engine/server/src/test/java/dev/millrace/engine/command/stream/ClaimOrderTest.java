package dev.millrace.engine.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Compaction;
import dev.millrace.engine.memory.BlockMover;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the results of XREADGROUP CLAIM against a reference model, while defragmentation runs
 * constantly.
 */
class ClaimOrderTest {
  private static final Pattern ID = Pattern.compile("\r\n(\\d+)-0\r\n");
  private static final int ENTRIES = 600;

  /**
   * The expected state of a pending entry of the consumer group.
   *
   * @param millis the time of the last delivery, or 0 if XNACK has released the entry
   * @param release 1 for the first entry that XNACK released, 2 for the second, and so on;
   *     Long.MAX_VALUE if the entry is not released
   */
  private record Delivery(String consumer, long millis, long release) {}

  private final CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1);
  private final Map<Integer, Delivery> pending = new TreeMap<>();
  private final Set<Integer> deleted = new HashSet<>();
  private long releases;

  @AfterEach
  void close() {
    runner.close();
  }

  private String run(String line) {
    return runner.wire((Object[]) line.split(" "));
  }

  private List<Integer> claim(String consumer, int count, long idleMillis) {
    String reply =
        run(
            "XREADGROUP GROUP g %s COUNT %d CLAIM %d STREAMS s >"
                .formatted(consumer, count, idleMillis));
    return ID.matcher(reply).results().map(id -> Integer.valueOf(id.group(1))).toList();
  }

  private void deliver(int entries) {
    for (int id = 1; id <= entries; id++) {
      run("XADD s " + id + " a 1");
      pending.put(id, new Delivery("c0", runner.nowMillis(), Long.MAX_VALUE));
    }
    run("XGROUP CREATE s g 0");
    run("XREADGROUP GROUP g c0 STREAMS s >");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("slow")
  void shouldClaimNackedEntriesBeforeIdleEntries(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Compaction compaction =
        new Compaction(runner.keyspace(), BlockMover.ofAllSlabs(runner.memory()));
    deliver(ENTRIES);
    for (int step = 0; step < 2_000; step++) {
      change(random);
      runner.advanceMillis(random.nextInt(2));
      runner.takeStream();
      for (int i = random.nextInt(8); i > 0; i--) {
        compaction.step(1);
      }
    }
    checkClaim("c1", ENTRIES, 0);
  }

  private void change(SplittableRandom random) {
    int id = 1 + random.nextInt(ENTRIES);
    String consumer = "c" + random.nextInt(20);
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> checkClaim(consumer, 1 + random.nextInt(4), random.nextInt(600));
      case 3, 4, 5 -> {
        run("XNACK s g FAIL IDS 1 " + id);
        pending.replace(id, new Delivery("", 0, ++releases));
      }
      case 6, 7, 8 -> {
        long millis = random.nextInt(9) == 0 ? 0 : runner.nowMillis() - random.nextInt(500);
        run("XCLAIM s g %s 0 %d TIME %d FORCE".formatted(consumer, id, millis));
        pending.put(id, new Delivery(consumer, millis, Long.MAX_VALUE));
        pending.keySet().removeIf(each -> each == id && deleted.contains(id));
      }
      case 9 -> {
        run("XACK s g " + id);
        pending.remove(id);
      }
      case 10 -> {
        run("XDEL s " + id);
        deleted.add(id);
      }
      default -> bulkChange(random, consumer);
    }
  }

  private void bulkChange(SplittableRandom random, String consumer) {
    switch (random.nextInt(8)) {
      case 0 -> {
        run("XGROUP DELCONSUMER s g " + consumer);
        pending.values().removeIf(each -> each.consumer().equals(consumer));
      }
      case 1 -> {
        run("COPY s t");
        run("RENAME t s");
      }
      case 2 -> {
        String dump = run("DUMP s");
        String payload = dump.substring(dump.indexOf('\n') + 1, dump.length() - 2);
        assertThat(
                runner.wire(
                    "RESTORE", "s", 0, payload.getBytes(StandardCharsets.ISO_8859_1), "REPLACE"))
            .isEqualTo("+OK\r\n");
      }
      default -> {
        run("XREADGROUP GROUP g " + consumer + " STREAMS s 0");
        pending.replaceAll((id, each) ->
            each.consumer().equals(consumer) && !deleted.contains(id)
                ? new Delivery(consumer, runner.nowMillis(), Long.MAX_VALUE)
                : each);
      }
    }
  }

  private void checkClaim(String consumer, int count, long idleMillis) {
    List<Integer> expected =
        pending.entrySet().stream()
            .filter(each -> !deleted.contains(each.getKey()))
            .filter(each -> runner.nowMillis() - each.getValue().millis() >= idleMillis)
            .sorted(
                Map.Entry.comparingByValue(
                    Comparator.comparingLong(Delivery::millis)
                        .thenComparingLong(Delivery::release)))
            .limit(count)
            .map(Map.Entry::getKey)
            .toList();
    assertThat(claim(consumer, count, idleMillis)).isEqualTo(expected);
    expected.forEach(
        id -> pending.put(id, new Delivery(consumer, runner.nowMillis(), Long.MAX_VALUE)));
  }

  @Test
  void shouldClaimAnEntryThatWasTrimmedAndAddedAgain() {
    deliver(2);
    run("XTRIM s MAXLEN 0");
    assertThat(claim("d", 5, 0)).isEmpty();

    run("XSETID s 1");
    assertThat(claim("d", 5, 0)).isEmpty();
    run("XADD s 2 a 2");

    assertThat(claim("d", 5, 0)).containsExactly(2);
  }

  @Test
  void destroyingAGroupShouldFreeTheClaimIndex() {
    run("XGROUP CREATE s other 0 MKSTREAM");
    deliver(ENTRIES);
    run("XGROUP DESTROY s g");
    long before = usedBytes();
    run("XGROUP CREATE s g 0");
    run("XREADGROUP GROUP g c0 STREAMS s >");
    long withoutIndex = usedBytes();

    assertThat(claim("c0", 1, 1_000)).isEmpty();
    assertThat(usedBytes()).isGreaterThan(withoutIndex);

    run("XGROUP DESTROY s g");
    assertThat(usedBytes()).isEqualTo(before);
  }

  private long usedBytes() {
    long onlyEntry = runner.keyspace().database(0).iteration().randomKey();
    return runner.keyspace().inspection().memoryUsage(onlyEntry);
  }
}
