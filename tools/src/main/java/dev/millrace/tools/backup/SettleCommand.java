package dev.millrace.tools.backup;

import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.backup.target.Destination;
import dev.millrace.tools.backup.target.DestinationOptions;
import dev.millrace.tools.restore.LostShard;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code millrace backup settle}: tells a cluster backup that the keys of a {@link LostShard} are
 * no longer needed. A lost shard has left the cluster, so a restore to a later time normally fails.
 * After this command, restores skip the shard instead.
 */
@Command(
    name = "settle",
    description =
        "Record that a shard that left the cluster has been rebuilt, or that its keys are not needed. Restores to later times then leave it out without an error. The backup can keep running.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class SettleCommand implements Callable<Integer> {
  private final PrintWriter out;

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description = "The cluster's backup." + LocationOptions.OR_BUCKET)
  private String where = "";

  @Parameters(
      index = "1",
      paramLabel = "SHARD",
      description = "Its name, as `backup status` prints it.")
  private String name = "";

  @Option(
      names = "--drained",
      description =
          "The shard had handed over all its keys, so it is left out from the time at which it left.")
  private boolean drained;

  @Mixin private final DestinationOptions options = new DestinationOptions();

  /** Creates the command, which prints its result to {@code out}. */
  public SettleCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    try (Destination destination = options.open(where, out::println)) {
      List<ShardList.Shard> gone =
          destination.shards().stream().filter(ShardList.Shard::isGone).toList();
      ShardList.Shard shard =
          gone.stream().filter(each -> each.name().equals(name)).findAny().orElse(null);
      if (shard == null) {
        throw new IOException(
            name
                + " is not among the shards that the backup "
                + destination
                + " has seen leave: "
                + gone.stream().map(ShardList.Shard::name).toList());
      }
      long since =
          drained ? shard.goneSince() : Math.max(shard.goneSince(), System.currentTimeMillis());
      // If this shard was settled before, do not overwrite the recorded time.
      if (LostShard.isSettled(destination.stored(), shard, since)) {
        out.println(name + " is already settled");
      } else {
        destination.save(name, LostShard.SETTLED, since + "\n");
        out.println(
            name + " is settled: restores that reach " + Moment.of(since) + " leave it out");
      }
    }
    return CommandLine.ExitCode.OK;
  }
}
