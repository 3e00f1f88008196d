package dev.millrace.engine.process;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The file that {@code logfile} names. It is opened for each line, as redis-server does it: so
 * logrotate moves it away, and nobody has to be told.
 *
 * <p>Any thread.
 */
final class ServerLogFile extends AppenderBase<ILoggingEvent> {
  private final Path file;
  private final ServerLogLayout line;

  /**
   * Lines go to a file from now on.
   *
   * @throws IOException when it cannot be written
   */
  ServerLogFile(Path file, ServerLogLayout line) throws IOException {
    this.file = file;
    this.line = line;
    write("");
  }

  private void write(String text) throws IOException {
    Files.writeString(
        file, text, StandardCharsets.UTF_8, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  @Override
  protected void append(ILoggingEvent event) {
    try {
      write(line.doLayout(event));
    } catch (IOException e) {
      addError("cannot write a line to the server log", e);
    }
  }
}
