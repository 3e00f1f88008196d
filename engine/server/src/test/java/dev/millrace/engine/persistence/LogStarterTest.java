package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.JournalState;
import dev.millrace.aof.SegmentName;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.persistence.LogKeeper.State;
import dev.millrace.engine.pipeline.RequestRing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** When a log begins, and where. */
@Timeout(30)
class LogStarterTest {
  @TempDir Path directory;
  private final RequestRing requests = new RequestRing(Environment.SYSTEM, 16);
  private StreamOnDisk on;
  private LogStarter starter;
  private boolean busy;
  private int begun;

  @BeforeEach
  void begin() throws IOException {
    on = new StreamOnDisk(directory);
    LogPlaces places =
        new LogPlaces(
            Environment.SYSTEM,
            on.config,
            new LogDirectories(Environment.SYSTEM, on.config),
            () -> StreamOnDisk.HISTORY);
    starter = new LogStarter(on.keeper, on.disk, places, requests, () -> busy);
  }

  @AfterEach
  void end() throws IOException {
    on.close();
  }

  /** As the executor does, until the log has changed. */
  private void round(long nowMillis) {
    starter.run(nowMillis);
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          requests.runControl();
          return !on.keeper.isChanging();
        });
  }

  private Path forReplicas() {
    return directory.resolve("appendonlydir-replicas");
  }

  @Test
  void noLogShouldStartOnceTheServerStops() {
    starter.end();
    starter.startForGood(() -> begun++);
    starter.startForReplicas();
    round(0);
    assertThat(on.keeper.state()).isEqualTo(State.NONE);
  }

  @Test
  void aLogForGoodShouldTakeThePlaceOfTheOneForReplicas() {
    starter.startForReplicas();
    round(0);
    assertThat(on.keeper.state()).isEqualTo(State.FOR_REPLICAS);
    assertThat(forReplicas()).isNotEmptyDirectory();

    busy = true;
    starter.startForGood(() -> begun++);
    round(0);
    assertThat(on.keeper.state()).isEqualTo(State.FOR_REPLICAS);
    assertThat(starter.isStartingForGood()).isTrue();

    busy = false;
    round(0);
    assertThat(on.keeper.state()).isEqualTo(State.FOR_GOOD);
    assertThat(starter.isStartingForGood()).isFalse();
    assertThat(begun).isOne();
    assertThat(directory.resolve("appendonlydir")).isNotEmptyDirectory();
    await().untilAsserted(() -> assertThat(forReplicas()).doesNotExist());
  }

  @Test
  void aLogForReplicasShouldBeginWhereTheStreamHasRestarted() throws IOException {
    LogKeeper.Change copy = on.keeper.begin(State.NONE);
    starter.startForReplicas();
    assertThat(on.keeper.state()).isEqualTo(State.NONE);
    on.awaitDrained();
    copy.restartStream(1_000_000, 0);
    copy.carryOn(null);
    copy.ended(true);
    round(0);
    assertThat(on.keeper.state()).isEqualTo(State.FOR_REPLICAS);
    assertThat(on.disk.require().held().start()).isEqualTo(1_000_000);
  }

  @Test
  void whatIsGivenUpInTimeShouldNotBegin() {
    busy = true;
    starter.startForGood(() -> begun++);
    round(0);
    starter.giveUp();
    busy = false;
    round(0);
    assertThat(on.keeper.state()).isEqualTo(State.NONE);
  }

  @Test
  void whereAnotherServerHasTheDirectoryThereShouldBeNoLogForGood() throws IOException {
    try (LogDirectories others = new LogDirectories(Environment.SYSTEM, on.config)) {
      others.own(directory.resolve("appendonlydir"), Duration.ZERO);
      starter.startForGood(() -> begun++);
      round(0);
    }
    assertThat(on.keeper.state()).isEqualTo(State.NONE);
    assertThat(begun).isZero();
    on.say("on it goes");
  }

  @Test
  void replicasShouldBeSentFromMemoryWhenTheirDiskFails() throws IOException {
    starter.startForReplicas();
    round(0);
    on.say("lost");
    on.awaitWritten();
    Files.createDirectory(forReplicas().resolve(new SegmentName(on.stream.offset()).fileName()));
    on.stream.roll();
    await().until(() -> on.disk.state() == JournalState.FAILED);
    round(1000);
    assertThat(on.disk.require().isInMemory()).isTrue();
    on.say("kept");
    on.awaitWritten();
    assertThat(StreamOnDisk.words(on.disk.require())).isEqualTo("kept");
  }
}
