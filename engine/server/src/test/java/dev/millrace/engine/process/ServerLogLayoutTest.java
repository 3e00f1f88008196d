package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.ServerSettings.LogFormat;
import dev.millrace.engine.config.ServerSettings.LogTimestampFormat;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that quoted text cannot pass for a line of the server log. */
class ServerLogLayoutTest {
  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r", "\r\n"})
  void textFromAPeerShouldNotBeginALine(String lineBreak) {
    String quoted = "id" + lineBreak + "1:M forged";
    LoggingEvent event =
        new LoggingEvent(
            "",
            new LoggerContext().getLogger("peer"),
            Level.WARN,
            "hello from {}",
            new IOException(quoted),
            new Object[] {quoted});

    String entry = new ServerLogLayout().doLayout(event);

    assertThat(entry.lines().findFirst().orElseThrow())
        .contains("hello from id")
        .endsWith("forged");
    assertThat(entry.lines().skip(1)).isNotEmpty().allMatch(line -> line.startsWith(" "));
  }

  @ParameterizedTest
  @EnumSource
  void bytesOfAClientShouldBeDecodedAndTheirControlCharactersEscaped(LogFormat format) {
    String bytes = ByteText.of("größe 東京 \0\013\033\205\u2028");
    LoggingEvent event =
        new LoggingEvent(
            "",
            new LoggerContext().getLogger("script"),
            Level.WARN,
            "{} in {}",
            null,
            new Object[] {bytes, "süd東"});

    ServerLogLayout.format(format, LogTimestampFormat.LEGACY);
    try {
      assertThat(new ServerLogLayout().doLayout(event))
          .containsIgnoringCase("größe 東京 \\u0000\\u000b\\u001b\\u0085\\u2028 in süd東");
    } finally {
      ServerLogLayout.format(LogFormat.LEGACY, LogTimestampFormat.LEGACY);
    }
  }
}
