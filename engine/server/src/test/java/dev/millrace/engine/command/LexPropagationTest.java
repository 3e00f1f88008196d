package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LexPropagationTest {
  @Test
  void aLexRangeOverDifferentScoresShouldChangeAReplicaAsItChangedTheMaster() {
    SplittableRandom random = new SplittableRandom(1);
    try (CommandRunner master = new CommandRunner(1);
        CommandRunner replica = new CommandRunner(2)) {
      // Opposite orders of insertion give trees of different shapes.
      for (int i = 0; i < 1000; i++) {
        master.wire("ZADD", "z", i % 7, i);
        replica.wire("ZADD", "z", (999 - i) % 7, 999 - i);
      }
      master.takeStream();
      for (int i = 0; i < 40; i++) {
        int from = random.nextInt(100, 900);
        String min = "[" + from;
        String max = "[" + (from + 50);
        master.wire("ZRANGESTORE", "up", "z", min, max, "BYLEX", "LIMIT", i % 9, 4);
        master.wire("ZRANGESTORE", "down", "z", max, min, "BYLEX", "REV", "LIMIT", i % 9, 4);
        master.wire("ZREMRANGEBYLEX", "z", min, max);
        master
            .takeStreamArguments()
            .forEach(effect -> replica.wire(effect.stream().skip(1).toArray()));
        for (String key : List.of("up", "down", "z")) {
          assertThat(replica.wire("ZRANGE", key, 0, -1))
              .isEqualTo(master.wire("ZRANGE", key, 0, -1));
        }
      }
    }
  }
}
