package dev.millrace.engine.cluster.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ExtensionsTest {
  private static final Extensions ALL =
      new Extensions(
          true,
          new Profile("a.example", "pod-0", "10.0.0.9", "fd00::9", 7390, 65_535),
          "a".repeat(40),
          Map.of("b".repeat(40), 59L));

  private static Extensions transmitted(Extensions sent) {
    List<byte[]> parts = ExtensionCodec.encode(sent);
    ByteBuffer bytes = ByteBuffer.allocate(1024);
    parts.forEach(bytes::put);
    return Objects.requireNonNull(ExtensionCodec.decode(bytes.flip(), true, parts.size()));
  }

  @Test
  void shouldRoundTripAllExtensions() {
    assertThat(transmitted(ALL)).isEqualTo(ALL);
  }

  @Test
  void millracePeersShouldNegotiateAllExtensions() {
    Dialect negotiated = Dialect.UNKNOWN;
    for (int packet = 0; packet < 2; packet++) {
      negotiated = transmitted(ALL.limitedTo(negotiated)).dialect();
    }
    assertThat(ALL.limitedTo(negotiated)).isEqualTo(ALL);
  }

  @Test
  void shouldSendRedisPeersOnlySupportedExtensions() {
    assertThat(ALL.limitedTo(Extensions.ofHostname("").dialect()))
        .isEqualTo(Extensions.ofHostname("a.example"));
    Extensions ofRedis8 =
        new Extensions(true, Profile.NONE, "c".repeat(40), Map.of(), true, Optional.empty());
    assertThat(ALL.limitedTo(ofRedis8.dialect()).profile())
        .isEqualTo(Profile.of("a.example", "pod-0"));
  }
}
