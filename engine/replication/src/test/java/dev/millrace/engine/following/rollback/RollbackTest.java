package dev.millrace.engine.following.rollback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationHistory.Earlier;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.MasterLink.Position;
import dev.millrace.engine.following.sync.SecondDatasetRoom;
import dev.millrace.engine.following.sync.SwitchFixture;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.persistence.lifecycle.StreamOnDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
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
class RollbackTest extends SwitchFixture {
  private static final ReplicationId SHARED = StreamOnDisk.HISTORY.id();
  private static final ReplicationId MASTER_ID = ReplicationId.random(new SplittableRandom(2));

  private final RollbackProgress progress = new RollbackProgress(Environment.SYSTEM);

  /**
   * Records what the rollback has replayed. The test's writes are {@code NOTE word} commands, and
   * each replayed command adds its word to this list.
   */
  private final List<String> replayed = new CopyOnWriteArrayList<>();

  private long availableBytes = Long.MAX_VALUE;
  private Rejoin rejoin;

  /**
   * Defines the test command {@code NOTE word}, as a plugin would. The test's AOF contains this
   * command, so a rollback needs it to replay the AOF.
   */
  private void declareNote(CommandTable table) {
    table.add(Command.named("note").arity(2).handledBy(call -> replayed.add(call.text(1))));
  }

  @BeforeEach
  void makeRejoin() {
    rejoin = rejoinWith(this::declareNote);
  }

  private Rejoin rejoinWith(CommandGroup ofPlugins) {
    RollbackStart start =
        new RollbackStart(
            parts.config,
            lifeCycle,
            parts.store.aof(),
            parts.replication,
            parts.condition,
            parts.dataset.keyspace,
            liveDataset);
    Rollback rollback =
        new Rollback(
            parts.config,
            dataset -> ofPlugins,
            executor,
            start,
            liveDataset,
            switching,
            parts.store.aof(),
            progress,
            new SecondDatasetRoom(() -> availableBytes));
    return new Rejoin(executor, this::history, rollback);
  }

  private Position position() {
    return new Position(SHARED, parts.stream.offset(), false);
  }

  /**
   * Creates the replication history of a new master. That master shares this server's writes up to
   * the given offset, and diverges there.
   */
  private static MasterHistory successor(long sharedUpTo) {
    ReplicationHistory masterHistory =
        new ReplicationHistory(MASTER_ID, List.of(new Earlier(SHARED, sharedUpTo)), false);
    return new MasterHistory(masterHistory, 0, sharedUpTo + 1000, false);
  }

  /**
   * Calls {@link Rejoin#choosePosition} on a separate thread. In a real server, the thread of the
   * master link makes this call.
   */
  private CompletableFuture<Position> rejoinAsync(MasterHistory master) {
    return rejoinAsync(link, master);
  }

