package dev.millrace.engine.consensus.member;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Detects followers that are persistently much slower than the others.
 *
 * <p>The leader regularly sends a probe, which is a request for an ACK. The baseline is the time
 * until the minimum required number of in-sync replicas has replied. An ACK is <i>late</i> if it
 * takes more than 3 × baseline + 20 ms. A follower is <i>slow</i> if most of its recent ACKs were
 * late.
 *
 * <p>After its removal, a slow follower may look fast only because there are no writes. So to
 * rejoin, it must keep up over the last 16 probes, and wait out a backoff that doubles with each
 * removal.
 */
final class FollowerPace {
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final int LATE_FACTOR = 3;
  private static final long LATE_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int WINDOW_MASK = 0xFFFF;
  private static final int SLOW_FROM = 12;
  private static final int FAST_UP_TO = 1;
  private static final long BACKOFF_MIN_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long BACKOFF_MAX_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long UNCONFIRMED = Long.MAX_VALUE;

  private static final class History {
    /** One bit for each of the last 16 probes, set if the follower's ACK was late. */
    int late;

    long delayNanos;
    long backoffNanos;
    long backoffUntil;
    boolean isDismissed;
  }

  private static final class Probe {
    final Follower follower;
    final boolean isMember;
    long delayNanos = UNCONFIRMED;

    Probe(Follower follower, boolean isMember) {
      this.follower = follower;
      this.isMember = isMember;
    }
  }

  private final Map<String, History> histories = new HashMap<>();
  private final List<Probe> probes = new ArrayList<>();
  private long offset;
  private long probeStartNanos;

  /**
   * The baseline latency: how long the required number of replicas took to acknowledge the last
   * probe.
   */
  private long baselineNanos;

  boolean isProbeDue(long now) {
    return now - probeStartNanos >= Math.max(PERIOD_NANOS, (LATE_FACTOR + 1) * baselineNanos);
  }

  /**
   * Evaluates the previous latency probe and starts timing ACKs for offset {@code end}.
   *
   * @param needed how many followers must remain in the in-sync set
   */
  void probe(List<Follower> followers, Predicate<String> isMember, int needed, long end, long now) {
    evaluate(needed, now);
    probes.clear();
    followers.forEach(each -> probes.add(new Probe(each, isMember.test(each.node()))));
    offset = end;
    probeStartNanos = now;
    histories
        .entrySet()
        .removeIf(each ->
            now - each.getValue().backoffUntil > 2 * BACKOFF_MAX_NANOS
                && followers.stream().noneMatch(one -> one.node().equals(each.getKey())));
  }

  /**
   * Called on each ACK. Records the latency of followers that have now reached the probed offset.
   */
  void acknowledged(long now) {
    for (int i = 0; i < probes.size(); i++) {
      Probe probe = probes.get(i);
      if (probe.delayNanos == UNCONFIRMED
          && Math.min(probe.follower.applied(), probe.follower.durable()) >= offset) {
        probe.delayNanos = now - probeStartNanos;
      }
    }
  }

  private void evaluate(int needed, long now) {
    long baseline =
        probes.stream()
            .filter(probe -> probe.isMember)
            .mapToLong(probe -> probe.delayNanos)
            .sorted()
            .skip(needed - 1L)
            .findFirst()
            .orElse(UNCONFIRMED);
    if (baseline == UNCONFIRMED) {
      baselineNanos = Math.min(now - probeStartNanos, PERIOD_NANOS);
      return;
    }
    baselineNanos = baseline;
    for (Probe probe : probes) {
      History history = histories.computeIfAbsent(probe.follower.node(), _ -> new History());
      long delay = Math.min(probe.delayNanos, now - probeStartNanos);
      boolean isLate = delay > LATE_FACTOR * baseline + LATE_MARGIN_NANOS;
      history.late = (history.late << 1 | (isLate ? 1 : 0)) & WINDOW_MASK;
      history.delayNanos = isLate ? delay : history.delayNanos;
    }
  }

  boolean isSlow(String node) {
    History history = histories.get(node);
    return history != null && Integer.bitCount(history.late) >= SLOW_FROM;
  }

  /** Describes a slow follower for the server log. */
  String describe(String node) {
    History history = histories.getOrDefault(node, new History());
    return "it stays much slower than the others (%d ms against %d ms for an acknowledgement)"
        .formatted(
            TimeUnit.NANOSECONDS.toMillis(history.delayNanos),
            TimeUnit.NANOSECONDS.toMillis(baselineNanos));
  }

  /** Starts the backoff of a follower that was removed from the in-sync set for being slow. */
  void dismissed(String node, long now) {
    History history = histories.computeIfAbsent(node, _ -> new History());
    boolean resetsBackoff = now - history.backoffUntil > 2 * BACKOFF_MAX_NANOS;
    history.backoffNanos =
        Math.clamp(
            resetsBackoff ? 0 : 2 * history.backoffNanos, BACKOFF_MIN_NANOS, BACKOFF_MAX_NANOS);
    history.backoffUntil = now + history.backoffNanos;
    history.isDismissed = true;
  }

  /**
   * Called when a follower joins the in-sync set. Forgets its late ACKs, because it may have been
   * late only while it was catching up.
   */
  void admitted(String node) {
    History history = histories.computeIfAbsent(node, _ -> new History());
    history.late = 0;
    history.isDismissed = false;
  }

  /**
   * Whether a follower that was removed for being slow is still in its backoff or still too slow.
   */
  boolean isBarred(String node, long now) {
    History history = histories.get(node);
    return history != null
        && history.isDismissed
        && (now < history.backoffUntil || Integer.bitCount(history.late) > FAST_UP_TO);
  }
}
