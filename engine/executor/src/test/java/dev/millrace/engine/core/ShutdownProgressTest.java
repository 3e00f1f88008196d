package dev.millrace.engine.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.core.ShutdownProgress.Stage;
import org.junit.jupiter.api.Test;

class ShutdownProgressTest {
  private final ShutdownProgress shutdown = new ShutdownProgress();

  @Test
  void aShutdownShouldNotSkipWaitingForReplicas() {
    assertThatThrownBy(() -> shutdown.enter(Stage.EXITING)).hasMessageContaining("replicas");
    assertThat(shutdown.isInProgress()).isFalse();
  }

  @Test
  void aShutdownShouldBeAbortableUntilTheServerStartsToExit() {
    shutdown.enter(Stage.AWAITS_REPLICAS);
    assertThat(shutdown.isWaiting()).isTrue();
    shutdown.enter(Stage.SERVING);
    assertThat(shutdown.isInProgress()).isFalse();

    shutdown.enter(Stage.AWAITS_REPLICAS);
    shutdown.enter(Stage.EXITING);
    assertThat(shutdown.isInProgress()).isTrue();
    assertThat(shutdown.isWaiting()).isFalse();
    assertThatThrownBy(() -> shutdown.enter(Stage.SERVING)).hasMessageContaining("undone");
  }
}
