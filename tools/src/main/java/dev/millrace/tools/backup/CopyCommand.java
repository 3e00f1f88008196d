package dev.millrace.tools.backup;

import dev.millrace.tools.aof.BackupOwner;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.Destination;
import dev.millrace.tools.backup.target.DestinationOptions;
import dev.millrace.tools.bucket.FatalBackupException;
import dev.millrace.tools.restore.LostShard;
import dev.millrace.tools.restore.SlotHistory;
import dev.millrace.tools.store.BucketAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code millrace backup copy}: copies a backup from a directory to a bucket. */
@Command(
    name = "copy",
    description =
        "Verify a backup's directory and copy it into a bucket, where `millrace backup` can continue it. An interrupted copy resumes.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class CopyCommand implements Callable<Integer> {
  private final PrintWriter out;

  @Parameters(index = "0", paramLabel = "DIR", description = "The backup's directory.")
  private Path directory = Path.of("");

  @Parameters(index = "1", paramLabel = "s3://BUCKET/PREFIX", description = "An unused prefix.")
  private String address = "";

  @Mixin private final DestinationOptions options = new DestinationOptions();

  /** Creates the command, which prints its progress to {@code out}. */
  public CopyCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (BucketAddress.parse(address).isEmpty()) {
      throw new IOException("expected s3://BUCKET/PREFIX; any tool can copy to a directory");
    }
    Location source = new DirectoryLocation(directory);
    List<ShardList.Shard> shards = source.shards();
    List<Timeline> timelines = source.timelines();
    try (Destination destination = options.open(address, this::printLine)) {
      BackupOwner owner = BackupOwner.of(source);
      destination.acquire(() -> {
        BackupOwner other = BackupOwner.of(destination.stored());
        if (other != null
            && (owner == null || !owner.isSameAs(other))
            && (!other.name().isEmpty() || destination.stored().holdsBackup())) {
          throw new FatalBackupException(
              destination + " holds another backup, of " + other.label());
        }
        return Destination.Contention.FAIL;
      });
      if (!destination.shards().equals(shards)) {
        if (!destination.shards().isEmpty()) {
          throw new IOException(destination + " holds another backup");
        }
        destination.saveShards(shards);
      }
      for (Timeline timeline : timelines) {
        try (BackupTarget target =
            destination.target(shards.isEmpty() ? "" : timeline.name(), this::printLine)) {
          target.acquire();
          BackupCopy.copy(timeline, target, this::printLine);
        }
      }
      copyIfPresent(source, destination, "", BackupOwner.FILE);
      copyIfPresent(source, destination, "", ShardList.REPLACED);
      copyIfPresent(source, destination, "", SlotHistory.FILE);
      for (ShardList.Shard shard : shards) {
        copyIfPresent(source, destination, shard.name(), LostShard.SETTLED);
      }
      printLine("copied " + directory + " to " + destination);
    }
    return CommandLine.ExitCode.OK;
  }

  private static void copyIfPresent(
      Location source, Destination destination, String shard, String name) throws IOException {
    String text = source.resolve(shard).text(name);
    if (text != null) {
      destination.save(shard, name, text);
    }
  }

  private synchronized void printLine(String line) {
    out.println(line);
    out.flush();
  }
}
