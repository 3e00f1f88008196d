package dev.millrace.bench.replication;

import dev.millrace.bench.servers.Contender;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The subcommands of {@code bench/replication}. */
public final class ReplicationRuns {
  private ReplicationRuns() {}

  public static CommandSpec all() {
    CommandSpec root =
        CommandSpec.create().name("bench/replication").mixinStandardHelpOptions(true);
    root.usageMessage().description("Measure replication and snapshots on Millrace and its peers.");
    root.addSubcommand(null, new CommandLine(new CatchUp()));
    addPreset(
        root,
        "apply",
        "--writes=2000000 --keys=100000 --value-bytes=64 --only=set --stock-master=true"
            + " --rounds=5 --contenders=millrace,redis7");
    addPreset(root, "race", "--writes=2000000 --keys=5000000 --value-bytes=64");
    addPreset(root, "outage", "--seconds=600 --rounds=1 --contenders=millrace,redis7");
    Stream.of(
            new Returns(),
            new SustainedPeak(),
            new Delay(),
            new NewReplica(),
            new CompressionCost(),
            new SlowVolume(),
            new Snapshot(),
            new StreamTransfer(),
            new SynchronousWrites())
        .forEach(each -> root.addSubcommand(null, new CommandLine(each)));
    return root;
  }

  /** Adds another name for {@link CatchUp}, with other defaults. */
  private static void addPreset(CommandSpec root, String name, String options) {
    Map<String, String> defaults = new HashMap<>();
    Contender.words(options).forEach(each -> defaults.put(each.split("=")[0], each.split("=")[1]));
    CommandLine preset = new CommandLine(new CatchUp()).setCommandName(name);
    preset.getCommandSpec().usageMessage().description("The same as catch-up " + options);
    preset.setDefaultValueProvider(option -> defaults.get(((OptionSpec) option).longestName()));
    root.addSubcommand(name, preset);
  }
}
