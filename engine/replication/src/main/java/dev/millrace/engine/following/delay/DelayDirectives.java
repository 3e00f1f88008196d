package dev.millrace.engine.following.delay;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;

/**
 * Validates changes to {@code repl-apply-delay} and {@code repl-apply-until}.
 *
 * <p>Owned by: executor thread.
 */
public final class DelayDirectives {
  private final Config config;
  private final Delay delay;

  public DelayDirectives(Config config, Delay delay) {
    this.config = config;
    this.delay = delay;
  }

  /** Registers the validators. */
  public void register() {
    config.replication.replApplyDelay.onChange(this::requireLog);
    config.replication.replApplyUntil.onChange(this::requireUntilAhead);
  }

  private void requireLog() throws ConfigException {
    String error = DelayAtStart.missingAofError(config);
    if (error != null) {
      throw new ConfigException(error);
    }
  }

  private void requireUntilAhead() throws ConfigException {
    DelayedApply applying = delay.delayedApply();
    long until = config.replication.replApplyUntil.value();
    if (applying != null && until >= 0 && until < applying.appliedOffset()) {
      throw new ConfigException("the dataset is at offset " + applying.appliedOffset());
    }
  }
}
