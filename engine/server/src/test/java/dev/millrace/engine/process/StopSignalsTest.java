package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.Lifecycle;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ShutdownMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests which kind of shutdown a signal requests. */
class StopSignalsTest {
  private final Config config = new Config();
  private final List<Lifecycle.Shutdown> requested = new ArrayList<>();
  private final List<Integer> failoversAfter = new ArrayList<>();
  private boolean shuttingDown;
  private final StopSignals signals =
      new StopSignals(
          config.server,
          new Lifecycle() {
            @Override
            public void shutdown(Shutdown how, Consumer<String> failed) {
              requested.add(how);
            }

            @Override
            public boolean isShuttingDown() {
              return shuttingDown;
            }

            @Override
            public boolean abortShutdown() {
              return false;
            }
          },
          Runnable::run,
          ending -> {},
          () -> failoversAfter.add(requested.size()));

  @Test
  void aSignalShouldUseTheConfiguredShutdownOptions() {
    signals.end("SIGTERM", Set.of());
    signals.end("SIGTERM", Set.of(ShutdownMode.SAVE, ShutdownMode.NOW));
    signals.end("SIGINT", Set.of(ShutdownMode.NOSAVE, ShutdownMode.FORCE));
    assertThat(requested)
        .containsExactly(
            new Lifecycle.Shutdown(null, false, false),
            new Lifecycle.Shutdown(true, true, false),
            new Lifecycle.Shutdown(false, false, true));
  }

  @Test
  void shouldNotChangeTheOptionsOfAShutdownInProgress() {
    shuttingDown = true;
    signals.end("SIGTERM", Set.of(ShutdownMode.NOSAVE, ShutdownMode.NOW));
    assertThat(requested).containsExactly(Lifecycle.Shutdown.DEFAULT);
  }

  @Test
  void shouldFailOverBeforeTheShutdownOnlyWhenConfiguredTo() {
    signals.end("SIGTERM", Set.of(ShutdownMode.FAILOVER));
    signals.end("SIGTERM", Set.of(ShutdownMode.DEFAULT));
    assertThat(failoversAfter).containsExactly(0);
    assertThat(requested).hasSize(2);
  }
}
