package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests when the shards of a single run may end. */
class CommonEndTest {
  private static final long SECOND = 1_000_000_000;

  @Test
  void noShardShouldEndUntilASecondAfterTheLastHasItsBase() {
    CommonEnd end = new CommonEnd();
    end.awaits("small");
    end.awaits("large");
    end.arrived("small", 0);
    assertThat(end.isDue(60 * SECOND)).isFalse();

    end.arrived("large", 60 * SECOND);
    assertThat(end.isDue(60 * SECOND + 1)).isFalse();
    assertThat(end.isDue(61 * SECOND)).isTrue();

    end.arrived("small", 61 * SECOND);
    assertThat(end.isDue(61 * SECOND)).as("after the first has ended").isTrue();
  }
}
