package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.member.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BusyWatchTest {
  private static final Map<String, Message> NOTICES =
      Map.of("b:1", new Message.Notice(Message.Kind.BUSY, "g", 1, "a"));

  private final List<Long> sentAtMillis = new ArrayList<>();
  private long millis;
  private long commands;
  private long thresholdMillis = 2000;
  private final BusyWatch watch =
      new BusyWatch(() -> commands, () -> thresholdMillis, (_, _) -> sentAtMillis.add(millis), 0);

  private void advance(long duration) {
    for (long end = millis + duration; millis < end; ) {
      millis += 50;
      watch.check(TimeUnit.MILLISECONDS.toNanos(millis));
    }
  }

  private void tick() {
    watch.ticked(TimeUnit.MILLISECONDS.toNanos(millis), NOTICES);
  }

  @Test
  void aResponsiveNodeShouldNotTellPeersThatItIsBusy() {
    for (int i = 0; i < 50; i++) {
      tick();
      advance(100);
    }
    assertThat(sentAtMillis).isEmpty();
  }

  @Test
  void heartbeatsShouldStopWhenACommandExceedsTheBusyReplyThreshold() {
    advance(10_000);
    tick();
    advance(10_000);
    assertThat(sentAtMillis.getFirst()).isEqualTo(10_200);
    assertThat(sentAtMillis.getLast()).isBetween(12_000L, 12_200L);
  }

  @Test
  void shouldApplyTheBusyThresholdPerCommand() {
    tick();
    for (int i = 0; i < 4; i++) {
      commands++;
      advance(1_500);
    }
    assertThat(sentAtMillis.getLast()).isGreaterThanOrEqualTo(5_900);
  }

  @Test
  void aHungNodeShouldStopHeartbeatsAfterFiveSecondsIfBusyReplyThresholdIsZero() {
    thresholdMillis = 0;
    tick();
    advance(20_000);
    assertThat(sentAtMillis.getLast()).isBetween(5_000L, 5_200L);
  }
}
