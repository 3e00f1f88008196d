package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that commands alone bound the garbage, as in a replay: no background task runs here. */
class GarbageTest {
  private static final int MEMBERS = 1000;
  private static final int REPEATS = 30;

  private final CommandRunner runner = new CommandRunner(1);

  @AfterEach
  void closeWithoutLeaks() {
    runner.close();
  }

  /** Runs commands that are separated by semicolons. */
  private void run(String commands) {
    for (String command : commands.split(";", -1)) {
      assertThat(runner.wire((Object[]) command.trim().split(" +", -1))).doesNotStartWith("-");
    }
    runner.takeStream();
  }

  private void fill(String command) {
    IntStream.range(0, MEMBERS)
        .forEach(i -> run(command.replace("#", i + "").replace("VALUE", i + "v".repeat(1000))));
  }

  private long used() {
    return runner.keyspace().usedBytes();
  }

  @ParameterizedTest
  @CsvSource({
    "ZADD a # VALUE, ZUNIONSTORE b 1 a",
    "SADD a VALUE, SUNIONSTORE t a; RENAME t b",
    "HSET a f# VALUE, COPY a b; UNLINK b",
    "RPUSH a VALUE, COPY a b REPLACE; LTRIM b 0 0",
    "RPUSH a VALUE, COPY a b; PEXPIREAT b 1",
    "XADD a * f VALUE, COPY a b REPLACE; XTRIM b MAXLEN 1",
    "SADD a VALUE, COPY a b DB 1 REPLACE",
    "SADD a VALUE, MULTI; COPY a b; DEL b; COPY a b; DEL b; EXEC"
  })
  void l7_rebuildingAValueShouldNeedNoMoreThanThreeCopies(String member, String rebuild) {
    fill(member);
    long copyBytes = used();
    for (int i = 0; i < REPEATS; i++) {
      run(rebuild);
      assertThat(used()).isLessThan(copyBytes * 7 / 2);
    }
  }

  @Test
  void l7_aScriptShouldFreeItsGarbageWhileItRuns() {
    fill("SADD a VALUE");
    long copyBytes = used();
    runner.wire("EVAL", "for i = 1, 30 do redis.call('sunionstore', 'b', 'a') end", 0);
    assertThat(used()).isBetween(copyBytes * 3 / 2, copyBytes * 7 / 2);
  }

  @Test
  void l7_repeatedFlushesOfSmallKeysShouldNotAccumulate() {
    long emptyBytes = used();
    fill("SET k# # EX 100");
    long fullBytes = used() - emptyBytes;
    for (int i = 0; i < REPEATS; i++) {
      run("FLUSHALL ASYNC");
      fill("SET k# # EX 100");
      assertThat(used() - emptyBytes).isLessThan(fullBytes * 3 / 2);
    }
  }

  @Test
  void l7_repeatedFlushesOfOneKeyShouldNotAccumulate() {
    long emptyBytes = used();
    fill("SET k v EX 100; FLUSHDB ASYNC");
    assertThat(used()).isLessThan(emptyBytes + 1024);
  }

  @Test
  void l6_deletingLargeValuesAndWritingSmallOnesShouldFreeLittle() {
    fill("SADD a VALUE");
    run("COPY a b; COPY a c");
    long before = used();

    run("DEL a; DEL b; GET k");
    assertThat(used()).isEqualTo(before);
    run("FLUSHALL ASYNC");
    Stream.of("k", "l").forEach(key -> run("SET " + key + " v"));
    assertThat(used()).isBetween(before * 8 / 10, before - 1);
  }
}
