package dev.millrace.engine.simulation.failover;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The dataset after one write. Versions form a tree, which branches where a failover or a restart
 * loses writes.
 */
final class Version {
  final String name;
  final long writtenNanos;
  private final @Nullable Version parent;
  private final int depth;

  /**
   * The writer's keys, and those of each replica that was promoted here after it had evicted some.
   */
  final Set<Map<String, String>> datasets = new LinkedHashSet<>();

  Version(String name, @Nullable Version parent, long writtenNanos, Map<String, String> keys) {
    this.name = name;
    this.parent = parent;
    this.writtenNanos = writtenNanos;
    depth = parent == null ? 0 : parent.depth + 1;
    datasets.add(keys);
  }

  boolean isEmpty() {
    return parent == null;
  }

  boolean includes(Version other) {
    return oldestMissing(other) == null;
  }

  /** How long before {@code nanos} this version last had every write that led to {@code latest}. */
  Duration ageAt(long nanos, Version latest) {
    Version missing = oldestMissing(latest);
    return Duration.ofNanos(missing == null ? 0 : Math.max(0, nanos - missing.writtenNanos));
  }

  private @Nullable Version oldestMissing(Version latest) {
    Version own = this;
    Version other = latest;
    Version missing = null;
    while (own != other) {
      if (own.depth > other.depth) {
        own = Objects.requireNonNull(own.parent);
      } else {
        missing = other;
        other = Objects.requireNonNull(other.parent);
      }
    }
    return missing;
  }

  @Override
  public String toString() {
    return isEmpty() ? "no data" : "write " + name;
  }
}
