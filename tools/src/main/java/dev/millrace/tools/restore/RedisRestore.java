package dev.millrace.tools.restore;

import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Restores a whole dataset into a directory for Redis or Valkey, or into one for each shard. */
record RedisRestore(boolean dryRun, RestoreOutput out) {
  void run(Location location, List<RestorePoint> points, Path root) throws IOException {
    List<RedisDirectory> directories = RedisDirectory.of(points);
    for (int i = 0; i < points.size(); i++) {
      Path data = DirectoryRestore.directoryOf(i, points, root);
      if (dryRun) {
        out.wouldHave(data, points.get(i));
      } else {
        directories.get(i).write(data);
      }
    }
    if (dryRun) {
      return;
    }
    List<BaseSurvey> bases = directories.stream().map(RedisDirectory::survey).toList();
    RestoredCluster cluster =
        new RestoredCluster(points, bases, SlotHistory.of(location).at(points));
    for (int i = 0; i < points.size(); i++) {
      Path data = DirectoryRestore.directoryOf(i, points, root);
      SourceProgram program = directories.get(i).program();
      String options = RedisDirectory.options(directories) + cluster.write(i, data);
      out.writer()
          .printf(
              "%s has the dataset as of %s. It needs %s, with the source's modules and their settings."
                  + " To serve it, run:%n",
              data, points.get(i).describe(), program.requirement());
      out.printCommand(program.executable(), data, options);
    }
    if (!location.shards().isEmpty()) {
      cluster.printSteps(out.writer(), directories.getFirst().program().cli());
    }
  }
}
