package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.RetentionOptions;
import dev.millrace.tools.store.MemoryStore;
import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

/**
 * Works out from docs/reference/backup.md which times a pruned backup must still cover, and
 * restores them. It never asks the backup what it covers.
 */
@Tag("slow")
@SuppressWarnings("NullAway.Init") // each test calls start()
class BackupLimitsTest {
  enum Place {
    DIRECTORY,
    BUCKET
  }

  /** The ways in which a backup gets a base. All but the first begin a branch. */
  private enum Event {
    NEW_BASE,
    FAILOVER,
    EMPTY_RESTART,
    OUTAGE
  }

  private final SplittableRandom random = new SplittableRandom(Long.getLong("millrace.seed", 1));
  private final ModelMaster master = new ModelMaster();
  private final MemoryStore bucket = new MemoryStore(master);
  private final NavigableSet<Long> storedSeconds = new TreeSet<>();
  private final NavigableSet<Long> baseSeconds = new TreeSet<>();
  @TempDir Path directory;
  private Place place = Place.DIRECTORY;
  private SteppedBackup backup;

  @AfterEach
  void stop() throws IOException {
    backup.close();
  }

  @ParameterizedTest
  @EnumSource
  void keepForShouldKeepEverySecondOfItsPeriodAndNoOlderBase(Place where) throws IOException {
    record(where);
    for (long first : storedSeconds) {
      prune("--keep-for", Duration.ofSeconds(master.second() - first));
      assertRestores(storedSeconds.subSet(first, true, first + 2, true));
      if (baseSeconds.contains(first - 2)) {
        assertBeginsAt(first - 2);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aPeriodThatBeginsJustAfterABaseShouldBeRestorableFromItsStart(Place where)
      throws IOException {
    place = where;
    start();
    follow(2);
    follow(2);
    backup.takeBase();
    follow(2);
    backup.disconnect();
    long begin = master.millis() - 500;

    prune("--keep-for", Duration.ofMillis(500));

    try (Location location = location()) {
      assertThat(ModelMaster.dataOf(location.timeline().atTime(begin)))
          .isEqualTo(master.dataAt(begin / 1000 - 1));
    }
  }

  @ParameterizedTest
  @EnumSource
  void keepSizeShouldPruneOnlyWhatExceedsItAndNeverTheNewestBase(Place where) throws IOException {
    record(where);
    for (long first : baseSeconds) {
      prune("--keep-size", storedBytes());
      assertBeginsAt(first);
      prune("--keep-size", storedBytes() - 1);
    }
    prune("--keep-size", 1L);
    assertBeginsAt(baseSeconds.last());
  }

  @ParameterizedTest
  @EnumSource
  void aPrunedBackupShouldResumeWithoutANewBase(Place where) throws IOException {
    place = where;
    start();
    follow(2);
    follow(2);
    backup.takeBase();
    baseSeconds.add(master.second());
    follow(2);
    backup.disconnect();
    prune("--keep-size", 1L);

    follow(2);
    backup.disconnect();
    sweep();

    assertBeginsAt(baseSeconds.first());
  }

  @ParameterizedTest
  @EnumSource
  void keepForShouldKeepARecentBranchThatHasNoTimestamps(Place where) throws IOException {
    place = where;
    start();
    backup.step();
    master.restartEmpty();
    follow(2);

    backup.prune("--keep-for", "1d");

    assertThat(backup.target.branches()).hasSize(2);
  }

  @Test
  void aRestoreShouldHaveAllOfDeleteAfterEvenIfTheWriterRestarts() throws IOException {
    record(Place.BUCKET);
    for (long first : baseSeconds.headSet(baseSeconds.last())) {
      try (Location running = location()) {
        Timeline begun = running.timeline();
        long next = baseSeconds.tailSet(first, false).first();
        backup.prune("--keep-for", (master.second() - next - 2) + "s");
        backup.upload();
        if (random.nextBoolean()) {
          backup.close();
          start();
        }
        // Meanwhile, the objects of the previous round become due.
        pass(SteppedBackup.GRACE.minusSeconds(1));
        assertRestores(begun, storedSeconds.subSet(first + 1, next));
      }
    }
    pass(SteppedBackup.GRACE);
    assertThat(bucket.list("")).filteredOn(object -> object.name().contains("/base-")).hasSize(1);
  }

  @Test
  void aDirectoryShouldMeasureThePeriodByTheSystemClock() throws IOException {
    master.skip(Instant.now().minus(Duration.ofDays(3)).getEpochSecond() - master.second());
    record(Place.DIRECTORY);
    BackupDirectory real = new BackupDirectory(directory, _ -> {});
    real.prune(CommandLine.populateCommand(new RetentionOptions(), "--keep-for", "4d"));
    assertBeginsAt(baseSeconds.first());
    real.prune(CommandLine.populateCommand(new RetentionOptions(), "--keep-for", "2d"));
    assertBeginsAt(baseSeconds.last());
  }

  private void start() throws IOException {
    backup =
        place == Place.BUCKET
            ? new SteppedBackup(master, bucket, directory, random.nextLong())
            : new SteppedBackup(master, directory);
  }

  /** Stores several branches, with one base or more each. */
  private void record(Place where) throws IOException {
    place = where;
    start();
    List<Event> events = new ArrayList<>(List.of(Event.values()));
    events.addAll(List.of(Event.NEW_BASE, Event.NEW_BASE, Event.FAILOVER));
    Collections.shuffle(events, random);
    events.addFirst(Event.EMPTY_RESTART);
    for (Event event : events) {
      switch (event) {
        case NEW_BASE -> {}
        case FAILOVER -> master.failOver(3);
        case EMPTY_RESTART -> master.restartEmpty();
        case OUTAGE -> {
          master.tick(2);
          master.pruneStream();
        }
      }
      follow(2);
      if (event == Event.NEW_BASE) {
        backup.takeBase();
      }
      baseSeconds.add(master.second());
      follow(2);
      follow(random.nextInt(2));
      // A failover loses all of this segment, so every branch has bytes of its own.
      backup.disconnect();
      follow(2);
      backup.disconnect();
    }
    sweep();
  }

  private void follow(int writes) throws IOException {
    master.tick(writes);
    backup.step();
    storedSeconds.add(master.second());
  }

  /** Prunes by the model's clock. The limit is not parsed, so that a size can be exact. */
  private void prune(String option, Object limit) throws IOException {
    RetentionOptions limits = new RetentionOptions();
    new CommandLine(limits).getCommandSpec().findOption(option).setValue(limit);
    backup.target.prune(limits);
    sweep();
  }

  private void sweep() throws IOException {
    backup.upload();
    pass(SteppedBackup.GRACE);
  }

  private void pass(Duration time) throws IOException {
    master.skip(time.toSeconds());
    backup.upload();
  }

  private long storedBytes() throws IOException {
    if (place == Place.BUCKET) {
      return bucket.list("").stream()
          .filter(object -> !object.name().equals("catalog"))
          .mapToLong(ObjectStore.Entry::sizeBytes)
          .sum();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private Location location() {
    return place == Place.BUCKET
        ? BackupReader.of(bucket, directory).location()
        : new DirectoryLocation(directory);
  }

  private void assertBeginsAt(long first) throws IOException {
    // The timestamp at a base is stored in the segment before it.
    assertRestores(storedSeconds.tailSet(first + 1));
    try (Location location = location()) {
      assertThat(location.timeline().branches())
          .flatMap(Branch::bases)
          .hasSameSizeAs(baseSeconds.tailSet(first));
    }
  }

  private void assertRestores(Iterable<Long> seconds) throws IOException {
    try (Location location = location()) {
      assertRestores(location.timeline(), seconds);
    }
  }

  private void assertRestores(Timeline timeline, Iterable<Long> seconds) throws IOException {
    for (long second : seconds) {
      assertThat(ModelMaster.dataOf(timeline.atTime(second * 1000 + 999)))
          .as("second %d, with bases at %s", second, baseSeconds)
          .isEqualTo(master.dataAt(second));
    }
  }
}
