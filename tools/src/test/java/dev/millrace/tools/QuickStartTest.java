package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Program;
import dev.millrace.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/quick-start.md, with this test's ports and directories. */
@Tag("server")
@Timeout(300)
class QuickStartTest {
  private static final String SERVER = "./millrace server";

  @TempDir Path root;
  private final List<ServerProcess> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(ServerProcess::close);
  }

  @Test
  void everyCommandShouldPrintTheDocumentedOutput() throws Exception {
    Map<String, String> replacements =
        Map.of(
            "7001",
            "" + ServerProcess.freePort(),
            "7002",
            "" + ServerProcess.freePort(),
            "/tmp",
            root.toString(),
            " -p",
            " -h 127.0.0.1 -p");
    String page =
        Pattern.compile(String.join("|", replacements.keySet()))
            .matcher(Files.readString(Path.of("../docs/quick-start.md")))
            .replaceAll(found -> replacements.get(found.group()));

    for (Matcher block = Pattern.compile("(?s)```sh\n(.*?)```").matcher(page); block.find(); ) {
      for (String line : block.group(1).lines().toList()) {
        if (line.startsWith(SERVER)) {
          start(List.of(line.substring(SERVER.length(), line.lastIndexOf('&')).strip().split(" ")));
        } else if (line.contains("# ")) {
          await()
              .atMost(Duration.ofSeconds(60))
              .untilAsserted(() -> assertThat(shell(line)).contains(line.split("# ")[1]));
        } else {
          shell(line);
        }
      }
    }

    assertThat(servers)
        .map(server -> server.process().isAlive())
        .containsExactly(true, false, true);
  }

  private String shell(String line) {
    return Program.run(root, "sh", "-c", line).outputOfSuccess();
  }

  private void start(List<String> arguments) throws Exception {
    List<String> command = new ArrayList<>(dev.millrace.engine.testing.LiveServer.program());
    command.addAll(arguments);
    command.addAll(List.of("--bind", "127.0.0.1"));
    int port = Integer.parseInt(arguments.get(arguments.indexOf("--port") + 1));
    // A server closes its connections before it has exited.
    assertThat(servers)
        .filteredOn(server -> server.port() == port)
        .allMatch(ServerProcess::awaitExit);
    servers.add(
        new ServerProcess(
            "server", port, new ProcessBuilder(command), root.resolve(port + ".log")));
    servers.getLast().awaitReady();
  }
}
