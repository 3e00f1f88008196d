package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the CPU affinity of a real server's threads. */
@Tag("long")
@Tag("server")
@Timeout(120)
class ExecutorAffinityTest {
  private static final String EXECUTOR = "executor";

  private final String allCores = coresOf(Path.of("/proc/self"));
  private long pid;

  ExecutorAffinityTest() throws IOException {}

  private static String coresOf(Path task) throws IOException {
    String status = Files.readString(task.resolve("status"));
    return status.replaceFirst("(?s).*Cpus_allowed_list:\\s*(\\S+).*", "$1");
  }

  private Map<String, String> coresByThread() throws IOException {
    Map<String, String> cores = new TreeMap<>();
    try (Stream<Path> tasks = Files.list(Path.of("/proc/" + pid + "/task"))) {
      for (Path task : tasks.toList()) {
        try {
          String name = Files.readString(task.resolve("comm")).strip();
          cores.put(name.equals(EXECUTOR) ? name : name + " " + task.getFileName(), coresOf(task));
        } catch (IOException e) {
          assertThat(task).as("a thread that has ended").doesNotExist();
        }
      }
    }
    return cores;
  }

  private void awaitBoundExecutor(LiveServer server) {
    await()
        .until(() -> {
          server.client().text("PING");
          return coresByThread().getOrDefault(EXECUTOR, "").matches("\\d+");
        });
  }

  @Test
  void onlyTheExecutorShouldBePinnedAndOnlyUnderLightLoad() throws IOException {
    try (LiveServer server = LiveServer.start()) {
      pid = server.infoNumber("server", "process_id");
      List<List<Object>> startingThreads =
          List.of(
              List.of("SET", "k", "v".repeat(1000)),
              List.of("EVAL", "return 1", 0),
              List.of("SCRIPT", "FLUSH"),
              List.of("CONFIG", "SET", "bind", "127.0.0.1"),
              List.of("BGSAVE"));
      for (List<Object> command : startingThreads) {
        awaitBoundExecutor(server);
        server.client().text(command.toArray());

        Map<String, String> others = coresByThread();
        others.remove(EXECUTOR);
        assertThat(others)
            .allSatisfy((thread, cores) ->
                assertThat(cores)
                    .as("%s after %s", thread, command.getFirst())
                    .isEqualTo(allCores));
      }
      await().until(() -> allCores.equals(coresByThread().get(EXECUTOR)));
    }
  }

  @Test
  void aLongCommandShouldUnpinTheExecutor() throws IOException {
    try (LiveServer server = LiveServer.start();
        RespClient slow = RespClient.connect(server.port())) {
      pid = server.infoNumber("server", "process_id");
      awaitBoundExecutor(server);

      slow.send("EVAL", "while true do end", 0);

      await().until(() -> allCores.equals(coresByThread().get(EXECUTOR)));
      await().until(() -> "OK".equals(server.client().call("SCRIPT", "KILL")));
    }
  }

  @Test
  void disablingExecutorAffinityShouldUnpinImmediately() throws IOException {
    try (LiveServer server = LiveServer.start()) {
      pid = server.infoNumber("server", "process_id");
      awaitBoundExecutor(server);

      server.client().text("CONFIG", "SET", "executor-affinity", "no");

      for (int i = 0; i < 50; i++) {
        server.client().text("PING");
        assertThat(coresByThread()).containsEntry(EXECUTOR, allCores);
      }
    }
  }

  @Test
  void shouldRespectAnAffinitySetByTasksetAtRuntime() throws Exception {
    try (LiveServer server = LiveServer.start()) {
      pid = server.infoNumber("server", "process_id");
      awaitBoundExecutor(server);
      String first = allCores.replaceFirst("\\D.*", "");

      // Retry, because taskset fails if a server thread exits at the same moment.
      await()
          .until(() ->
              new ProcessBuilder("taskset", "-acp", first, Long.toString(pid))
                      .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                      .start()
                      .waitFor()
                  == 0);

      for (int i = 0; i < 50; i++) {
        server.client().text("PING");
        // Make the executor thread unpin itself from its core, and check that it keeps the affinity
        // set by taskset. A BLPOP timeout causes the unpinning, because no event loop is waiting
        // for the executor when the timeout fires.
        server.client().call("BLPOP", "none", "0.001");
        assertThat(coresByThread()).containsEntry(EXECUTOR, first);
      }
    }
  }
}
