package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the commands of docs/migrating.md and docs/reference/migrating.md with a test's addresses
 * and files. A comment there is a part of its command's output.
 *
 * @param directory holds the files that the page names
 * @param password that of all servers; empty if they have none
 * @param ports the ports that stand for 10.0.0.1, 10.0.0.2 and so on
 * @param started receives the servers that the page starts
 */
record MigratingPage(
    Path directory, String password, List<Integer> ports, List<ServerProcess> started) {
  private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n(.*?)```");
  private static final Pattern HOST = Pattern.compile("-h 10\\.0\\.0\\.(\\d)( -p 26379)?");
  private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.0\\.(\\d)([: ])6379");
  private static final Pattern STATUS_QUERY =
      Pattern.compile(" (INFO|CKQUORUM|SENTINEL REPLICAS|CLUSTER NODES) ");

  /** Whether clients write while the steps run. */
  enum Load {
    IDLE,
    WRITES
  }

  /** The blocks of commands between a heading and the next one. */
  static List<List<String>> blocks(String title) throws IOException {
    String pages =
        Files.readString(Path.of("../docs/migrating.md"))
            + Files.readString(Path.of("../docs/reference/migrating.md"));
    String section = pages.split("\n###? " + Pattern.quote(title) + "\n", -1)[1];
    section = section.split("\n##", -1)[0];
    assertThat(section).contains("```sh");
    return BLOCK.matcher(section).results().map(block -> block.group(1).lines().toList()).toList();
  }

  void runSection(String title, Load load) throws Exception {
    for (List<String> block : blocks(title)) {
      run(block, load);
    }
  }

  void run(List<String> block, Load load) throws Exception {
    for (String line : block) {
      run(line, load);
    }
  }

  /** Runs a line that is written as on the page. */
  void run(String line, Load load) throws Exception {
    String expected = line.replaceFirst("[^#]*(# )?", "");
    String command = localized(line.replaceFirst(" +[#&].*", ""));
    List<String> words = List.of(command.split(" "));
    if (line.startsWith("./millrace server")) {
      start(ports.get(1), words.subList(2, words.size()));
    } else if (line.startsWith("./millrace sentinel")) {
      start(ports.get(2), List.of(words.get(2), "--sentinel"));
    } else if (line.startsWith("./millrace")) {
      Stream<String> login = password.isEmpty() ? Stream.of() : Stream.of("--password", password);
      CommandLineRun run =
          CommandLineRun.of(Stream.concat(words.stream().skip(1), login).toArray());
      assertThat(run.out()).as(run.err()).contains(expected);
      // Exit code 3: compare cannot judge a key that keeps changing, and check cannot see
      // everything without CONFIG.
      boolean mayBeIncomplete = line.contains(load == Load.WRITES ? " compare " : " check 10.");
      assertThat(run.status()).as("%s: %s", line, run).isIn(0, mayBeIncomplete ? 3 : 0);
    } else if (STATUS_QUERY.matcher(line).find()) {
      await(line)
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(() -> assertThat(shell(command).output()).contains(expected));
    } else {
      assertThat(shell(command).outputOfSuccess()).as(line).contains(expected);
    }
  }

  private String localized(String command) {
    String hosts = HOST.matcher(command).replaceAll(at -> "-h 127.0.0.1 -p " + port(at.group(1)));
    String local =
        ADDRESS.matcher(hosts).replaceAll(at -> "127.0.0.1" + at.group(2) + port(at.group(1)));
    assertThat(local).doesNotContain("10.0.0.");
    return local.replaceAll("\\w+\\.(rdb|conf)", directory + "/$0");
  }

  private int port(String host) {
    return ports.get(Integer.parseInt(host) - 1);
  }

  private Program shell(String command) {
    String login = password.isEmpty() ? "" : "export REDISCLI_AUTH=" + password + "; ";
    return Program.run(directory, "sh", "-c", login + command);
  }

  private void start(int port, List<String> arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(LiveServer.program());
    command.addAll(arguments);
    started.add(
        new ServerProcess(
            "millrace", port, new ProcessBuilder(command), directory.resolve(port + ".log")));
    started.getLast().awaitReady();
  }
}