  private CompletableFuture<Position> rejoinAsync(MasterLink link, MasterHistory master) {
    Position position = position();
    return CompletableFuture.supplyAsync(() -> {
      try {
        return rejoin.choosePosition(link, position, master);
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    });
  }

  private long cutFiles() throws IOException {
    try (Stream<java.nio.file.Path> files = Files.walk(directory)) {
      return files.filter(file -> file.getFileName().toString().startsWith("cut-")).count();
    }
  }

  @Test
  void l5_shouldRollBackToTheDivergencePoint() throws IOException {
    SegmentedLog log = openLog();
    replicate("one");
    replicate("two");
    long divergenceOffset = parts.stream.offset();
    replicate("lost");
    // An offset inside a command is rounded down to the previous command boundary.
    CompletableFuture<Position> rejoined = rejoinAsync(successor(divergenceOffset + 3));
    finish(rejoined);
    assertThat(rejoined).isCompletedWithValue(new Position(SHARED, divergenceOffset, false));
    assertThat(replayed).containsExactly("one", "two");
    assertThat(parts.stream.offset()).isEqualTo(divergenceOffset);
    assertThat(log.writtenOffset()).isEqualTo(divergenceOffset);
    assertThat(history().psyncId(divergenceOffset)).isEqualTo(SHARED);
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(loading.isInProgress()).isFalse();
    assertThat(cutFiles()).isEqualTo(1);

    replicate("after");
    await().until(() -> log.writtenOffset() == parts.stream.offset());
  }

  private Database withLiveString(long bytes) {
    Database keys = parts.dataset.keyspace.database(0);
    try (Region zeros = new Region(bytes)) {
      long at = zeros.address();
      keys.setString(at, 1, Memory.hash(at, 1), at, bytes, Database.NO_EXPIRY);
    }
    return keys;
  }

  private Position rejoinAt(long divergenceOffset) {
    CompletableFuture<Position> rejoined = rejoinAsync(successor(divergenceOffset));
    finish(rejoined);
    return rejoined.join();
  }

  @Test
  void aReplayThatOutgrowsMemoryShouldKeepTheOldDatasetAndBeRepeatedInItsPlace()
      throws IOException {
    openLog();
    replicate("one");
    // A few bytes of the AOF, and 40 MB of memory.
    parts.commands.add(Command.named("setrange").arity(4).handledBy(_ -> {}));
    parts.apply(FollowerParts.bytes("SETRANGE a 20000000 x", "SETRANGE b 20000000 x"));
    long divergenceOffset = parts.stream.offset();
    replicate("lost");
    Database keys = withLiveString(1);
    availableBytes = SecondDatasetRoom.RESERVE_BYTES + 30 * MB;

    assertThat(rejoinAt(divergenceOffset)).as("to be retried").isNull();
    assertThat(keys.size()).isEqualTo(1);
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(loading.isInProgress()).isFalse();
    assertThat(cutFiles()).isZero();

    CompletableFuture<Position> again = rejoinAsync(successor(divergenceOffset));
    roundsUntil(() -> keys.size() == 0);
    assertThat(parts.condition.isDiverged()).isTrue();
    finish(again);
    assertThat(again).isCompletedWithValue(new Position(SHARED, divergenceOffset, false));
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(keys.size()).isEqualTo(2);
  }

  @Test
  void aSmallPastDatasetShouldBeLoadedBesideALargeLiveOne() throws IOException {
    openLog();
    replicate("one");
    long divergenceOffset = parts.stream.offset();
    replicate("lost");
    Database keys = withLiveString(20 * MB);
    availableBytes = SecondDatasetRoom.RESERVE_BYTES + 10 * MB;
    CompletableFuture<Position> rejoined = rejoinAsync(successor(divergenceOffset));
    roundsUntil(() -> !replayed.isEmpty());
    assertThat(keys.size()).isEqualTo(1);
    finish(rejoined);
    assertThat(rejoined).isCompletedWithValue(new Position(SHARED, divergenceOffset, false));
  }

  @Test
  void shouldFreeTheOldDatasetFirstIfTheDatasetOfTheBaseDoesNotFit() throws IOException {
    SegmentedLog log = openLog();
    replicate("one");
    long baseOffset = parts.stream.offset();
    parts.stream.roll();
    replicate("two");
    long divergenceOffset = parts.stream.offset();
    replicate("lost");
    await().until(() -> log.writtenOffset() == parts.stream.offset());
    try (BaseDraft draft = log.drafts().newBase(baseOffset, 0)) {
      draft.write(ByteBuffer.wrap(rdbOfZeros(20, MB, 20 * MB)));
      draft.adopt();
    }
    Database keys = withLiveString(20 * MB);
    availableBytes = SecondDatasetRoom.RESERVE_BYTES + 10 * MB;
    assertThat(rejoinAt(divergenceOffset)).isEqualTo(new Position(SHARED, divergenceOffset, false));
    assertThat(keys.size()).isEqualTo(20);
    assertThat(replayed).containsExactly("two");
  }

  @Test
  void closingTheLinkShouldCancelTheRollbackWithoutChanges() throws IOException {
    SegmentedLog log = openLog();
    replicate("one");
    long divergenceOffset = parts.stream.offset();
    replicate("lost");
    isLogInUse = true;
    CompletableFuture<Position> rejoined = rejoinAsync(successor(divergenceOffset));
    roundsUntil(() -> inUseChecks > 2);
    parts.link.set(null);
    link.close();
    isLogInUse = false;
    finish(rejoined);
    assertThat(rejoined).isCompletedWithValue(position());
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(cutFiles()).isZero();
    replicate("after");
    await().until(() -> log.writtenOffset() == parts.stream.offset());

    MasterLink next = FollowerParts.newLink();
    parts.link.set(next);
    CompletableFuture<Position> again = rejoinAsync(next, successor(divergenceOffset));
    finish(again);
    assertThat(again).isCompletedWithValue(new Position(SHARED, divergenceOffset, false));
  }

  @Test
  void aFailedRollbackShouldLeaveTheAofIntactAndNotBeRetried() throws IOException {
    SegmentedLog log = openLog();
    replicate("one");
    long divergenceOffset = parts.stream.offset();
    replicate("lost");
    // The test counts rollback attempts by counting how often the AOF is polled. Wait until the AOF
    // is fully written, so that one attempt polls it only once.
    await().until(() -> log.writtenOffset() == parts.stream.offset());
    rejoin = rejoinWith(table -> {});
    for (int attempt = 0; attempt < 2; attempt++) {
      CompletableFuture<Position> rejoined = rejoinAsync(successor(divergenceOffset));
      finish(rejoined);
      assertThat(rejoined).isCompletedWithValue(position());
    }
    assertThat(inUseChecks).as("the log was looked at once").isEqualTo(1);
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(loading.isInProgress()).isFalse();
    assertThat(parts.stream.offset()).isGreaterThan(divergenceOffset);
  }

  @Test
  void shouldNotRollBackIfPartialResyncIsImpossible() throws IOException {
    SegmentedLog log = openLog();
    replicate("one");
    MasterHistory master = successor(parts.stream.offset());
    replicate("ahead");
    CompletableFuture<Position> rejoined =
        rejoinAsync(new MasterHistory(master.history(), master.offset(), master.offset(), false));
    finish(rejoined);
    assertThat(rejoined).isCompletedWithValue(position());
    assertThat(lifeCycle.isCurrent(log)).isTrue();
    assertThat(cutFiles()).isZero();
  }

  @Test
  void shouldNotRollBackWithoutAnAof() throws IOException {
    replicate("one");
    CompletableFuture<Position> rejoined = rejoinAsync(successor(10));
    finish(rejoined);
    assertThat(rejoined).isCompletedWithValue(position());
    assertThat(loading.isInProgress()).isFalse();
  }

  @Test
  void shouldPsyncWithAReplicationIdThatTheMasterKnows() throws IOException {
    replicate("one");
    long end = parts.stream.offset();
    ReplicationId older = ReplicationId.random(new SplittableRandom(3));
    parts.replication.history(
        new ReplicationHistory(SHARED, List.of(new Earlier(older, end)), false));
    ReplicationHistory masterHistory =
        new ReplicationHistory(MASTER_ID, List.of(new Earlier(older, end + 50)), false);
    CompletableFuture<Position> rejoined =
        rejoinAsync(new MasterHistory(masterHistory, 0, end + 100, false));
    finish(rejoined);
    assertThat(rejoined).isCompletedWithValue(new Position(older, end, false));
  }

  @Test
  void shouldRetryLaterIfTheMasterIsItselfALaggingReplica() throws IOException {
    openLog();
    replicate("one");
    long behind = parts.stream.offset() - 5;
    ReplicationHistory same = ReplicationHistory.ofMaster(SHARED);
    CompletableFuture<Position> replica = rejoinAsync(new MasterHistory(same, 0, behind, true));
    finish(replica);
    assertThat(replica).isCompletedWithValue(null);
    CompletableFuture<Position> master = rejoinAsync(new MasterHistory(same, 0, behind, false));
    finish(master);
    assertThat(master).isCompletedWithValue(position());
    assertThat(cutFiles()).isZero();
  }
}
