package dev.millrace.tools;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.process.DnsCache;
import dev.millrace.engine.process.OwnProcess;
import dev.millrace.engine.process.ProcessList;
import dev.millrace.engine.server.MillraceServer;
import dev.millrace.tools.analysis.HistoryCommand;
import dev.millrace.tools.backup.BackupCommand;
import dev.millrace.tools.backup.CopyCommand;
import dev.millrace.tools.backup.SettleCommand;
import dev.millrace.tools.backup.StatusCommand;
import dev.millrace.tools.check.CheckCommand;
import dev.millrace.tools.compare.CompareCommand;
import dev.millrace.tools.demo.ClusterDemoCommand;
import dev.millrace.tools.demo.DemoCommand;
import dev.millrace.tools.inspection.AofCommands;
import dev.millrace.tools.restore.RestoreCommand;
import dev.millrace.tools.store.BucketAddress;
import dev.millrace.tools.terminal.StatusLine;
import dev.millrace.tools.undo.UndoCommand;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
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
    StatusLine line = new StatusLine(System.err);
    if (Boolean.getBoolean("millrace.progress")) {
      line.start();
    }
    StandardOutput output =
        new StandardOutput(line.beside(new FileOutputStream(FileDescriptor.out)));
    // Output is buffered because dumps are long. Commands that print progress flush explicitly.
    PrintWriter out = new PrintWriter(output, false, StandardCharsets.UTF_8);
    PrintWriter err = new PrintWriter(line.beside(System.err), true, StandardCharsets.UTF_8);
    int status =
        commandLine(out, err, Boolean.getBoolean("millrace.terminal"), arguments)
            .execute(arguments);
    out.flush();
    status = output.exitCode(status, err);
    if (status != 0) {
      System.exit(status);
    }
  }

  /**
   * Builds the command line.
   *
   * @param out receives results
   * @param err receives error messages
   * @param terminal whether {@code out} is a terminal, so that lines can be redrawn in place
   * @param intended if these begin with a subcommand, the others are left out, because building
   *     their models is slow
   */
  public static CommandLine commandLine(
      PrintWriter out, PrintWriter err, boolean terminal, String... intended) {
    CommandLine line =
        new CommandLine(new Millrace()) {
          @Override
          public ParseResult parseArgs(String... arguments) {
            // Disable @file expansion for commands in which an @ argument is a key name or a Unix
            // time.
            setExpandAtFiles(
                arguments.length == 0 || !arguments[0].matches("history|restore|undo|aof"));
            return super.parseArgs(arguments);
          }
        };
    Map<String, Supplier<Object>> subcommands = new LinkedHashMap<>();
    subcommands.put("server", ServerCommand::new);
    subcommands.put("sentinel", SentinelCommand::new);
    subcommands.put("voter", VoterCommand::new);
    subcommands.put("aof", () -> AofCommands.commandLine(out));
    subcommands.put(
        "backup",
        () ->
            new CommandLine(new BackupCommand(out))
                .addSubcommand(new StatusCommand(out))
                .addSubcommand(new SettleCommand(out))
                .addSubcommand(new CopyCommand(out)));
    subcommands.put("history", () -> new HistoryCommand(out));
    subcommands.put("restore", () -> new RestoreCommand(out));
    subcommands.put("undo", () -> new UndoCommand(out));
    subcommands.put("check", () -> new CheckCommand(out));
    subcommands.put("compare", () -> new CompareCommand(out));
    subcommands.put("demo", () -> new DemoCommand(out, terminal));
    subcommands.put("cluster-demo", () -> new ClusterDemoCommand(out, terminal));
    if (intended.length > 0 && subcommands.containsKey(intended[0])) {
      subcommands.keySet().retainAll(List.of(intended[0]));
    }
    subcommands.values().forEach(subcommand -> line.addSubcommand(subcommand.get()));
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
