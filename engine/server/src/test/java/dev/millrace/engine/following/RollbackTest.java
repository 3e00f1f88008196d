package dev.millrace.engine.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationHistory.Earlier;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.MasterLink.Position;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.part.ServerPart;
import dev.millrace.engine.part.ServerParts;
import dev.millrace.engine.part.SharedParts;
import dev.millrace.engine.persistence.StreamOnDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests rolling a server back to the divergence point. The test thread acts as the executor. */
@Timeout(60)
class RollbackTest extends TakeoverFixture {
  private static final ReplicationId SHARED = StreamOnDisk.HISTORY.id();
  private static final ReplicationId MASTERS = ReplicationId.random(new SplittableRandom(2));

  private final RollbackProgress progress = new RollbackProgress(Environment.SYSTEM);

  /**
   * Records what the rollback has replayed. The test's writes are {@code NOTE word} commands, and
   * each replayed command adds its word to this list.
   */
  private final List<String> replayed = new CopyOnWriteArrayList<>();

  private long availableBytes = Long.MAX_VALUE;
  private Rejoin rejoin;

  /** A plugin that provides the NOTE test command while a rollback replays the AOF. */
  private final class Notes implements ServerPart {
    @Override
    public List<CommandGroup> commandsOn(SharedParts another) {
      return List.of(table ->
          table.add(Command.named("note").arity(2).handledBy(call -> replayed.add(call.text(1)))));
    }
  }

  @BeforeEach
  void makeRejoin() {
    rejoin = rejoinWith(new Notes());
  }

  private Rejoin rejoinWith(ServerPart... brought) {
    RollbackStart start =
        new RollbackStart(
            parts.config,
            keeper,
            parts.store.log(),
            parts.replication,
            parts.condition,
            parts.dataset.keyspace,
            takeover);
    Rollback rollback =
        new Rollback(
            parts.config,
            new ServerParts(List.of(brought)),
            executor,
            start,
            takeover,
            switching,
            parts.store.log(),
            progress,
            new SecondDatasetRoom(() -> availableBytes));
    return new Rejoin(executor, this::history, rollback);
  }

  private Position here() {
    return new Position(SHARED, parts.stream.offset(), false);
  }

  /**
   * Creates the replication history of a new master. That master shares this server's writes up to
   * the given offset, and diverges there.
   */
  private static MasterHistory successor(long sharedUpTo) {
    ReplicationHistory past =
        new ReplicationHistory(MASTERS, List.of(new Earlier(SHARED, sharedUpTo)), false);
    return new MasterHistory(past, 0, sharedUpTo + 1000, false);
  }

  /** Calls {@link Rejoin#meet} on a separate thread, as the master link does. */
  private CompletableFuture<Position> meet(MasterHistory master) {
    return meet(link, master);
  }

