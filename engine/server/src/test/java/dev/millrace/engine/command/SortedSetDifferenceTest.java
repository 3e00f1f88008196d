package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Compares ZDIFF with a model, for inputs of every encoding and of sizes around its threshold. */
class SortedSetDifferenceTest {
  private static final int[] SIZES = {0, 3, 16, 17, 60, 300};

  @Test
  void shouldKeepTheMembersThatNoOtherInputHas() {
    SplittableRandom random = new SplittableRandom(1);
    try (CommandRunner runner = new CommandRunner(1)) {
      for (int round = 0; round < 150; round++) {
        int inputs = random.nextInt(1, 5);
        List<Object> request = new ArrayList<>(List.of("ZDIFF", inputs));
        TreeSet<String> expected = new TreeSet<>();
        for (int i = 0; i < inputs; i++) {
          TreeSet<String> members = fill(runner, "k" + i, random);
          request.add("k" + i);
          if (i == 0) {
            expected.addAll(members);
          } else {
            expected.removeAll(members);
          }
        }
        StringBuilder reply = new StringBuilder("*" + expected.size() + "\r\n");
        expected.forEach(each -> reply.append("$%d\r\n%s\r\n".formatted(each.length(), each)));

        assertThat(runner.wire(request.toArray())).isEqualTo(reply.toString());
      }
    }
  }

  /** Creates a set, or a sorted set whose scores are all equal. */
  private static TreeSet<String> fill(CommandRunner runner, String key, SplittableRandom random) {
    int size = SIZES[random.nextInt(SIZES.length)];
    boolean hasWords = random.nextInt(4) > 0;
    TreeSet<String> members = new TreeSet<>();
    while (members.size() < size) {
      members.add((hasWords && random.nextBoolean() ? "m" : "") + random.nextInt(2 * size));
    }
    boolean isSet = random.nextBoolean();
    runner.wire("DEL", key);
    for (String member : members) {
      String _ = isSet ? runner.wire("SADD", key, member) : runner.wire("ZADD", key, 1, member);
    }
    return members;
  }
}
