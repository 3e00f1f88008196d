package dev.millrace.engine.following.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.append.JournalControl;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.stream.MasterStream;
import dev.millrace.engine.following.stream.StreamPipe;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how bytes received from the master are queued and applied. */
class MasterStreamQueueTest {
  private final FollowerParts parts = new FollowerParts();
  private final MasterStreamQueue queue = parts.queue;
  private final MasterLink link = FollowerParts.newLink();
  private StreamPipe pipe;

  @BeforeEach
  void follow() {
    parts.link.set(link);
    pipe = queue.open(link, StreamPace.Master.MILLRACE, parts.stream.offset());
  }

  private void reconnect() {
    pipe.close();
    queue.restart();
    pipe = queue.open(link, StreamPace.Master.MILLRACE, parts.stream.offset());
  }

  @AfterEach
  void close() throws IOException {
    pipe.close();
    parts.close();
  }

  private void receive(byte[] bytes) {
    try {
      pipe.write(bytes, bytes.length);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private void receive(String... commands) {
    receive(FollowerParts.bytes(commands));
  }

  private boolean run() {
    return queue.run(parts.nowMillis);
  }

  @Test
  void shouldApplyOneBatchPerLoopIteration() {
    List<String> words = IntStream.range(0, 2).mapToObj(i -> "word" + i).toList();
    words.forEach(word -> receive("NOTE " + word));
    long waiting = queue.waitingBytes();
    assertThat(run()).isTrue();

    assertThat(parts.applied).isEqualTo(words.subList(0, 1));
    assertThat(parts.stream.offset() + queue.waitingBytes()).isEqualTo(waiting);
    assertThat(run()).isFalse();
    assertThat(parts.applied).isEqualTo(words);
  }

  @Test
  void l6_shouldInterruptASlowBatchButNotATransaction() {
    parts.commands.add(
        Command.named("slow")
            .arity(1)
            .handledBy(_ -> {
              long end = System.nanoTime() + 2 * MasterStream.TURN_NANOS;
              while (System.nanoTime() < end) {
                Thread.onSpinWait();
              }
            }));
    receive("MULTI", "SLOW", "NOTE inside", "EXEC", "NOTE after");
    assertThat(run()).isTrue();
    assertThat(parts.applied).containsExactly("inside");
    assertThat(queue.waitingBytes()).isEqualTo(FollowerParts.bytes("NOTE after").length);
    assertThat(run()).isFalse();
    assertThat(parts.applied).containsExactly("inside", "after");
  }

  @Test
  void theOffsetShouldCoverEveryWriteBeforeAKeylessOrUnsupportedCommand() {
    List<Long> offsets = new ArrayList<>();
    parts.commands.add(
        Command.named("offset").arity(1).handledBy(_ -> offsets.add(parts.stream.offset())));
    parts.commands.add(
        Command.named("put")
            .arity(-2)
            .flags(CommandFlag.WRITE)
            .keys(1, 1, 1)
            .handledBy(call -> {
              if (call.argc() > 2) {
                throw CommandError.SYNTAX;
              }
            }));
    receive("PUT a", "PUT b", "OFFSET", "PUT c", "PUT d FUTURE", "PUT e");
    queue.applyAll();
    assertThat(offsets).containsExactly((long) FollowerParts.bytes("PUT a", "PUT b").length);
    assertThat(parts.stream.offset())
        .isEqualTo(FollowerParts.bytes("PUT a", "PUT b", "OFFSET", "PUT c").length);
    assertThat(parts.condition.isStuck()).isTrue();
  }

  @Test
  void shouldDecodeCommandsSplitAcrossChunks() {
    long seed = 20261219;
    SplittableRandom random = new SplittableRandom(seed);
    byte[] sent = FollowerParts.bytes("NOTE first", "MULTI", "NOTE a", "NOTE b", "EXEC", "NOTE z");
    for (int from = 0; from < sent.length; ) {
      int to = Math.min(sent.length, from + random.nextInt(1, 12));
      receive(Arrays.copyOfRange(sent, from, to));
      from = to;
    }
    queue.applyAll();
    assertThat(parts.applied).as("seed %d", seed).containsExactly("first", "a", "b", "z");
    assertThat(parts.stream.offset()).isEqualTo(sent.length);
  }

  @Test
  void shouldDropInputAfterAnUnknownCommandUntilReconnect() {
    receive("NOTE good", "NONESUCH x", "NOTE same-chunk");
    receive("NOTE next-chunk");
    queue.applyAll();
    assertThat(parts.applied).containsExactly("good");
    assertThat(parts.stream.offset()).isEqualTo(FollowerParts.bytes("NOTE good").length);
    reconnect();
    receive("NOTE again");
    queue.applyAll();
    assertThat(parts.applied).containsExactly("good", "again");
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 1})
  void l5_aStreamThatBeginsAtAnotherOffsetShouldEndTheLinkUnapplied(long shift) {
    pipe.close();
    pipe = queue.open(link, StreamPace.Master.MILLRACE, parts.stream.offset() + shift);
    receive("NOTE shifted");
    queue.applyAll();

    assertThat(parts.applied).isEmpty();
    assertThat(parts.condition.isDiverged()).isTrue();
  }

  @Test
  void l1_bytesThatTheMasterDidNotSendShouldEndTheLinkBeforeItsNextCommand() throws IOException {
    receive("NOTE first");
    queue.applyAll();
    assertThat(parts.condition.isDiverged()).isFalse();

    parts.apply(FollowerParts.bytes("NOTE foreign"));
    receive("NOTE second");
    queue.applyAll();

    assertThat(parts.applied).containsExactly("first", "foreign");
    assertThat(parts.condition.isDiverged()).isTrue();
  }

  @Test
  void shouldDiscardAPartialCommandOnReconnect() {
    byte[] sent = FollowerParts.bytes("NOTE whole");
    receive(Arrays.copyOf(sent, sent.length - 3));
    queue.applyAll();
    reconnect();
    receive(sent);
    queue.applyAll();
    assertThat(parts.applied).containsExactly("whole");
    assertThat(parts.stream.offset()).isEqualTo(sent.length);
  }

  @Test
  void shouldDropInputFromAStaleLink() {
    receive("NOTE former");
    parts.link.set(FollowerParts.newLink());
    reconnect();
    receive("NOTE late");
    queue.applyAll();
    assertThat(parts.applied).isEmpty();
    assertThat(parts.stream.offset()).isZero();
  }

  @Test
  void shouldWaitWhileClientsArePaused() {
    parts.clients.pauses().pause(parts.nowMillis + 1000, true, parts.nowMillis);
    receive("NOTE later");
    assertThat(run()).isFalse();
    assertThat(parts.applied).isEmpty();
    parts.nowMillis += 1000;
    run();
    assertThat(parts.applied).containsExactly("later");
  }

  @Test
  void l7_shouldApplyNoCommandsWhileTheAofWriterIsBehind() {
    while (parts.stream.hasRoom()) {
      parts.stream.control(new JournalControl.Fsync(null));
    }
    receive("NOTE later");
    assertThat(run()).as("whether the executor should come back at once").isFalse();
    assertThat(parts.applied).isEmpty();
    assertThat(queue.waitingBytes()).isPositive();
  }

  @Test
  void aDelayedReplicaShouldStoreCommandsWithoutApplyingThem() {
    parts.config.persistence.appendonly.value(true);
    parts.config.replication.replApplyDelay.value(60);
    parts.position.reconfigureDelay();
    receive("NOTE waits");
    long sent = queue.waitingBytes();
    run();
    assertThat(parts.applied).isEmpty();
    assertThat(parts.stream.offset()).isEqualTo(sent);
    assertThat(parts.store.position().offset()).isZero();
  }

  @Test
  void aLongTransactionShouldBeAppliedOnlyOnceItIsCompleteAndValid() {
    List<String> words = IntStream.range(0, 20_000).mapToObj(i -> "w".repeat(100) + i).toList();
    for (String last : List.of("NOTE unfinished", "NONESUCH", "EXEC")) {
      assertThat(parts.applied).isEmpty();
      assertThat(parts.stream.offset()).isZero();
      reconnect();
      receive("MULTI");
      words.forEach(word -> receive("NOTE " + word));
      receive(last);
      queue.applyAll();
    }
    assertThat(parts.applied).isEqualTo(words);
    assertThat(parts.stream.offset())
        .isEqualTo(
            FollowerParts.bytes("MULTI", "EXEC").length
                + words.stream()
                    .mapToLong(word -> FollowerParts.bytes("NOTE " + word).length)
                    .sum());
  }

  @Test
  void l7_theRepliesWithinATransactionShouldNotPileUp() {
    List<Long> pending = new ArrayList<>();
    parts.commands.add(
        Command.named("pop")
            .arity(1)
            .handledBy(call -> {
              pending.add(call.reply().bytesPending());
              call.reply().bulk(new byte[100_000]);
            }));
    receive("MULTI", "POP", "POP", "POP", "EXEC");
    queue.applyAll();
    assertThat(pending).hasSize(3).allMatch(bytes -> bytes < 100_000);
  }
}
