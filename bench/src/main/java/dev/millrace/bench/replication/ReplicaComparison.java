package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.SizedVolume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Compares masters, one after the other, that each have a replica of the same program. */
abstract class ReplicaComparison extends ReplicationCommand {
  /** Follows the title of a peer {@link #withRareRewrites}. */
  static final String RARE_REWRITES = ", rare rewrites";

  @Option(
      names = "--volume-size",
      paramLabel = "MB",
      description = "Give each server a volume of this size, which needs root; 0: share the disk.")
  private int volumeMegabytes;

  RunningServer startOnVolume(Contender contender, List<String> settings, Resources resources)
      throws IOException, InterruptedException {
    progress.println("measuring " + contender.title());
    List<String> directives = new ArrayList<>(List.of("--repl-diskless-sync-delay", "0"));
    directives.addAll(settings);
    return new RunningServer(contender, volumePrefix(), directives, resources);
  }

  List<String> volumePrefix() {
    return SizedVolume.prefix(volumeMegabytes);
  }

  /** The save points go too, because Millrace does not use them while it has an AOF. */
  static Contender withRareRewrites(Contender peer) {
    return peer.with(
        peer.title() + RARE_REWRITES, List.of("--auto-aof-rewrite-min-size", "1gb", "--save", ""));
  }
}
