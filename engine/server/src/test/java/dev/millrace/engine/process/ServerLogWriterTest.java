package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ServerLogWriterTest {
  private final List<String> written = new CopyOnWriteArrayList<>();

  private static void log(ServerLogWriter writer, String message) {
    LoggingEvent event = new LoggingEvent();
    event.setLoggerName("test");
    event.setLevel(Level.INFO);
    event.setMessage(message);
    writer.append(event);
  }

  @Test
  void aLineShouldBeWrittenBeforeItsCallerGoesOn() {
    ServerLogWriter writer = new ServerLogWriter(written::add, Duration.ofMinutes(1));
    log(writer, "exiting");
    assertThat(written.getLast()).endsWith(" * exiting\n");
    writer.stop();
  }

  @Test
  void l6_aHungDestinationShouldDelayOneLineAndLoseOnlyThoseBeyondTheLimit() {
    Semaphore lines = new Semaphore(0);
    ServerLogWriter writer =
        new ServerLogWriter(
            text -> {
              lines.acquireUninterruptibly();
              written.add(text);
            },
            Duration.ofMillis(100));
    log(writer, "first");
    await().until(lines::hasQueuedThreads);
    int last = ServerLogWriter.WAITING_LINES_MAX;
    for (int i = 1; i <= last + 7; i++) {
      log(writer, "line " + i);
    }

    lines.release(Integer.MAX_VALUE);
    await()
        .untilAsserted(() -> assertThat(written).last().asString().endsWith("line " + last + "\n"));
    assertThat(String.join("", written)).contains("first\n", "Dropped 7 lines");
    writer.stop();
  }
}
