package dev.millrace.aof.resync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.ReplicationId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how a replica validates a new or resumed snapshot transfer after {@code +FULLRESYNC}. */
class BasePartTest {
  private static final ReplicationId ID = ReplicationId.random(new SplittableRandom(1));
  private static final byte[] CONTENT = "123456789".getBytes(StandardCharsets.US_ASCII);
  private static final BaseIdentity BASE = new BaseIdentity(ID, 700, 9, 0xe3069283);
  private static final BasePart HELD = new BasePart(BASE, 4);

  private static @Nullable BasePart read(BasePart announced, @Nullable BasePart offered)
      throws IOException {
    return BasePart.announcedBy(announced.announcement().strip(), 700, offered);
  }

  private static byte[] receive(BasePart start, byte[] sent) throws IOException {
    ReadableByteChannel source = Channels.newChannel(new ByteArrayInputStream(sent));
    return Channels.newInputStream(new BaseInput(source, start, _ -> {})).readAllBytes();
  }

  @Test
  void theSnapshotHeaderFormatIsStable() {
    assertThat(HELD.announcement()).isEqualTo("+BASE " + ID + "-700-9-e3069283:4\r\n");
  }

  @Test
  void aReplicaAcceptsEitherTheRestOfItsPartialSnapshotOrAWholeNewOne() throws IOException {
    BasePart other = new BasePart(new BaseIdentity(ID, 700, 10, 1), 0);

    assertThat(read(HELD, HELD)).isEqualTo(HELD);
    assertThat(read(other, HELD)).isEqualTo(other);
    assertThat(BasePart.announcedBy("$9", 700, HELD)).isNull();
  }

  @Test
  void l5_rejectsAResumeThatWasNotRequested() {
    BasePart otherContent = new BasePart(new BaseIdentity(ID, 700, 9, 1), 4);

    assertThatThrownBy(() -> read(new BasePart(BASE, 5), HELD)).hasMessageContaining("asked for");
    assertThatThrownBy(() -> read(otherContent, HELD)).hasMessageContaining("asked for");
    assertThatThrownBy(() -> read(HELD, null)).hasMessageContaining("a whole one");
    assertThatThrownBy(() -> read(new BasePart(BASE, 10), HELD)).hasMessageContaining("invalid");
    assertThatThrownBy(() -> BasePart.announcedBy(HELD.announcement().strip(), 701, HELD))
        .hasMessageContaining("invalid");
  }

  @Test
  void l5_rejectsASnapshotWithAWrongLengthOrChecksum() throws IOException {
    BasePart whole = new BasePart(BASE, 0);

    assertThat(receive(whole, CONTENT)).isEqualTo(CONTENT);
    assertThat(receive(HELD, new byte[5])).hasSize(5);
    assertThatThrownBy(() -> receive(whole, new byte[9])).isInstanceOf(BaseMismatchException.class);
    assertThatThrownBy(() -> receive(HELD, new byte[4])).isInstanceOf(BaseMismatchException.class);
    assertThatThrownBy(() -> receive(HELD, new byte[6])).isInstanceOf(BaseMismatchException.class);
  }
}
