package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.millrace.tools.Replies;
import dev.millrace.tools.Waits;
import dev.millrace.tools.combinations.Deployment.Shard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The writers, change stream consumer and backup of a deployment, and the checks on their results.
 */
final class Workload implements AutoCloseable {
  /**
   * One hash tag per writer, chosen so that every shard receives writes. The first tag hashes to
   * the same slot as the key of the change stream.
   */
  static final List<String> TAGS = List.of(Consumer.STREAM, "a", "b", "c");

  final Model model = new Model();
  private final Deployment deployment;
  private final int scratchPort;
  private final List<Writer> writers = new ArrayList<>();
  private final Optional<Consumer> consumer;
  private final Optional<Backup> backup;

  Workload(Deployment deployment, int scratchPort, SplittableRandom random) throws IOException {
    this.deployment = deployment;
    this.scratchPort = scratchPort;
    Plan plan = deployment.site.plan;
    TAGS.forEach(tag -> writers.add(new Writer(tag, deployment, model, random.split())));
    consumer =
        plan.has(Feature.CONSUMER)
            ? Optional.of(new Consumer(deployment, scratchPort))
            : Optional.empty();
    backup = plan.has(Feature.BACKUP) ? Optional.of(new Backup(deployment)) : Optional.empty();
  }

  void start() throws IOException {
    writers.forEach(Writer::start);
    consumer.ifPresent(Consumer::start);
    restartBackup();
    writers.forEach(writer -> writer.awaitAcknowledged(Writer.KEYS));
    awaitBackup();
  }

  /** Waits until every writer has had further writes acknowledged. */
  void awaitWrites() {
    List<Integer> before = writers.stream().map(Writer::acknowledged).toList();
    for (int i = 0; i < writers.size(); i++) {
      writers.get(i).awaitAcknowledged(before.get(i) + 5);
    }
  }

  void awaitBackup() {
    backup.ifPresent(Backup::awaitCaughtUp);
  }

  void restartBackup() throws IOException {
    if (backup.isPresent()) {
      backup.get().close();
      backup.get().start();
    }
  }

  /**
   * Restarts the backup process. While it is stopped, checks that an unrelated server cannot be
   * backed up into the same directory.
   */
  void restartBackupAfterAnotherDeployment() throws Exception {
    Backup files = backup.orElseThrow();
    files.close();
    files.assertRefusesAnotherDeployment();
    files.start();
  }

  void restoreBackupInto(Path volume) {
    backup.orElseThrow().restoreLatestInto(volume);
  }

  void replaceConsumer() {
    consumer.orElseThrow().startOver();
  }

  /** Stops the writers, and checks the nodes, the consumer and the backup against the model. */
  void check(SortedSet<Long> secondsToRestore) {
    writers.forEach(Writer::close);
    Map<String, String> dataset = new TreeMap<>();
    for (Shard shard : deployment.shards) {
      Server master = shard.master();
      dataset.putAll(Replies.dataset(master.client()));
      shard.awaitReplication();
      for (Server replica : shard.others(master)) {
        assertThat(replica.run("DEBUG", "DIGEST"))
            .as("the data of %s", replica)
            .isEqualTo(master.run("DEBUG", "DIGEST"));
      }
    }
    assertAll(
        () ->
            assertThat(model.violations(dataset, System.currentTimeMillis() + 1))
                .as("the masters' data")
                .isEmpty(),
        () -> consumer.ifPresent(reader -> checkConsumer(reader, dataset)),
        () -> backup.ifPresent(files -> checkRestores(files, dataset, secondsToRestore)));
  }

  private static void checkConsumer(Consumer reader, Map<String, String> dataset) {
    Waits.until("the consumer has caught up", () -> reader.assertCopyIs(dataset));
    reader.assertSawEachClientWriteAtMostOnceAndNoOther();
  }

  private void checkRestores(Backup files, Map<String, String> dataset, SortedSet<Long> seconds) {
    long now = Instant.now().getEpochSecond();
    files.awaitCaughtUp();
    assertThat(files.restore(now, scratchPort))
        .as("the last restore")
        .containsExactlyInAnyOrderEntriesOf(dataset);
    for (long second : seconds) {
      assertThat(model.violations(files.restore(second, scratchPort), (second + 1) * 1000))
          .as("the restore to %s", Instant.ofEpochSecond(second))
          .isEmpty();
    }
  }

  @Override
  public void close() {
    backup.ifPresent(Backup::close);
    writers.forEach(Writer::close);
    consumer.ifPresent(Consumer::close);
  }
}
