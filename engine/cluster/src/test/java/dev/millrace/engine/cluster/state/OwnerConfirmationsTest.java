package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class OwnerConfirmationsTest {
  private final Member member = new Member("a");
  private final OwnerConfirmations confirmations =
      new OwnerConfirmations(member.known, member.sender, member.echoes);

  @Test
  void aReplicaThatJoinsTheOwnerDuringACheckShouldBeInformedToo() {
    member.assign(member.self, 1, 1);
    Node owner = member.master("b", 2, 2);
    AtomicBoolean isConfirmed = new AtomicBoolean();
    confirmations.whenConfirmed(owner, () -> isConfirmed.set(true));
    Node replica = member.replica("c", owner);

    confirmations.advance();
    assertThat(isConfirmed).isFalse();
    requireNonNull(replica.outbound()).pongsReceived++;
    member.echoes.onPong();
    confirmations.advance();

    assertThat(isConfirmed).isTrue();
  }
}
