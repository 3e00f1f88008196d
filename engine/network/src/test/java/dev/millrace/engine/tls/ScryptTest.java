package dev.millrace.engine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class ScryptTest {
  /** The second test vector of RFC 7914, section 12, which uses multiple blocks. */
  @Test
  void shouldMatchTheRfc7914TestVector() throws Exception {
    byte[] salt = "NaCl".getBytes(StandardCharsets.US_ASCII);

    assertThat(new Scrypt(salt, 1024, 8, 16).key("password", 64))
        .isEqualTo(
            HexFormat.of()
                .parseHex(
                    "fdbabe1c9d3472007856e7190d01e9fe7c6ad7cbc8237830e77376634b373162"
                        + "2eaf30d92e22a3886ff109279d9830dac727afb94a83ee6d8360cbdfa2cc0640"));
  }

  @Test
  void shouldRejectParametersThatExceedTheMemoryLimit() {
    assertThatThrownBy(() -> new Scrypt(new byte[8], 1 << 30, 8, 1).key("password", 32))
        .hasMessageContaining("exceed the supported limits");
  }
}
