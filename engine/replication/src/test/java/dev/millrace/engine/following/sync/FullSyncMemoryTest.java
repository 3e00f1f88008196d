package dev.millrace.engine.following.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.vetting.LostMaster;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.persistence.lifecycle.StreamOnDisk;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a full sync on a replica that has one key, and room for 30 MB beside it. */
@Timeout(60)
class FullSyncMemoryTest extends SwitchFixture {
  private static final long ROOM_BYTES = 30 * MB;
  private static final long NO_FIGURE = 0;

  private final Database keys = parts.dataset.keyspace.database(0);
  private FullSyncStarter starter;
  private boolean wasFlushed;

  @BeforeEach
  void createStarter() {
    long available =
        ROOM_BYTES + SecondDatasetRoom.OVERHEAD_BYTES + SecondDatasetRoom.RESERVE_BYTES;
    starter =
        new FullSyncStarter(
            parts.config,
            executor,
            liveDataset,
            parts.dataset.keyspace,
            parts.store.aof(),
            switching,
            new BaseInstalls(
                new LostMaster(parts.clients, parts.dataset.keyspace, parts.store, () -> 0),
                parts.newBaseFirst()),
            new PartialBaseKeeper(
                parts.store.aof(),
                () -> directory,
                new BackgroundThread(parts.core.jobs(), executor::submit)),
            new SecondDatasetRoom(() -> available));
    try (Region name = new Region(1)) {
      keys.setLong(name.address(), 1, Memory.hash(name.address(), 1), 1, Database.NO_EXPIRY);
    }
  }

  /** Makes the test's files small ones, which are stored first, or loads them from the socket. */
  private void filesAreSmall(boolean isSmall) throws ConfigException {
    parts.config.set(
        List.of("loading-process-events-interval-bytes", isSmall ? "2097152" : "1024"), true);
  }

  private void sync(byte[] rdb) {
    MasterHistory master = MasterHistory.ofId(StreamOnDisk.HISTORY.id());
    FullSyncOffer offer = new FullSyncOffer(link, master, 1000, rdb.length, null);
    CompletableFuture<Void> done =
        CompletableFuture.runAsync(() -> {
          try (MasterLink.Copy copy = starter.begin(offer)) {
            copy.receive(Channels.newChannel(new ByteArrayInputStream(rdb)));
            wasFlushed = executor.call(() -> keys.size() == 0);
            copy.install();
          } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
    finish(done);
    done.join();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aHugeDatasetInAShortFileShouldBeLoadedInPlace(boolean isSmall) throws Exception {
    filesAreSmall(isSmall);
    sync(rdbOfZeros(60, MB, 60 * MB));
    assertThat(wasFlushed).isTrue();
    assertThat(keys.size()).isEqualTo(60);
  }

  @ParameterizedTest
  @CsvSource({"true, 60, 1048576", "false, 6000, 10000", "true, 1, 60000000", "false, 1, 60000000"})
  void aLoadThatRunsOutShouldKeepTheOldDatasetAndTheNextShouldReplaceIt(
      boolean isSmall, int count, long valueBytes) throws Exception {
    filesAreSmall(isSmall);
    byte[] rdb = rdbOfZeros(count, valueBytes, NO_FIGURE);
    assertThatThrownBy(() -> sync(rdb)).hasMessageContaining("not enough memory for two datasets");
    assertThat(keys.size()).isEqualTo(1);
    assertThat(parts.dataset.memory.usedBytes()).isLessThan(MB);
    assertThat(parts.condition.isDiverged()).isFalse();
    assertThat(loading.isInProgress()).isFalse();

    sync(rdb);
    assertThat(wasFlushed).isTrue();
    assertThat(keys.size()).isEqualTo(count);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2800})
  void aDatasetThatFitsShouldBeLoadedAlongsideEvenIfItsFileIsAsLarge(int count) throws Exception {
    sync(rdbOfZeros(count, 28 * MB / count, 28 * MB, false));
    assertThat(wasFlushed).isFalse();
    assertThat(parts.dataset.memory.usedBytes()).isGreaterThan(27 * MB);
  }

  @Test
  void aReplicaWithoutKeysShouldNotBeRefusedTheReserve() throws Exception {
    sync(rdbOfZeros(0, 1, NO_FIGURE));
    sync(rdbOfZeros(60, MB, 60 * MB));
    assertThat(keys.size()).isEqualTo(60);
  }
}
