package dev.millrace.aof.resync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.ReplicationId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the check of a base whose length and checksum arrive after it. */
class BaseTrailerTest {
  private static final byte[] BASE = "123456789".getBytes(StandardCharsets.US_ASCII);
  private static final int CRC32C = 0xe3069283;
  private static final BaseIdentity PROVISIONAL =
      new BaseIdentity(ReplicationId.parse("a".repeat(40)), 7, 4, 1, BaseIdentity.Scope.HEAD);

  private final BaseTrailer trailer = new BaseTrailer(PROVISIONAL);

  private byte[] read() throws IOException {
    return Channels.newInputStream(
            new BaseInput(
                Channels.newChannel(new ByteArrayInputStream(BASE)),
                new BasePart(PROVISIONAL, 0),
                trailer,
                _ -> {}))
        .readAllBytes();
  }

  @Test
  void aBaseMayBeLongerThanItsEstimate() throws IOException {
    trailer.accept(ByteBuffer.wrap(BaseTrailer.encode(BASE.length, CRC32C)));
    assertThat(read()).isEqualTo(BASE);
    BasePart part = new BasePart(PROVISIONAL, BASE.length);
    assertThat(BasePart.tryParse(part.toString())).isEqualTo(part);
  }

  @ParameterizedTest
  @CsvSource({"-1,0", "1,0", "0,1"})
  void l5_aBaseThatDiffersFromItsTrailerIsRefused(int lengthError, int checksumError) {
    trailer.accept(
        ByteBuffer.wrap(
            BaseTrailer.encode((long) BASE.length + lengthError, CRC32C + checksumError)));
    assertThatThrownBy(this::read).isInstanceOf(BaseMismatchException.class);
  }

  @Test
  void l5_aBaseWithoutItsTrailerIsRefused() {
    assertThatThrownBy(this::read).hasMessageContaining("no length and checksum");
  }
}
