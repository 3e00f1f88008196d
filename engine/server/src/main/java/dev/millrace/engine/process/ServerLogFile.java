package dev.millrace.engine.process;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Appends to {@code logfile}. As in redis-server, the file is reopened for each line, so logrotate
 * can move it without signalling the server.
 *
 * <p>Any thread.
 */
final class ServerLogFile extends AppenderBase<ILoggingEvent> {
  private final Path file;
  private final ServerLogLayout layout;

  /**
   * Creates the appender and checks that the file is writable.
   *
   * @throws IOException if it is not
   */
  ServerLogFile(Path file, ServerLogLayout layout) throws IOException {
    this.file = file;
    this.layout = layout;
    write("");
  }

  private void write(String text) throws IOException {
    Files.writeString(
        file, text, StandardCharsets.UTF_8, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  @Override
  protected void append(ILoggingEvent event) {
    try {
      write(layout.doLayout(event));
    } catch (IOException e) {
      addError("cannot write a line to the server log", e);
    }
  }
}
