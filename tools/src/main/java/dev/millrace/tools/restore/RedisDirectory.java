package dev.millrace.tools.restore;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.engine.recovery.RdbAux;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes a {@link RestorePoint} as the data directory of a stock server: {@code restore
 * --for-redis}. The data need not be of types that Millrace has.
 *
 * <p>The files have Redis's names, so that Millrace too takes them for Redis's AOF, in which
 * offsets mean nothing. All segments become one file.
 *
 * <p>Owned by: one thread.
 */
final class RedisDirectory {
  /** The advice for a restore that has met data which Millrace does not support. */
  static final String HINT =
      "To get all data back, restore into a directory with --for-redis, and load that with Redis or"
          + " Valkey";

  private static final String BASE = "appendonly.aof.1.base.rdb";
  private static final String STREAM = "appendonly.aof.1.incr.aof";
  private static final String MANIFEST = "appendonly.aof.manifest";
  private static final int DEFAULT_DATABASES = 16;

  private final RestorePoint point;
  private final BaseSurvey survey;
  private final SourceProgram program;
  private int highestDatabase;
  private boolean needsCluster;

  private RedisDirectory(RestorePoint point) throws IOException {
    this.point = point;
    survey = BaseSurvey.of(point.baseFile());
    program = SourceProgram.of(survey.aux());
    highestDatabase = survey.highestDatabase();
    needsCluster = point.isOfShard();
  }

  /** Returns one directory for each point. Throws if any of them would have wrong data. */
  static List<RedisDirectory> of(List<RestorePoint> points) throws IOException {
    Resharding resharding = new Resharding(points);
    List<RedisDirectory> directories = new ArrayList<>();
    for (RestorePoint point : points) {
      RedisDirectory directory = new RedisDirectory(point);
      resharding.requireNone(point, directory.survey);
      directories.add(directory);
    }
    return directories;
  }

  BaseSurvey survey() {
    return survey;
  }

  SourceProgram program() {
    return program;
  }

  void write(Path data) throws IOException {
    RestoredDirectory.create(data, Branch.DIRECTORY, this::fill);
  }

  /**
   * Returns the options that the servers of these written directories need beyond the usual ones.
   * All shards get the same, because a client selects its database on each.
   */
  static String options(List<RedisDirectory> all) {
    int databases = 1 + all.stream().mapToInt(each -> each.highestDatabase).max().orElseThrow();
    boolean isCluster = all.stream().anyMatch(each -> each.needsCluster);
    // Only Valkey has databases in a cluster, where it ignores the usual directive.
    String directive = isCluster ? " --cluster-databases " : " --databases ";
    return (databases > (isCluster ? 1 : DEFAULT_DATABASES) ? directive + databases : "")
        + (isCluster ? " --cluster-enabled yes" : "");
  }

  private void fill(FileSegmentStore store) throws IOException {
    String manifest = "file " + STREAM + " seq 1 type i\n";
    Branch.Base base = point.base();
    if (base != null) {
      point.branch().copy(base, store.path(BASE));
      store.sync(BASE);
      manifest = "file " + BASE + " seq 1 type b\n" + manifest;
    }
    try (FileChannel file =
        FileChannel.open(
            store.path(STREAM), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      RedisReplay replay =
          new RedisReplay(
              file, RdbAux.selectedDatabase(survey.aux()), SourceProgram.isMillrace(survey.aux()));
      for (int part = 0; part < point.parts(); part++) {
        point.read(part, (_, commands) -> replay.append(commands));
      }
      if (!program.isValkey()) {
        replay
            .counters()
            .correct(
                point, new RequestWriter(new BufferedOutputStream(Channels.newOutputStream(file))));
      }
      file.force(false);
      highestDatabase = Math.max(highestDatabase, replay.highestDatabase());
      needsCluster |= replay.needsCluster();
    }
    Files.writeString(store.path(MANIFEST), manifest);
    store.sync(MANIFEST);
    store.syncDirectory();
  }
}
