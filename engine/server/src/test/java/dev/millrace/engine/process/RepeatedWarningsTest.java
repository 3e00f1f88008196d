package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.spi.FilterReply;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RepeatedWarningsTest {
  private long nanos;
  private final RepeatedWarnings filter = new RepeatedWarnings("library", () -> nanos);

  private boolean isLogged(String logger, Level level, String format) {
    return filter.decide(null, new LoggerContext().getLogger(logger), level, format, null, null)
        != FilterReply.DENY;
  }

  @Test
  void aRepeatedWarningFromALibraryShouldBeLoggedOncePerMinute() {
    assertThat(isLogged("library.A", Level.WARN, "down")).isTrue();
    assertThat(isLogged("library.A", Level.WARN, "down")).isFalse();
    assertThat(isLogged("library.A", Level.WARN, "slow")).isTrue();
    assertThat(isLogged("library.A", Level.ERROR, "down")).isTrue();
    assertThat(isLogged("own", Level.WARN, "down")).isTrue();
    assertThat(isLogged("own", Level.WARN, "down")).isTrue();
    nanos += TimeUnit.MINUTES.toNanos(1);
    assertThat(isLogged("library.A", Level.WARN, "down")).isTrue();
  }

  @Test
  void shouldSuppressRedundantLibraryWarnings() {
    assertThat(isLogged("library.A", Level.WARN, "Failed: down")).isTrue();
    assertThat(isLogged("library.A", Level.WARN, "Failed (Repeated 8 times in 5s): down"))
        .isFalse();
    assertThat(isLogged("library.A", Level.WARN, "Failed: Unable to resolve host b")).isFalse();
  }
}
