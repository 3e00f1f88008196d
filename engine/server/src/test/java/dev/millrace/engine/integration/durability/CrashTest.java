package dev.millrace.engine.integration.durability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Repeats {@code kill -9} under load with {@code appendfsync always}, and checks that every
 * acknowledged write was applied exactly once. Use {@code -Dmillrace.crashCycles=200} for a long
 * run, and {@code -Dmillrace.seed=…} to reproduce a failure.
 */
@Tag("server")
@Tag("long")
class CrashTest {
  private static final int CYCLES = Integer.getInteger("millrace.crashCycles", 10);
  private static final long SEED = Long.getLong("millrace.seed", System.nanoTime());
  private static final int WRITERS = 4;
  private static final int LOAD_MILLIS_MAX = 300;

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void noAcknowledgedWriteShouldBeLostOrAppliedTwice() throws Exception {
    SplittableRandom random = new SplittableRandom(SEED);
    List<Writer> writers = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      writers.add(new Writer("w" + i));
    }
    try (LiveServer server = LiveServer.start("--appendfsync", "always")) {
      for (int cycle = 1; cycle <= CYCLES; cycle++) {
        for (Writer writer : writers) {
          writer.start(server.port());
        }
        for (Writer writer : writers) {
          writer.awaitAcknowledgement();
        }
        TimeUnit.MILLISECONDS.sleep(20 + random.nextInt(LOAD_MILLIS_MAX));
        server.kill();
        for (Writer writer : writers) {
          writer.join();
        }
        server.restart();
        long keys = 0;
        for (Writer writer : writers) {
          writer.compare(server.client(), "cycle " + cycle + " of seed " + SEED);
          keys += writer.keys();
        }
        assertThat(server.client().call("DBSIZE"))
            .as("keys in cycle %d of seed %d", cycle, SEED)
            .isEqualTo(keys);
      }
      assertThat(writers).allSatisfy(w -> assertThat(w.value).isGreaterThanOrEqualTo(CYCLES));
      for (Writer writer : writers) {
        writer.compareAll(server.client(), "the end of seed " + SEED);
      }
    }
  }

  /**
   * A client that writes in a loop. For example, the writer "w0" sends {@code INCR w0}, gets the
   * reply 7, and then sends {@code APPEND w0:7 x}. It waits for each reply, so at most one command
   * is in flight when the server is killed.
   *
   * <p>Owned by: the writer thread from {@link #start} until {@link #join}, and the test's thread
   * at all other times.
   */
  private static final class Writer {
    private final String name;
    private long value;
    private boolean counted;
    private boolean appended = true;
    private long firstOfCycle;
    private @Nullable Thread thread;
    private volatile @Nullable AssertionError assertionError;
    private CountDownLatch acknowledged = new CountDownLatch(1);

    Writer(String name) {
      this.name = name;
    }

    void start(int port) {
      firstOfCycle = value + 1;
      acknowledged = new CountDownLatch(1);
      Thread writing = Thread.ofPlatform().name(name).unstarted(() -> write(port));
      thread = writing;
      writing.start();
    }

    private void write(int port) {
      try (RespClient client = RespClient.connect(port)) {
        while (true) {
          if (!appended) {
            expect(client.call("APPEND", key(value), "x"), 1);
            appended = true;
          }
          counted = false;
          expect(client.call("INCR", name), value + 1);
          counted = true;
          value++;
          appended = false;
          acknowledged.countDown();
        }
      } catch (UncheckedIOException e) {
        // Expected: the connection breaks when the test kills the server.
      } catch (AssertionError e) {
        assertionError = e;
      } finally {
        acknowledged.countDown();
      }
    }

    /**
     * Waits until the server has acknowledged this writer's first write, or until the writer thread
     * exits. If the thread failed, {@link #join} throws the failure later.
     */
    void awaitAcknowledgement() throws InterruptedException {
      acknowledged.await();
    }

    private void expect(@Nullable Object reply, long expected) {
      if (reply instanceof RespError error) {
        throw new AssertionError(name + " was refused: " + error.text());
      }
      if (!Long.valueOf(expected).equals(reply)) {
        throw new AssertionError(
            name + " expected " + expected + " and was told " + RespClient.render(reply));
      }
    }

    void join() throws InterruptedException {
      java.util.Objects.requireNonNull(thread).join();
      AssertionError failure = assertionError;
      if (failure != null) {
        throw failure;
      }
    }

    /**
     * Checks that all acknowledged writes are present. The command that was in flight at the kill
     * may be missing.
     */
    void compare(RespClient client, String when) {
      long found = number(client, name);
      if (counted || !appended) {
        assertThat(found).as("%s after %s", name, when).isEqualTo(value);
      } else {
        assertThat(found).as("%s after %s", name, when).isBetween(value, value + 1);
      }
      if (!appended) {
        appended = Long.valueOf(1).equals(client.call("STRLEN", key(value)));
      }
      if (found > value) {
        value = found;
        appended = false;
      }
      compareKeys(client, firstOfCycle, when);
    }

    void compareAll(RespClient client, String when) {
      compareKeys(client, 1, when);
    }

    private void compareKeys(RespClient client, long from, String when) {
      long last = appended ? value : value - 1;
      for (long i = from; i <= last; i++) {
        client.send("GET", key(i));
      }
      for (long i = from; i <= last; i++) {
        assertThat(RespClient.render(client.read())).as("%s after %s", key(i), when).isEqualTo("x");
      }
    }

    long keys() {
      return (value > 0 ? 1 : 0) + (appended ? value : value - 1);
    }

    private static long number(RespClient client, String key) {
      Object reply = client.call("GET", key);
      return reply == null ? 0 : Long.parseLong(RespClient.render(reply));
    }

    private String key(long number) {
      return name + ":" + number;
    }
  }
}
