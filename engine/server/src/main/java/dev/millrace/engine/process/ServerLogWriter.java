package dev.millrace.engine.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes the server log on its own thread, so that a hung volume or a full pipe stops no other
 * thread (law L6). A caller waits for its line, so the line is written before a reply or an exit.
 * Once a line is overdue, callers no longer wait until that line has been written.
 *
 * <p>Any thread.
 */
final class ServerLogWriter extends UnsynchronizedAppenderBase<ILoggingEvent> {
  static final int WAITING_LINES_MAX = 4096;

  /** Standard output or a file. */
  @FunctionalInterface
  interface Destination {
    void write(String text) throws IOException;
  }

  private final Destination destination;
  private final Duration patience;
  private final ServerLogLayout layout = new ServerLogLayout();
  private final AtomicLong dropped = new AtomicLong();
  private final ThreadPoolExecutor writer =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(WAITING_LINES_MAX),
          Thread.ofPlatform().daemon().name("server-log").factory());

  private volatile Future<?> overdue = CompletableFuture.completedFuture(null);

  ServerLogWriter(Destination destination, Duration patience) {
    this.destination = destination;
    this.patience = patience;
    // A thread inherits the priority of the one that starts it.
    writer.prestartCoreThread();
  }

  @Override
  protected void append(ILoggingEvent event) {
    String line = layout.doLayout(event);
    try {
      Future<?> written = writer.submit(() -> write(line));
      if (overdue.isDone()) {
        await(written);
      }
    } catch (RejectedExecutionException full) {
      dropped.incrementAndGet();
    }
  }

  private void await(Future<?> written) {
    try {
      written.get(patience.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      overdue = written;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      addError("cannot write a line to the server log", e.getCause());
    }
  }

  private void write(String line) {
    try {
      long lines = dropped.getAndSet(0);
      destination.write(lines == 0 ? line : line + droppedNotice(lines));
    } catch (IOException e) {
      addError("cannot write a line to the server log", e);
    }
  }

  private String droppedNotice(long lines) {
    LoggingEvent notice = new LoggingEvent();
    notice.setLoggerName(ServerLogWriter.class.getName());
    notice.setLevel(Level.WARN);
    notice.setTimeStamp(System.currentTimeMillis());
    notice.setMessage("Dropped " + lines + " lines because the server log accepted no writes");
    return layout.doLayout(notice);
  }

  @Override
  public void stop() {
    super.stop();
    writer.shutdown();
  }
}
