package dev.millrace.engine.command.sort;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import org.junit.jupiter.api.Test;

class SortPropagationTest {
  @Test
  void elementsOfEqualWeightShouldBeStoredInTheMastersOrder() {
    try (CommandRunner master = new CommandRunner(1);
        CommandRunner replica = new CommandRunner(2)) {
      for (int i = 0; i < 300; i++) {
        master.wire("SADD", "set", "m" + i);
        replica.wire("SADD", "set", "m" + (299 - i));
      }
      replica.wire("SETEX", "sorted", 100, "replaced");
      master.takeStream();
      master.wire("SORT", "set", "BY", "absent:*", "ALPHA", "STORE", "sorted");
      master
          .takeStreamArguments()
          .forEach(effect -> replica.wire(effect.stream().skip(1).toArray()));
      assertThat(replica.wire("LRANGE", "sorted", 0, -1))
          .startsWith("*300")
          .isEqualTo(master.wire("LRANGE", "sorted", 0, -1));
      assertThat(replica.wire("TTL", "sorted")).isEqualTo(":-1\r\n");
    }
  }
}
