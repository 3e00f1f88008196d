package dev.millrace.tools;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.process.DnsCache;
import dev.millrace.engine.process.OwnProcess;
import dev.millrace.engine.process.ProcessList;
import dev.millrace.engine.server.MillraceServer;
import dev.millrace.tools.aof.AofCommands;
import dev.millrace.tools.aof.HistoryCommand;
import dev.millrace.tools.aof.RestoreCommand;
import dev.millrace.tools.backup.BackupCommand;
import dev.millrace.tools.backup.CopyCommand;
import dev.millrace.tools.backup.SettleCommand;
import dev.millrace.tools.backup.StatusCommand;
import dev.millrace.tools.check.CheckCommand;
import dev.millrace.tools.compare.CompareCommand;
import dev.millrace.tools.demo.ClusterDemoCommand;
import dev.millrace.tools.demo.DemoCommand;
import dev.millrace.tools.store.BucketAddress;
import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Unmatched;

/**
 * The {@code millrace} command line. Exit codes: 0 for success, 1 for a failure (corruption, a
 * failed check, an unreadable file), 2 for invalid arguments.
 */
@Command(
    name = "millrace",
    description = "A Redis-protocol storage engine whose replication stream lives on disk.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Try first:  ./millrace demo",
      "Then:       ./millrace server --port 6379 --dir DIR"
    })
public final class Millrace {
  private Millrace() {}

  /** Runs the command, and exits with its status if that is nonzero. */
  public static void main(String[] arguments) {
    System.setProperty(OwnProcess.OWN_PROCESS, "true");
    DnsCache.applyFlags();
    // The tools log only errors. A server started from here still logs according to its loglevel.
    System.setProperty(OwnProcess.QUIET, "true");
    ProcessList.hideSecrets("password"::equals);
    // The JDK's HTTP server, which serves a backup's metrics, has no limits by default.
    System.setProperty("jdk.httpserver.maxConnections", "64");
    System.setProperty("sun.net.httpserver.maxReqTime", "10");
    boolean terminal = Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
    StandardOutput output = new StandardOutput(new FileOutputStream(FileDescriptor.out));
    // Output is buffered because dumps are long. Commands that print progress flush explicitly.
    PrintWriter out = new PrintWriter(output, false, StandardCharsets.UTF_8);
    PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
    int status = commandLine(out, err, terminal).execute(arguments);
    out.flush();
    status = output.exitCode(status, err);
    if (status != 0) {
      System.exit(status);
    }
  }

  /**
   * Builds the command line with all subcommands.
   *
   * @param out receives results
   * @param err receives error messages
   * @param terminal whether {@code out} is a terminal, so that lines can be redrawn in place
   */
  public static CommandLine commandLine(PrintWriter out, PrintWriter err, boolean terminal) {
    CommandLine line =
        new CommandLine(new Millrace()) {
          @Override
          public ParseResult parseArgs(String... arguments) {
            // Disable @file expansion for commands in which an @ argument is a key name or a Unix
            // time.
            setExpandAtFiles(arguments.length == 0 || !arguments[0].matches("history|restore|aof"));
            return super.parseArgs(arguments);
          }
        };
    line.addSubcommand(new ServerCommand());
    line.addSubcommand(new SentinelCommand());
    line.addSubcommand(new VoterCommand());
    line.addSubcommand(AofCommands.commandLine(out));
    line.addSubcommand(
        new CommandLine(new BackupCommand(out))
            .addSubcommand(new StatusCommand(out))
            .addSubcommand(new SettleCommand(out))
            .addSubcommand(new CopyCommand(out)));
    line.addSubcommand(new HistoryCommand(out));
    line.addSubcommand(new RestoreCommand(out));
    line.addSubcommand(new CheckCommand(out));
    line.addSubcommand(new CompareCommand(out));
    line.addSubcommand(new DemoCommand(out, terminal));
    line.addSubcommand(new ClusterDemoCommand(out, terminal));
    setVersion(line);
    line.registerConverter(Path.class, Millrace::localPath);
    line.setOut(out).setErr(err);
    line.setExecutionExceptionHandler((failure, command, parsed) -> {
      err.println(command.getCommandName() + ": " + FileErrors.of(failure));
      return CommandLine.ExitCode.SOFTWARE;
    });
    return line;
  }

  /**
   * Sets the version on every subcommand, because their {@code --version} would otherwise print
   * nothing.
   */
  private static void setVersion(CommandLine command) {
    command.getCommandSpec().version(Release.PRODUCT);
    command.getSubcommands().values().forEach(Millrace::setVersion);
  }

  /**
   * Parses a local path and rejects URLs. Otherwise {@code s3://bucket} would mean a directory
   * named {@code s3:}.
   */
  private static Path localPath(String text) {
    if (BucketAddress.isUrl(text)) {
      throw new CommandLine.TypeConversionException("expected a local path, not a URL");
    }
    return Path.of(text);
  }

  /**
   * The {@code server} subcommand. The launcher script bypasses it, to start the server with its
   * own heap settings.
   */
  @Command(name = "server", description = "Run the server. Takes redis.conf and its directives.")
  private static final class ServerCommand implements Callable<Integer> {
    @Unmatched private List<String> arguments = new ArrayList<>();

    @Override
    public Integer call() throws InterruptedException {
      MillraceServer.main(arguments.toArray(String[]::new));
      return CommandLine.ExitCode.OK;
    }
  }

  /**
   * The {@code sentinel} subcommand. The launcher script bypasses it and starts the Sentinel
   * directly.
   */
  @Command(
      name = "sentinel",
      description =
          "Run a Sentinel: monitor masters and fail over to a replica. Takes sentinel.conf.")
  private static final class SentinelCommand implements Callable<Integer> {
    @Unmatched private List<String> arguments = new ArrayList<>();

    @Override
    public Integer call() throws InterruptedException {
      arguments.add("--sentinel");
      MillraceServer.main(arguments.toArray(String[]::new));
      return CommandLine.ExitCode.OK;
    }
  }

  /**
   * The {@code voter} subcommand. The launcher script bypasses it and starts the voter directly.
   */
  @Command(
      name = "voter",
      description =
          "Run a voter: one member of the Raft group that elects the leader. Takes"
              + " --consensus-voters host:port ….")
  private static final class VoterCommand implements Callable<Integer> {
    @Unmatched private List<String> arguments = new ArrayList<>();

    @Override
    public Integer call() throws InterruptedException {
      arguments.add("--voter");
      MillraceServer.main(arguments.toArray(String[]::new));
      return CommandLine.ExitCode.OK;
    }
  }
}
