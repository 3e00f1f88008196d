package dev.millrace.engine.following.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.recovery.stream.StreamBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the thread that reads a replication stream cuts it into batches. */
@Timeout(60)
class StreamPipeTest {
  private final FollowerParts parts = new FollowerParts();
  private final StreamPipe pipe = parts.pipes.fromMaster(false, () -> {});

  @AfterEach
  void close() throws IOException {
    pipe.discard();
    pipe.close();
    parts.close();
  }

  private void write(byte[] bytes) throws InterruptedException {
    pipe.write(bytes, bytes.length);
  }

  private int removeOldest() throws IOException {
    StreamBatch batch = Objects.requireNonNull(pipe.peek());
    int bytes = Math.toIntExact(batch.bytes());
    batch.advanceTo(batch.end(), (_, _) -> {});
    pipe.removeIfApplied();
    return bytes;
  }

  @Test
  void aLargeValueAndWhatArrivesWithItsEndShouldFitTheBufferThatWasReservedForIt()
      throws Exception {
    byte[] large = FollowerParts.encode("NOTE", "x".repeat(10 << 20));
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    stream.writeBytes(large);
    stream.writeBytes(FollowerParts.bytes("NOTE after"));
    byte[] all = stream.toByteArray();
    for (int from = 0; from < all.length; from += MasterLink.CHUNK_BYTES) {
      write(Arrays.copyOfRange(all, from, Math.min(all.length, from + MasterLink.CHUNK_BYTES)));
    }

    assertThat(Objects.requireNonNull(pipe.peek()).capacity())
        .isEqualTo(large.length + MasterLink.CHUNK_BYTES);
    assertThat(removeOldest()).isEqualTo(all.length);
  }

  @Test
  void batchesShouldEndAtTheLastWholeCommandOrTransactionThatHasArrived() throws Exception {
    SplittableRandom random = new SplittableRandom(Long.getLong("millrace.seed", 1));
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    TreeSet<Integer> boundaries = new TreeSet<>(List.of(0));
    for (int unit = 0; unit < 300; unit++) {
      boolean isTransaction = random.nextBoolean();
      stream.writeBytes(FollowerParts.bytes(isTransaction ? "MULTI" : "NOTE single"));
      if (isTransaction) {
        for (int i = random.nextInt(5); i > 0; i--) {
          stream.writeBytes(
              FollowerParts.encode(
                  "NOTE", "x".repeat(random.nextInt(unit % 100 == 0 ? 600_000 : 200))));
        }
        stream.writeBytes(FollowerParts.bytes("EXEC"));
      }
      boundaries.add(stream.size());
    }
    byte[] all = stream.toByteArray();
    int taken = 0;
    for (int from = 0; from < all.length; ) {
      int to = Math.min(all.length, from + random.nextInt(1, 1 << random.nextInt(1, 12)));
      write(Arrays.copyOfRange(all, from, to));
      from = to;
      taken += pipe.peek() == null ? 0 : removeOldest();
      assertThat(taken).isEqualTo(boundaries.floor(to));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\r\n",
        "*0\r\n",
        "NOTE inline\r\n",
        "*1\r\n!\r\n",
        "*1\r\n$4\r\nNOPE\r\n",
        "*1\r\n$4\r\nNOTE\r\n"
      })
  void invalidInputShouldEndTheStreamBeforeItsTransaction(String invalid) throws Exception {
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    stream.writeBytes(FollowerParts.bytes("NOTE good", "MULTI", "NOTE queued"));
    stream.writeBytes(invalid.getBytes(StandardCharsets.US_ASCII));
    stream.writeBytes(FollowerParts.bytes("EXEC"));
    write(stream.toByteArray());
    write(FollowerParts.bytes("NOTE later"));
    assertThat(pipe.waitingBytes()).isEqualTo(FollowerParts.bytes("NOTE good").length);
    assertThatThrownBy(this::removeOldest).hasMessageStartingWith("the master sent");
  }

  @Test
  void aFailureOnTheReadingThreadShouldReachTheExecutor() throws Exception {
    byte[] sent = FollowerParts.bytes("NOTE any");
    try (StreamPipe failing =
        new StreamPipe(
            parts.commands,
            (_, _) -> {
              throw new IllegalStateException("broken");
            },
            () -> {})) {
      failing.write(sent, sent.length);
      assertThatThrownBy(failing::removeIfApplied).hasMessageContaining("broken");
      failing.discard();
    }
  }

  @Test
  void l7_theReaderShouldBlockUntilABatchIsApplied() throws Exception {
    for (int i = 0; i < StreamPipe.BATCHES_MAX; i++) {
      write(FollowerParts.bytes("NOTE small"));
    }
    FutureTask<Boolean> next = blockedWrite();
    removeOldest();
    assertThat(next.get()).isTrue();
  }

  @Test
  void l7_oneLargeCommandShouldBlockTheReaderUntilThePipeIsDiscarded() throws Exception {
    write(
        FollowerParts.encode("NOTE", "x".repeat(StreamPipe.BATCHES_MAX * StreamPipe.WEIGHT_BYTES)));
    FutureTask<Boolean> next = blockedWrite();
    pipe.discard();
    assertThat(next.get()).isTrue();
    assertThat(pipe.peek()).isNull();
  }

  private FutureTask<Boolean> blockedWrite() {
    FutureTask<Boolean> next =
        new FutureTask<>(() -> {
          write(FollowerParts.bytes("NOTE next"));
          return true;
        });
    Thread reader = Thread.ofPlatform().daemon().start(next);
    await().until(() -> reader.getState() == Thread.State.WAITING);
    return next;
  }
}
