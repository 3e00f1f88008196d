package dev.millrace.tools.inspection;

import dev.millrace.tools.analysis.KeysCommand;
import dev.millrace.tools.analysis.TopCommand;
import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code millrace aof}: the commands that inspect and repair an AOF. */
@Command(
    name = "aof",
    description = "Inspect, verify, dump, analyze or truncate an append-only log (AOF).",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND")
public final class AofCommands {
  private AofCommands() {}

  /** Builds the {@code aof} command and its subcommands, which print to {@code out}. */
  public static CommandLine commandLine(PrintWriter out) {
    return new CommandLine(new AofCommands())
        .addSubcommand(new InspectCommand(out))
        .addSubcommand(new VerifyCommand(out))
        .addSubcommand(new DumpCommand(out))
        .addSubcommand(new TopCommand(out))
        .addSubcommand(new KeysCommand(out))
        .addSubcommand(new TruncateCommand(out));
  }
}
