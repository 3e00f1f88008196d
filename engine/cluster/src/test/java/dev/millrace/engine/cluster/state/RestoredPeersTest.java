package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.Header;
import java.util.BitSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the detection of a peer that restarted with old state. The peer is known to own slots 1 and
 * 2 with config epoch 5.
 */
class RestoredPeersTest {
  private final Node peer = new Member("a").master("b", 5, 1, 2);

  private int forgotten(String master, long epoch, BitSet slots) {
    return RestoredPeers.forgottenSlots(
        peer,
        new Header(
            peer.id(),
            master,
            Set.of(),
            peer.address(),
            9,
            epoch,
            0,
            slots,
            true,
            false,
            false,
            false));
  }

  @Test
  void shouldDetectThatARestoredMasterForgotItsPromotion() {
    assertThat(forgotten("c", 1, Member.slots(1, 2))).isEqualTo(2);
  }

  @Test
  void shouldDetectThatARestoredMasterForgotAnImportedSlot() {
    assertThat(forgotten("", 4, Member.slots(1))).isOne();
  }

  @Test
  void shouldNotMistakeTopologyChangesForARestore() {
    assertThat(forgotten("c", 6, Member.slots(1, 2))).isZero();
    assertThat(forgotten("", 5, Member.slots(1))).isZero();
    assertThat(forgotten("c", 1, Member.slots(3))).isZero();
  }
}
