package dev.millrace.packages.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A client that adds one number after another to a set, and records which writes were acknowledged.
 * After any failure it reconnects. Thread-safe.
 */
final class RecordingWriter {
  private static final String KEY = "numbers";
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final Supervisor supervisor;
  private final Connector connector;
  private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
  private final Lock writing = new ReentrantLock(true);
  private int next;
  private Instant lastAcknowledged = Instant.now();

  interface Connector {
    Socket connect() throws IOException;
  }

  RecordingWriter(Supervisor supervisor, Connector connector) {
    this.supervisor = supervisor;
    this.connector = connector;
    supervisor.repeat(this::writeUntilFailure);
  }

  private void writeUntilFailure() throws InterruptedException {
    try (RespClient client = connect()) {
      while (true) {
        write(client);
        Thread.sleep(PAUSE);
      }
    } catch (IOException | UncheckedIOException | IllegalStateException _) {
      // The write may or may not have been committed.
    }
  }

  private void write(RespClient client) {
    writing.lock();
    try {
      String number = Integer.toString(next++);
      client.text("SADD", KEY, number);
      acknowledged.add(number);
      Duration gap = Duration.between(lastAcknowledged, Instant.now());
      lastAcknowledged = Instant.now();
      if (gap.toSeconds() > 0) {
        supervisor.record("Writer: no write was acknowledged for " + gap.toMillis() + " ms");
      }
    } finally {
      writing.unlock();
    }
  }

  private RespClient connect() throws IOException {
    RespClient client = RespClient.over(connector.connect());
    try {
      client.text("AUTH", Release.PASSWORD);
      return client;
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  /** Pauses writing while the task runs. */
  void pauseDuring(Supervisor.Task task) throws Exception {
    writing.lock();
    try {
      task.run();
    } finally {
      writing.unlock();
    }
  }

  /** Forgets the acknowledged writes after the dataset was deleted on purpose. */
  void forget() {
    acknowledged.clear();
  }

  /** Waits for more acknowledged writes, then asserts that no acknowledged write was lost. */
  void verify() throws Exception {
    int goal = acknowledged.size() + 50;
    supervisor.await("writes are acknowledged", () -> acknowledged.size() >= goal);
    Set<String> lost = new HashSet<>(acknowledged);
    int count = lost.size();
    supervisor.await("the set is read", () -> removeStored(lost));
    assertThat(lost).as("lost of %d acknowledged writes", count).isEmpty();
    supervisor.record("Writer: all " + count + " acknowledged writes are there");
  }

  private boolean removeStored(Set<String> numbers) {
    try (RespClient client = connect()) {
      if (client.call("SMEMBERS", KEY) instanceof List<?> stored) {
        stored.forEach(number -> numbers.remove(RespClient.render(number)));
        return true;
      }
      return false;
    } catch (IOException | UncheckedIOException _) {
      return false;
    }
  }
}
