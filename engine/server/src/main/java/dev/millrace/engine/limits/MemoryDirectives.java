package dev.millrace.engine.limits;

import dev.millrace.engine.config.MemorySettings;
import dev.millrace.engine.core.Defragmentation;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.Keyspace;
import java.util.Objects;

/**
 * Applies the memory and expiry directives at startup and whenever they change.
 *
 * <p>Owned by: executor thread.
 */
final class MemoryDirectives {
  private final MemorySettings settings;
  private final Keyspace keyspace;

  MemoryDirectives(MemorySettings settings, Keyspace keyspace) {
    this.settings = settings;
    this.keyspace = keyspace;
  }

  /**
   * Applies the directives to the keyspace, now and on every change.
   *
   * @param limitChanged called when {@code maxmemory} changes
   */
  void watch(Runnable limitChanged) {
    settings.maxmemory.onChange(() -> {
      applyDefrag();
      limitChanged.run();
    });
    settings.maxmemoryPolicy.onChange(this::apply);
    settings.maxmemorySamples.onChange(this::apply);
    settings.lfuLogFactor.onChange(this::apply);
    settings.lfuDecayTime.onChange(this::apply);
    settings.activeExpireEffort.onChange(this::apply);
    apply();
    settings.activedefrag.onChange(this::applyDefrag);
    settings.activeDefragIgnoreBytes.onChange(this::applyDefrag);
    settings.activeDefragThresholdLower.onChange(this::applyDefrag);
    settings.activeDefragThresholdUpper.onChange(this::applyDefrag);
    settings.activeDefragCycleMin.onChange(this::applyDefrag);
    settings.activeDefragCycleMax.onChange(this::applyDefrag);
    settings.activeDefragMaxScanFields.onChange(this::applyDefrag);
    applyDefrag();
  }

  private void applyDefrag() {
    keyspace.defrag().policy(Defragmentation.policyOf(settings));
  }

  private void apply() {
    keyspace.evictionPolicy(
        Objects.requireNonNull(EvictionPolicy.named(settings.maxmemoryPolicy.text())));
    keyspace.evictionSamples(settings.maxmemorySamples.intValue());
    keyspace.lfu(settings.lfuLogFactor.intValue(), settings.lfuDecayTime.intValue());
    keyspace.activeExpireEffort(settings.activeExpireEffort.intValue());
  }
}
