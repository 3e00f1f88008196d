package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.Body;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DurableStateTest {
  private final FakeWorld world = new FakeWorld();
  private final List<String> done = new ArrayList<>();
  private String content = "";
  private final DurableState durable = new DurableState(world, () -> content);

  DurableStateTest() {
    world.slowDisk();
  }

  private void criticalChange(String what) {
    content = what;
    durable.saveBeforeSending();
    durable.whenSaved(() -> done.add(what));
    durable.run();
  }

  @Test
  void shouldHoldMessagesUntilCriticalStateIsOnDisk() {
    criticalChange("first");
    durable.whenSaved(() -> done.add("whatever is said after it"));
    assertThat(done).isEmpty();
    world.completeWrite(null);
    assertThat(done).containsExactly("first", "whatever is said after it");
    durable.whenSaved(() -> done.add("said at once"));
    assertThat(done).hasSize(3);
  }

  @Test
  void shouldHoldMessagesUntilTheLatestChangeIsSaved() {
    criticalChange("first");
    criticalChange("second");
    assertThat(world.written).isEqualTo("first");
    world.completeWrite(null);
    assertThat(done).isEmpty();
    assertThat(world.written).isEqualTo("second");
    world.completeWrite(null);
    assertThat(done).containsExactly("first", "second");
  }

  @Test
  void shouldSendMessagesImmediatelyAfterANonCriticalChange() {
    durable.changed();
    durable.whenSaved(() -> done.add("said"));
    assertThat(done).containsExactly("said");
  }

  @Test
  void shouldRetryAFailedSaveEverySecond() {
    criticalChange("first");
    world.completeWrite("No space left");
    world.written = "";
    world.advance(999);
    durable.run();
    assertThat(world.written).isEmpty();
    world.advance(1);
    durable.run();
    assertThat(world.written).isEqualTo("first");
    assertThat(done).isEmpty();
    world.completeWrite(null);
    assertThat(done).containsExactly("first");
  }

  @Test
  void shouldReportTheResultOfASaveToTheCaller() {
    durable.save(failure -> done.add("failure " + failure));
    world.completeWrite("No space left");
    durable.save(failure -> done.add("failure " + failure));
    world.completeWrite(null);
    assertThat(done).containsExactly("failure No space left", "failure null");
  }

  @Test
  void l7_shouldCloseALinkThatDoesNotDrain() {
    Member publisher = new Member("a");
    Node hung = publisher.master("b", 1, 1);
    publisher.world.wires.getLast().unsentBytes = publisher.queuedBytesMax() + 1;
    publisher.sender.publish(new Body.Message(new byte[1], new byte[1]), false);
    assertThat(publisher.sentTo(hung)).isEmpty();
    assertThat(hung.outbound()).isNull();
  }
}
