package dev.millrace.tools.check;

import dev.millrace.engine.config.WrittenText;
import dev.millrace.engine.server.ServerTables;
import dev.millrace.tools.backup.target.RetentionOptions.DurationText;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code millrace check}: finds out what kind of source it is given, and prints the report. */
@Command(
    name = "check",
    description =
        "Check whether Millrace can replace a running Redis or Valkey, or use its redis.conf or RDB file, and write a millrace.conf. Changes nothing in the source, and is safe on a production master.",
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:no obstacle",
      "1:the check failed",
      "2:invalid arguments",
      "3:no obstacle, but a part of the source was not checked",
      "4:the source uses something that Millrace lacks"
    },
    mixinStandardHelpOptions = true)
public final class CheckCommand implements Callable<Integer> {
  private static final int HEAD_BYTES = 512;
  private static final long CONFIG_BYTES_MAX = 16 << 20;

  private final PrintWriter out;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "HOST:PORT|FILE",
      description =
          "A server or any node of a cluster, also as a redis:// or rediss:// URL; a configuration file; or an RDB file, plain or gzipped.")
  private String source = "";

  @Mixin private final Login login = new Login();

  @Option(
      names = "--outage",
      paramLabel = "DURATION",
      converter = DurationText.class,
      description = "Size the retention for a replica that is away this long (default: 1h).")
  private Duration outage = Duration.ofHours(1);

  @Option(
      names = "--measure",
      paramLabel = "DURATION",
      converter = DurationText.class,
      description = "Measure the write rate for this long (default: 5s).")
  private Duration measure = Duration.ofSeconds(5);

  @Option(
      names = "--keys",
      paramLabel = "N",
      description =
          "Read the types of about this many keys of each server, at most "
              + TypeScan.KEYS_PER_SECOND
              + " a second (default: ${DEFAULT-VALUE}).")
  private long keysMax = 100_000;

  @Option(
      names = "--write",
      paramLabel = "FILE",
      description =
          "Convert the source's configuration for Millrace, and write it to this new file.")
  private @Nullable Path target;

  @Option(names = "--json", description = "Print one JSON object, with complete lists.")
  private boolean json;

  /** Creates the command, which prints to {@code out}. */
  public CheckCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (keysMax < 0 || !measure.isPositive() || !outage.isPositive()) {
      throw new ParameterException(
          spec.commandLine(), "--measure and --outage must be positive, and --keys 0 or more");
    }
    if (target != null) {
      ConfigDraft.requireNew(target);
    }
    boolean isAddress =
        source.matches("[^/]*:\\d+|\\w+://.*|[^/]*:.*@.*") && !Files.exists(Path.of(source));
    Report report = isAddress ? checkServer(Address.parse(source)) : checkFile(Path.of(source));
    if (json) {
      out.println(report.json());
    } else {
      report.print(out);
    }
    return report.verdict().exitCode;
  }

  private Report checkServer(Address address) throws IOException, InterruptedException {
    try (ServerTables millrace = new ServerTables();
        DeploymentCheck check =
            new DeploymentCheck(
                login, new DeploymentCheck.Options(keysMax, measure, outage), millrace)) {
      Report report = check.run(address);
      if (target != null) {
        check.draft(report).write(target, report);
      }
      return report;
    }
  }

  private Report checkFile(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      throw new IOException(
          "'"
              + file
              + (Files.exists(file)
                  ? "' is not a regular file"
                  : "' does not exist or cannot be reached")
              + ": give HOST:PORT, a configuration file or an RDB file");
    }
    String head;
    try (InputStream in = Files.newInputStream(file)) {
      head = WrittenText.of(in.readNBytes(HEAD_BYTES));
    }
    Report report = new Report(file.toString());
    if (head.isEmpty()) {
      throw new IOException(file + " is empty");
    } else if (head.matches("(?s)((REDIS|VALKEY)\\d|.*[\\x00-\\x08]).*")) {
      if (target != null) {
        throw new IOException(
            "nothing to write: an RDB file holds no configuration. Give HOST:PORT or a redis.conf");
      }
      RdbCheck.run(file, report);
    } else if (head.matches("(?s)(\\*\\d|#TS:|file \\S+ seq ).*")
        || Files.size(file) > CONFIG_BYTES_MAX) {
      throw new IOException(
          file
              + " is neither a configuration file nor an RDB file. If it belongs to an AOF, check its server, or a dump from redis-cli --rdb");
    } else {
      ConfigCheck.ofFile(file, report);
      if (target != null) {
        Conversion.ofFile(file, report).write(target, report);
      }
    }
    return report;
  }
}
