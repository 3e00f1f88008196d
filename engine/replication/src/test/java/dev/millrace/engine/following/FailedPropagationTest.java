package dev.millrace.engine.following;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.config.ReplicationSettings.PropagationErrorBehavior;
import org.junit.jupiter.api.Test;

/** Tests propagation-error-behavior: whether a replica exits when a replicated command fails. */
class FailedPropagationTest {
  private final ReplicationSettings settings = new Config().replication;
  private int exits;
  private final FailedPropagation failed = new FailedPropagation(settings, () -> exits++);

  @Test
  void aPropagationErrorShouldStopOnlyAReadOnlyReplicaConfiguredToPanic() {
    failed.run();
    assertThat(exits).as("by default").isZero();
    settings.propagationErrorBehavior.value(PropagationErrorBehavior.PANIC);
    settings.replicaReadOnly.value(false);
    failed.run();
    assertThat(exits).as("where clients may write").isZero();
    settings.replicaReadOnly.value(true);
    failed.run();
    assertThat(exits).isOne();
  }
}
