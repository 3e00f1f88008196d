package dev.millrace.engine.cluster.state;

import static dev.millrace.engine.cluster.state.Member.id;
import static dev.millrace.engine.cluster.state.Member.slots;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.state.SlotMove.Kind;
import dev.millrace.engine.cluster.state.SlotMove.Peer;
import dev.millrace.engine.cluster.wire.Address;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SlotRecordTest {
  private static final Peer PEER =
      new Peer(id("b"), "other.1", id("f"), new Address("::1", 7000, 0, 17000));

  private static final SlotRecord RECORD =
      new SlotRecord(
          "group.1",
          3,
          id("1"),
          id("a"),
          id("c"),
          9,
          SlotRecord.Basis.COMPLETE,
          4,
          slots(0, 1, 2, 7, 16383),
          List.of(
              new SlotMove(Kind.MIGRATING, slots(7), PEER, 0, 0),
              new SlotMove(Kind.COPIED, slots(10, 11), PEER, 4, 123_456),
              new SlotMove(
                  Kind.ANSWERED, slots(), new Peer(id("d"), "", id("d"), Address.UNKNOWN), 2, 0)));

  /** AOFs and RDB files hold this text, so it must stay readable. */
  private static final String TEXT =
      "1 group.1 3 %s %s %s 9 COMPLETE 4 0-2,7,16383".formatted(id("1"), id("a"), id("c"))
          + " MIGRATING;7;0;0;%s;other.1;%s;7000;0;17000;::1".formatted(id("b"), id("f"))
          + " COPIED;10-11;4;123456;%s;other.1;%s;7000;0;17000;::1".formatted(id("b"), id("f"))
          + " ANSWERED;-;2;0;%s;;%s;0;0;0;".formatted(id("d"), id("d"));

  @Test
  void theStoredTextShouldNotChange() {
    assertThat(RECORD.text()).isEqualTo(TEXT);
    assertThat(SlotRecord.parse(TEXT)).isEqualTo(RECORD);
  }

  @Test
  void aRecordOfALaterVersionShouldCountAsMissing() {
    assertThat(SlotRecord.parse("2" + TEXT.substring(1))).isNull();
    assertThat(SlotRecord.parse(TEXT.replace("COPIED", "LENT"))).isNull();
    assertThat(SlotRecord.parse("")).isNull();
  }

  @Test
  void aPeerShouldBeToldOnlyTheMovesThatConcernItsGroup() {
    Node successor = new Member("a").master("e", 1);
    successor.group = "other.1";
    assertThat(RECORD.toldTo(successor).moves()).isEqualTo(RECORD.moves().subList(0, 2));
  }

  @Test
  void aCorruptTextShouldBeRejectedOrReadBackAsItIsUnderstood() {
    SplittableRandom random = new SplittableRandom(1);
    String alphabet = " ;,-0123456789x";
    for (int i = 0; i < 5_000; i++) {
      StringBuilder text = new StringBuilder(TEXT);
      int at = random.nextInt(TEXT.length());
      text.replace(
          at, at + random.nextInt(3), "" + alphabet.charAt(random.nextInt(alphabet.length())));
      SlotRecord read = SlotRecord.parse(text.toString());
      if (read != null) {
        assertThat(SlotRecord.parse(read.text())).isEqualTo(read);
      }
    }
  }
}
