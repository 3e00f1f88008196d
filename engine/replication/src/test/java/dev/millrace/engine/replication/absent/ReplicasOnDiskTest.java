package dev.millrace.engine.replication.absent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the file in which a master saves the offsets of its replicas, so that it still knows them
 * after a restart. The test controls when the background writes to that file run.
 */
class ReplicasOnDiskTest implements OffExecutor {
  private static final ReplicationId ID = ReplicationId.parse("a".repeat(40));

  @TempDir Path directory;
  private final Queue<Runnable> queued = new ArrayDeque<>();
  private long nowMillis = 50_000;
  private ReplicasOnDisk disk;

  @Override
  public <T> void run(Callable<T> work, BiConsumer<@Nullable T, @Nullable Exception> then) {
    queued.add(() -> {
      try {
        then.accept(work.call(), null);
      } catch (Exception e) {
        then.accept(null, e);
      }
    });
  }

  @BeforeEach
  void start() {
    disk = newInstance();
  }

  private ReplicasOnDisk newInstance() {
    return new ReplicasOnDisk(
        new ReplicasFile(directory.resolve("appendonlydir")),
        this,
        () -> nowMillis,
        () -> nowMillis);
  }

  private Path file() {
    return directory.resolve("appendonlydir.replicas");
  }

  private static List<AbsentReplica> at(long offset) {
    return List.of(
        new AbsentReplica(
            new ReplicaOf("::1", 6380), ID, offset, offset + 5, 7, Outlook.State.AT_RISK, false));
  }

  private static ReplicasOnDisk.State ofMaster(
      List<AbsentReplica> absent, List<AbsentReplica> connected) {
    return new ReplicasOnDisk.State(true, false, absent, connected, List.of());
  }

  private List<AbsentReplica> savedReplicas() {
    while (!queued.isEmpty()) {
      queued.remove().run();
    }
    return newInstance().read().replicas();
  }

  @Test
  void shouldReadFileFormatVersion1() throws IOException {
    Files.writeString(file(), "millrace-replicas 1 master\n::1 6380 " + ID + " 10 15 7 AT_RISK\n");
    assertThat(disk.read()).isEqualTo(new ReplicasFile.Content(true, false, at(10), List.of()));
  }

  @Test
  void shouldSaveImmediatelyOnDisconnectAndOtherwiseOncePerSecond() {
    disk.update(ofMaster(List.of(), at(10)));
    assertThat(file()).as("the executor writes nothing").doesNotExist();
    assertThat(savedReplicas()).containsExactly(at(10).getFirst().afterCrash(50_000));
    nowMillis += 999;
    disk.update(ofMaster(List.of(), at(20)));
    assertThat(queued).isEmpty();
    nowMillis += 1;
    disk.update(ofMaster(List.of(), at(30)));
    assertThat(savedReplicas()).extracting(AbsentReplica::offset).containsExactly(30L);
    disk.update(ofMaster(at(40), List.of()));
    assertThat(savedReplicas()).isEqualTo(at(40));
    nowMillis += 10_000;
    disk.update(ofMaster(at(40), List.of()));
    assertThat(queued).as("nothing has changed").isEmpty();
  }

  @Test
  void shouldKeepNoFileWhenThereAreNoReplicas() {
    disk.update(ofMaster(List.of(), List.of()));
    assertThat(queued).isEmpty();
    disk.update(ofMaster(at(10), List.of()));
    assertThat(savedReplicas()).isNotEmpty();
    disk.update(ofMaster(List.of(), List.of()));
    assertThat(savedReplicas()).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void l7_shouldQueueAtMostOneFileWrite() {
    for (int offset = 0; offset < 10; offset++) {
      disk.update(ofMaster(at(offset), List.of()));
    }
    assertThat(queued).hasSize(1);
    disk.close(ofMaster(at(99), List.of()));
    assertThat(savedReplicas()).isEqualTo(at(99));
  }

  @Test
  void shouldRetryAFailedWrite() throws IOException {
    Path obstacle = Files.createDirectory(directory.resolve("appendonlydir.replicas.tmp"));
    disk.update(ofMaster(at(10), List.of()));
    assertThat(savedReplicas()).isEmpty();
    Files.delete(obstacle);
    nowMillis += 1_000;
    disk.update(ofMaster(at(10), List.of()));
    assertThat(savedReplicas()).isEqualTo(at(10));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "\0\0\0\0",
        "millrace-replicas 2 master\n",
        "millrace-replicas 1 master\nhost 6380\n",
        "millrace-replicas 1 master\nhost 6380 xyz 1 1 1 LOST\n"
      })
  void aCorruptFileShouldBeIgnoredAndRemoved(String content) throws IOException {
    Files.writeString(file(), content);
    assertThat(disk.read().replicas()).isEmpty();
    disk.close(ofMaster(List.of(), List.of()));
    assertThat(file()).doesNotExist();
  }
}
