package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArgumentBytesTest {
  private static final String TYPED = "--requirepass\0p\u00e4ss\0--save\0\0";

  /** The arguments as {@code main} receives them in an ASCII-only locale. */
  private static final List<String> MANGLED =
      List.of("--requirepass", "p\ufffd\ufffdss", "--save", "");

  private static String bytesOf(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  @Test
  void shouldPreserveArgumentBytesRegardlessOfLocale() {
    assertThat(ArgumentBytes.from(bytesOf("java\0-cp\0x\0Main\0" + TYPED), MANGLED))
        .containsExactly("--requirepass", bytesOf("p\u00e4ss"), "--save", "");
  }

  @Test
  void shouldFallBackToMainArgumentsIfProcCmdlineDoesNotMatch() {
    for (String other : List.of("", "short\0", "java\0--port\0p\u00e4ss\0--save\0\0")) {
      assertThat(ArgumentBytes.from(bytesOf(other), MANGLED))
          .isEqualTo(ArgumentBytes.encoded(MANGLED));
    }
  }
}
