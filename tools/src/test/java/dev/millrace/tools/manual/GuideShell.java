package dev.millrace.tools.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.Millrace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;

/**
 * Types the {@code sh} blocks of a guide page into bash, one statement at a time, as its reader
 * does. Free ports stand for 7000 to 7099 and 27000 to 27099, and a private directory for /tmp.
 *
 * <p>A statement must succeed. If it ends in a comment, it is repeated until it prints that text.
 * Like the reader, this waits for a server to be ready, and to exit after {@code SHUTDOWN}.
 */
final class GuideShell implements AutoCloseable {
  private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n(.*?)```");

  /** A loop, a here-document, or a line with its continuations. */
  private static final Pattern STATEMENT =
      Pattern.compile("(?ms)^for [^\n]*do$.*?^done$|^[^\n]*<<'?EOF'?$.*?^EOF$|^\\S.*?(?<!\\\\)$");

  private static final Pattern PORT = Pattern.compile("(?<!\\d)2?70\\d\\d(?!\\d)");
  private static final Pattern EXPECTED = Pattern.compile(" # (.*)\\z");
  private static final Pattern SHUTDOWN = Pattern.compile("-p (\\d+) SHUTDOWN");
  private static final Pattern SERVER = Pattern.compile("\\./millrace (server|sentinel|voter)\\b");

  private final Path root;
  private final Map<String, String> ports = new HashMap<>();
  private final List<ProcessHandle> jobs = new ArrayList<>();

  GuideShell(Path root) throws IOException {
    this.root = root;
    Files.createDirectory(root.resolve("tmp"));
    Files.createFile(root.resolve("variables"));
    Files.writeString(
        root.resolve("millrace"),
        """
        #!/bin/bash
        case $1 in
          server) exec %1$s "${@:2}" --bind 127.0.0.1 >>"%3$s/$$.log" 2>&1 ;;
          sentinel | voter) exec %1$s "${@:2}" --bind 127.0.0.1 "--$1" >>"%3$s/$$.log" 2>&1 ;;
          *) exec %2$s "$@" ;;
        esac
        """
            .formatted(
                quoted(LiveServer.program()), quoted(LiveServer.program(Millrace.class)), root));
    Files.setPosixFilePermissions(
        root.resolve("millrace"), PosixFilePermissions.fromString("rwx------"));
  }

  /** The statements of a page, with this shell's ports and directory. */
  List<String> statementsOf(String page) {
    String local =
        PORT.matcher(page)
            .replaceAll(
                port -> ports.computeIfAbsent(port.group(), _ -> "" + ServerProcess.freePort()))
            .replace("/tmp", root + "/tmp")
            .replaceAll("(redis-cli|redis-benchmark) -p", "$1 -h 127.0.0.1 -p");
    return BLOCK
        .matcher(local)
        .results()
        .flatMap(block -> STATEMENT.matcher(block.group(1)).results())
        .map(MatchResult::group)
        .toList();
  }

  void type(String statement) throws IOException {
    List<ProcessHandle> stopping =
        SHUTDOWN.matcher(statement).results().map(port -> serverAt(port.group(1))).toList();
    Matcher expected = EXPECTED.matcher(statement);
    if (expected.find()) {
      String command = statement.substring(0, expected.start());
      eventually(() -> assertThat(bash(command).output()).as(command).contains(expected.group(1)));
    } else {
      Program run = bash("redis-cli() { command redis-cli -e \"$@\"; }\n" + statement);
      assertThat(run.status()).as("%s%n%s", statement, run.output()).isZero();
      for (String pid : Files.readAllLines(root.resolve("jobs"))) {
        ProcessHandle.of(Long.parseLong(pid)).ifPresent(jobs::add);
        if (SERVER.matcher(statement).find()) {
          Path log = root.resolve(pid + ".log");
          eventually(() -> assertThat(log).content().contains("Ready to accept connections"));
        }
      }
    }
    for (ProcessHandle server : stopping) {
      eventually(() -> assertThat(hasExited(server)).as(statement).isTrue());
    }
  }

  private Program bash(String statement) {
    String script =
        "set -ae; . ./variables\n" + statement + "\nexport -p >variables; jobs -p >jobs";
    return Program.run(root, "bash", "-c", script);
  }

  private static ProcessHandle serverAt(String port) {
    try (RespClient client = RespClient.connect(Integer.parseInt(port))) {
      String pid = client.text("INFO", "server").replaceAll("(?s).*process_id:(\\d+).*", "$1");
      return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }
  }

  /** A job outlives its shell, so in a container it may stay a zombie, which has no command. */
  private static boolean hasExited(ProcessHandle job) {
    return job.info().command().isEmpty();
  }

  private static String quoted(List<String> words) {
    return "'" + String.join("' '", words) + "'";
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().pollInSameThread().atMost(Duration.ofSeconds(90)).untilAsserted(assertion);
  }

  @Override
  public void close() {
    jobs.forEach(ProcessHandle::destroyForcibly);
    eventually(() -> assertThat(jobs).allMatch(GuideShell::hasExited));
  }
}
