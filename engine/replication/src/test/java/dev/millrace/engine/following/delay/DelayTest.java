package dev.millrace.engine.following.delay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.following.FollowerParts;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a delayed replica, with a fake clock and a fake AOF reader. */
class DelayTest {
  private static final long DELAY_MILLIS = 60_000;

  private final FollowerParts parts = new FollowerParts();
  private final Delay delay = parts.delay;

  @BeforeEach
  void enableDelay() {
    parts.config.persistence.appendonly.value(true);
    parts.config.replication.replApplyDelay.value(DELAY_MILLIS / 1000);
  }

  @AfterEach
  void close() throws IOException {
    parts.close();
  }

  private void advanceMillis(long millis) {
    parts.nowMillis += millis;
    while (delay.run(parts.nowMillis)) {
      // Repeat until no work is due. Each call simulates one executor loop iteration.
    }
  }

  private DelayedApply applying() {
    return Objects.requireNonNull(delay.delayedApply());
  }

  @Test
  void shouldApplyEachCommandOnlyAfterTheDelay() throws IOException {
    delay.reconfigure(true);
    parts.journal("NOTE first", "NOTE second");
    long journaled = parts.stream.offset();
    advanceMillis(1000);
    parts.journal("NOTE later");
    advanceMillis(DELAY_MILLIS - 1001);
    assertThat(parts.applied).isEmpty();
    assertThat(applying().state()).isEqualTo("delayed");
    advanceMillis(1);
    assertThat(parts.applied).containsExactly("first", "second");
    assertThat(applying().appliedOffset()).isEqualTo(journaled);
    advanceMillis(1000);
    assertThat(parts.applied).containsExactly("first", "second", "later");
    assertThat(applying().state()).isEqualTo("level");
  }

  @Test
  void shouldNotApplyATransactionThatSpansTheStopOffset() throws IOException {
    delay.reconfigure(true);
    parts.journal("NOTE before");
    long before = parts.stream.offset();
    parts.journal("MULTI", "NOTE a", "NOTE b", "EXEC");
    applying().until(parts.stream.offset() - 1);
    applying().catchUp();
    advanceMillis(0);
    assertThat(parts.applied).containsExactly("before");
    assertThat(applying().appliedOffset()).isEqualTo(before);
    assertThat(applying().state()).isEqualTo("held");
    applying().until(-1);
    advanceMillis(0);
    assertThat(parts.applied).containsExactly("before", "a", "b");
  }

  @Test
  void shouldRefusePromotionBeforeReachingTheStopOffset() throws IOException {
    delay.requireEndReached();
    delay.reconfigure(true);
    parts.journal("NOTE wanted");
    long wanted = parts.stream.offset();
    parts.journal("NOTE mistake");
    assertThatThrownBy(delay::requireEndReached).isInstanceOf(CommandError.class);
    applying().until(wanted);
    assertThatThrownBy(delay::requireEndReached).isInstanceOf(CommandError.class);
    applying().catchUp();
    advanceMillis(0);
    assertThatCode(delay::requireEndReached).doesNotThrowAnyException();
    assertThat(parts.applied).containsExactly("wanted");
    assertThat(delay.isCaughtUp()).isFalse();
  }

  @Test
  void aReplicaShouldLeaveDelayedModeOnlyAfterApplyingAllPendingCommands() throws IOException {
    assertThat(delay.needsReconfigure(false)).isFalse();
    delay.reconfigure(false);
    assertThat(delay.isOn()).isFalse();
    delay.reconfigure(true);
    assertThat(delay.isOn()).isTrue();
    parts.journal("NOTE waits");
    parts.config.replication.replApplyDelay.value(0);
    delay.reconfigure(true);
    assertThat(delay.isOn()).as("while something waits").isTrue();
    advanceMillis(0);
    assertThat(delay.needsReconfigure(true)).isTrue();
    delay.reconfigure(true);
    assertThat(delay.isOn()).isFalse();
    assertThat(delay.isStillReadingLog()).as("until the thread that reads has ended").isTrue();
    assertThat(parts.applied).containsExactly("waits");
  }

  @Test
  void shouldClearAStopOffsetThatWasAlreadyPassed() throws IOException {
    byte[] first = FollowerParts.bytes("NOTE first");
    parts.apply(first);
    parts.config.replication.replApplyUntil.value(1);
    delay.reconfigure(true);
    parts.journal("NOTE second");
    advanceMillis(DELAY_MILLIS);
    assertThat(parts.applied).containsExactly("first", "second");
    assertThat(parts.config.replication.replApplyUntil.value()).isEqualTo(-1);
  }

  @Test
  void shouldStopApplyingAtACorruptCommandInTheAof() throws IOException {
    delay.reconfigure(true);
    byte[] sent = FollowerParts.bytes("NOTE lost");

    byte[] corrupt = sent.clone();
    corrupt[1] = 'x';
    parts.journal(sent, corrupt);
    advanceMillis(DELAY_MILLIS);
    assertThat(applying().state()).isEqualTo("failed");
    assertThat(applying().appliedOffset()).isZero();
    assertThat(parts.applied).isEmpty();
  }
}
