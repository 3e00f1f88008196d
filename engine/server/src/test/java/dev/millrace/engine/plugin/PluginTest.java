package dev.millrace.engine.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the plugin API: commands, directives, INFO sections, periodic jobs and lifecycle. */
@Timeout(60)
@Tag("server")
class PluginTest {
  @TempDir Path directory;

  /** A plugin that counts down from a configured number, once per tick. */
  private static final class Countdown implements Plugin {
    private @Nullable NumberDirective from;
    private long left;

    @Override
    public void declare(Declarations directives) {
      from = directives.integer("countdown-from", 10, 0, 100);
    }

    @Override
    public void join(DatasetContext server) {
      left = from == null ? -1 : from.value();
    }

    @Override
    public List<CommandGroup> commands() {
      return List.of(table ->
          table.add(
              Command.named("countdown.left")
                  .arity(1)
                  .flags(CommandFlag.FAST)
                  .handledBy(call -> call.reply().integer(left))));
    }

    @Override
    public List<Periodic> jobs() {
      return List.of(nowMillis -> left = Math.max(0, left - 1));
    }

    @Override
    public List<InfoSection> sections() {
      return List.of(InfoSection.of("Countdown", out -> out.field("countdown_left", left)));
    }
  }

  @Test
  void aPluginShouldBeAbleToExtendTheServer() {
    Plugins allPlugins = new Plugins(List.of(new Countdown()));
    try (InProcessServer server =
        InProcessServer.start(directory, allPlugins, "--countdown-from", "7")) {
      RespClient client = server.client();
      assertThat(client.call("COUNTDOWN.LEFT")).isInstanceOf(Long.class);
      assertThat(client.wire("COMMAND", "INFO", "countdown.left")).contains("+fast");
      assertThat(client.text("CONFIG", "SET", "countdown-from", "9")).isEqualTo("OK");
      assertThat(client.wire("CONFIG", "SET", "countdown-from", "101"))
          .contains("must be between 0 and 100");
      assertThat(client.wire("CONFIG", "GET", "countdown-*")).contains("countdown-from", "9");
      await().until(() -> client.wire("COUNTDOWN.LEFT").equals(":0\r\n"));
      assertThat(server.infoNumber("countdown", "countdown_left")).isZero();
      assertThat(client.text("INFO")).contains("# Countdown\r\n");
    }
  }

  @Test
  void shouldRejectClusterEnabledWithoutTheClusterPlugin() throws Exception {
    Config config = new Config();
    new ConfigLoader(config, "test").load("cluster-enabled yes\n");
    Plugins plugins = new Plugins(List.of(new Countdown()));
    assertThatIOException()
        .isThrownBy(() -> plugins.prepare(config))
        .withMessage("cluster-enabled is yes, but this build does not include cluster support");
  }

  /**
   * A plugin that records the state of the executor thread during its own {@code stop()} and {@code
   * close()}.
   */
  private static final class StopRecorder implements Plugin {
    final List<String> seen = new ArrayList<>();
    private Executor executor = Runnable::run;
    private Thread executorThread = Thread.currentThread();

    @Override
    public void initialize(PluginContext server) {
      executor = server.executor();
    }

    @Override
    public void stop() {
      executorThread = CompletableFuture.supplyAsync(Thread::currentThread, executor).join();
      seen.add("stopped, " + executorThread.getName() + " runs tasks");
    }

    @Override
    public void close() {
      seen.add("closed, " + executorThread.getName() + " is " + executorThread.getState());
    }
  }

  @Test
  @Tag("long")
  void aPluginShouldBeStoppedBeforeTheExecutorExitsAndClosedAfterwards() {
    StopRecorder plugin = new StopRecorder();
    InProcessServer.start(directory, new Plugins(List.of(plugin))).close();
    assertThat(plugin.seen)
        .containsExactly("stopped, executor runs tasks", "closed, executor is TERMINATED");
  }

  @Test
  void onlyBuiltInPeriodicJobsShouldRunAfterThePluginsHaveStopped() throws IOException {
    List<String> ran = new ArrayList<>();
    Plugin plugin =
        new Plugin() {
          @Override
          public List<Periodic> jobs() {
            return List.of(now -> ran.add("plugin at " + now));
          }
        };
    Plugins allPlugins = new Plugins(List.of(plugin));
    List<Periodic> jobs = allPlugins.jobs(List.of(now -> ran.add("own at " + now)));
    jobs.forEach(job -> job.tick(1));
    allPlugins.stop();
    jobs.forEach(job -> job.tick(2));
    assertThat(ran).containsExactly("own at 1", "plugin at 1", "own at 2");
  }
}
