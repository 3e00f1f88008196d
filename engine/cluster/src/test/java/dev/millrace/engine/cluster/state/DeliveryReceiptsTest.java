package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.NodeFlag;
import org.junit.jupiter.api.Test;

class DeliveryReceiptsTest {
  private final Member member = new Member("a");

  @Test
  void aNodeThatRefusesConnectionsShouldBeSuspectedWhileItsReceiptIsAwaited() {
    Node dead = member.master("b", 5, 1);
    Heartbeats heartbeats =
        new Heartbeats(
            member.world, member, member.known, member.sender, new Traffic(), member.failures);
    member.echoes.await(dead, () -> {}, () -> {});

    for (int millis = 0; millis <= 2 * Member.TIMEOUT_MILLIS; millis += 100) {
      requireNonNull(dead.outbound()).close();
      member.world.advance(100);
      heartbeats.next();
      member.echoes.advance();
    }

    assertThat(dead.flags).contains(NodeFlag.SUSPECTED);
  }
}