  private CompletableFuture<Position> meet(MasterLink link, MasterHistory master) {
    Position here = here();
    return CompletableFuture.supplyAsync(() -> {
      try {
        return rejoin.meet(link, here, master);
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    });
  }

  private long cuts() throws IOException {
    try (Stream<java.nio.file.Path> files = Files.walk(directory)) {
      return files.filter(file -> file.getFileName().toString().startsWith("cut-")).count();
    }
  }

  @Test
  void l5_shouldRollBackToTheDivergencePoint() throws IOException {
    SegmentedLog log = openLog();
    hear("one");
    hear("two");
    long fork = parts.stream.offset();
    hear("lost");
    // An offset inside a command is rounded down to the previous command boundary.
    CompletableFuture<Position> met = meet(successor(fork + 3));
    finish(met);
    assertThat(met).isCompletedWithValue(new Position(SHARED, fork, false));
    assertThat(replayed).containsExactly("one", "two");
    assertThat(parts.stream.offset()).isEqualTo(fork);
    assertThat(log.writtenOffset()).isEqualTo(fork);
    assertThat(history().nameOfStream(fork)).isEqualTo(SHARED);
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(keeper.isStill(log)).isTrue();
    assertThat(loading.isUnderWay()).isFalse();
    assertThat(cuts()).isEqualTo(1);

    hear("after");
    await().until(() -> log.writtenOffset() == parts.stream.offset());
  }

  @Test
  void shouldFreeTheOldDatasetFirstWhenMemoryIsShort() throws IOException {
    openLog();
    hear("one");
    long fork = parts.stream.offset();
    hear("lost");
    Database keys = parts.dataset.keyspace.database(0);
    try (Region name = new Region(Long.BYTES)) {
      long hash = Memory.hash(name.address(), Long.BYTES);
      keys.setLong(name.address(), Long.BYTES, hash, 1, Database.NO_EXPIRY);
    }
    availableBytes = 0;
    CompletableFuture<Position> met = meet(successor(fork));
    roundsUntil(() -> keys.size() == 0);
    assertThat(parts.condition.isDiverged()).isTrue();
    finish(met);
    assertThat(met).isCompletedWithValue(new Position(SHARED, fork, false));
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(replayed).containsExactly("one");
  }

  @Test
  void closingTheLinkShouldCancelTheRollbackWithoutChanges() throws IOException {
    SegmentedLog log = openLog();
    hear("one");
    long fork = parts.stream.offset();
    hear("lost");
    isLogInUse = true;
    CompletableFuture<Position> met = meet(successor(fork));
    roundsUntil(() -> looks > 2);
    parts.link.set(null);
    link.close();
    isLogInUse = false;
    finish(met);
    assertThat(met).isCompletedWithValue(here());
    assertThat(keeper.isStill(log)).isTrue();
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(cuts()).isZero();
    hear("after");
    await().until(() -> log.writtenOffset() == parts.stream.offset());

    MasterLink next = FollowerParts.newLink();
    parts.link.set(next);
    CompletableFuture<Position> again = meet(next, successor(fork));
    finish(again);
    assertThat(again).isCompletedWithValue(new Position(SHARED, fork, false));
  }

  @Test
  void aFailedReplayShouldKeepTheAofAndNotBeRetried() throws IOException {
    SegmentedLog log = openLog();
    hear("one");
    long fork = parts.stream.offset();
    hear("lost");
    // Wait until the AOF is fully written. Otherwise the rollback would poll the AOF repeatedly,
    // and the assertion below expects exactly one poll.
    await().until(() -> log.writtenOffset() == parts.stream.offset());
    rejoin = rejoinWith();
    for (int attempt = 0; attempt < 2; attempt++) {
      CompletableFuture<Position> met = meet(successor(fork));
      finish(met);
      assertThat(met).isCompletedWithValue(here());
    }
    assertThat(looks).as("the log was looked at once").isEqualTo(1);
    assertThat(keeper.isStill(log)).isTrue();
    assertThat(loading.isUnderWay()).isFalse();
    assertThat(parts.stream.offset()).isGreaterThan(fork);
  }

  @Test
  void shouldNotRollBackIfPartialResyncIsImpossible() throws IOException {
    SegmentedLog log = openLog();
    hear("one");
    MasterHistory master = successor(parts.stream.offset());
    hear("ahead");
    CompletableFuture<Position> met =
        meet(new MasterHistory(master.history(), master.offset(), master.offset(), false));
    finish(met);
    assertThat(met).isCompletedWithValue(here());
    assertThat(keeper.isStill(log)).isTrue();
    assertThat(cuts()).isZero();
  }

  @Test
  void shouldNotRollBackWithoutAnAof() throws IOException {
    hear("one");
    CompletableFuture<Position> met = meet(successor(10));
    finish(met);
    assertThat(met).isCompletedWithValue(here());
    assertThat(loading.isUnderWay()).isFalse();
  }

  @Test
  void shouldPsyncWithAReplicationIdThatTheMasterKnows() throws IOException {
    hear("one");
    long end = parts.stream.offset();
    ReplicationId older = ReplicationId.random(new SplittableRandom(3));
    parts.replication.history(
        new ReplicationHistory(SHARED, List.of(new Earlier(older, end)), false));
    ReplicationHistory past =
        new ReplicationHistory(MASTERS, List.of(new Earlier(older, end + 50)), false);
    CompletableFuture<Position> met = meet(new MasterHistory(past, 0, end + 100, false));
    finish(met);
    assertThat(met).isCompletedWithValue(new Position(older, end, false));
    assertThat(rejoin.historyOf(MASTERS)).isEqualTo(past);
    assertThat(rejoin.historyOf(SHARED)).isEqualTo(ReplicationHistory.ofMaster(SHARED));
  }

  @Test
  void shouldRetryLaterIfTheMasterIsItselfALaggingReplica() throws IOException {
    openLog();
    hear("one");
    long behind = parts.stream.offset() - 5;
    ReplicationHistory same = ReplicationHistory.ofMaster(SHARED);
    CompletableFuture<Position> replica = meet(new MasterHistory(same, 0, behind, true));
    finish(replica);
    assertThat(replica).isCompletedWithValue(null);
    CompletableFuture<Position> master = meet(new MasterHistory(same, 0, behind, false));
    finish(master);
    assertThat(master).isCompletedWithValue(here());
    assertThat(cuts()).isZero();
  }
}
