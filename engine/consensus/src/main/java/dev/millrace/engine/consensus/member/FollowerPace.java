package dev.millrace.engine.consensus.member;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Detects followers that are persistently much slower than the others, and why they are.
 *
 * <p>The leader regularly sends a probe, which is a request for an ACK. The baseline is the time
 * until the minimum required number of in-sync replicas has replied. An ACK is <i>late</i> if it
 * takes more than 3 × baseline + 20 ms. A follower is <i>slow</i> if most of its ACKs of about the
 * last 4 s were late, for a {@link Cause} that the caller holds against it. Its link counts as the
 * cause if a round trip exceeds its best one by the same measure.
 *
 * <p>After its removal, a slow follower may look fast only because there are no writes. So to
 * rejoin, it must keep up over the last 16 probes, and wait out a backoff that doubles with each
 * removal, from 5 s up to 5 minutes.
 */
final class FollowerPace {
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final int LATE_FACTOR = 3;
  private static final long LATE_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int PENDING_MAX = 8;
  private static final int WINDOW = 16;
  private static final int SLOW_FROM = 12;
  private static final int FAST_UP_TO = 1;
  private static final long BACKOFF_MIN_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long BACKOFF_MAX_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long UNCONFIRMED = Long.MAX_VALUE;

  /** Why an ACK was late. */
  enum Cause {
    NONE("it was slow"),
    NODE("its disk or its executor is slow"),
    LINK("its link is much slower than it was"),
    DISTANCE("its round trip is long");

    private final String text;

    Cause(String text) {
      this.text = text;
    }
  }

  private static final class History {
    /** The outcomes of the last probes, newest last. */
    final ArrayDeque<Cause> recent = new ArrayDeque<>();

    long incarnation;

    /** The shortest round trip since the follower's start, at which it may have moved. */
    long roundTripNanos = UNCONFIRMED;

    long probedAt;
    long delayNanos;
    long backoffNanos;
    long backoffUntil;
    Cause dismissedFor = Cause.NONE;

    long late(Set<Cause> causes) {
      return recent.stream().filter(causes::contains).count();
    }
  }

  /** One follower's ACKs for a probe. It sends one before its fsync, and one after. */
  private static final class Timing {
    final Follower follower;
    final boolean isMember;
    long appliedNanos = UNCONFIRMED;
    long durableNanos = UNCONFIRMED;

    /** The part of {@link #appliedNanos} that was spent waiting for the follower's executor. */
    long queuedNanos;

    Timing(Follower follower, boolean isMember) {
      this.follower = follower;
      this.isMember = isMember;
    }

    void update(long offset, long elapsed) {
      if (appliedNanos == UNCONFIRMED) {
        queuedNanos = Math.max(queuedNanos, follower.queuedNanos());
      }
      if (follower.applied() >= offset) {
        appliedNanos = Math.min(appliedNanos, elapsed);
        if (follower.durable() >= offset) {
          durableNanos = Math.min(durableNanos, elapsed);
        }
      }
    }
  }

  private record Probe(long offset, long sentAt, List<Timing> timings) {
    boolean isComplete() {
      return timings.stream().allMatch(timing -> timing.durableNanos != UNCONFIRMED);
    }
  }

  private final Map<String, History> histories = new HashMap<>();

  /** Oldest first. Probes overlap, because only a complete one shows where the time went. */
  private final List<Probe> pending = new ArrayList<>();

  private long probedAt;

  /** How long the required number of replicas took to acknowledge the last evaluated probe. */
  private long baselineNanos;

  boolean isProbeDue(long now) {
    return now - probedAt >= Math.max(PERIOD_NANOS, baselineNanos);
  }

  /**
   * Evaluates the earlier probes and starts timing ACKs for offset {@code end}.
   *
   * @param needed how many followers must remain in the in-sync set
   */
  void probe(List<Follower> followers, Predicate<String> isMember, int needed, long end, long now) {
    while (!pending.isEmpty()
        && (pending.size() == PENDING_MAX || pending.getFirst().isComplete())) {
      evaluate(pending.removeFirst(), needed, now);
    }
    pending.add(
        new Probe(
            end,
            now,
            followers.stream().map(each -> new Timing(each, isMember.test(each.node()))).toList()));
    probedAt = now;
    followers.forEach(each -> historyOf(each.node()).probedAt = now);
    histories.values().removeIf(each -> now - each.probedAt > 2 * BACKOFF_MAX_NANOS);
  }

  /** Called on each ACK. Records the latency of followers that have now reached a probed offset. */
  void acknowledged(long now) {
    for (int i = 0; i < pending.size(); i++) {
      Probe probe = pending.get(i);
      for (int j = 0; j < probe.timings.size(); j++) {
        probe.timings.get(j).update(probe.offset, now - probe.sentAt);
      }
    }
  }

  private void evaluate(Probe probe, int needed, long now) {
    long baseline =
        probe.timings.stream()
            .filter(timing -> timing.isMember)
            .mapToLong(timing -> timing.durableNanos)
            .sorted()
            .skip(needed - 1L)
            .findFirst()
            .orElse(UNCONFIRMED);
    if (baseline != UNCONFIRMED) {
      baselineNanos = baseline;
      probe.timings.forEach(timing -> evaluate(timing, now - probe.sentAt));
    }
  }

  private void evaluate(Timing timing, long elapsed) {
    History history = historyOf(timing.follower.node());
    if (history.incarnation != timing.follower.incarnation()) {
      history.incarnation = timing.follower.incarnation();
      history.roundTripNanos = UNCONFIRMED;
    }
    long applied = Math.min(timing.appliedNanos, elapsed);
    long delay = Math.min(timing.durableNanos, elapsed);
    long onLink = Math.max(0, applied - timing.queuedNanos);
    history.roundTripNanos = Math.min(history.roundTripNanos, applied);
    Cause cause = causeOf(delay, onLink, history.roundTripNanos);
    history.delayNanos = cause == Cause.NONE ? history.delayNanos : delay;
    history.recent.add(cause);
    if (history.recent.size() > WINDOW) {
      history.recent.remove();
    }
  }

  private Cause causeOf(long delay, long onLink, long roundTrip) {
    if (!isMuchLonger(delay, baselineNanos)) {
      return Cause.NONE;
    }
    if (isMuchLonger(delay - onLink, baselineNanos)) {
      return Cause.NODE;
    }
    return isMuchLonger(onLink, roundTrip) ? Cause.LINK : Cause.DISTANCE;
  }

  private static boolean isMuchLonger(long nanos, long usualNanos) {
    return nanos > LATE_FACTOR * usualNanos + LATE_MARGIN_NANOS;
  }

  private History historyOf(String node) {
    return histories.computeIfAbsent(node, _ -> new History());
  }

  boolean isSlow(String node, Set<Cause> causes) {
    History history = histories.get(node);
    return history != null && history.late(causes) >= SLOW_FROM;
  }

  /**
   * Starts the backoff of a follower that was removed from the in-sync set for being slow.
   *
   * @return the reason, for the server log
   */
  String dismissed(String node, long now) {
    History history = historyOf(node);
    boolean resetsBackoff = now - history.backoffUntil > 2 * BACKOFF_MAX_NANOS;
    history.backoffNanos =
        Math.clamp(
            resetsBackoff ? 0 : 2 * history.backoffNanos, BACKOFF_MIN_NANOS, BACKOFF_MAX_NANOS);
    history.backoffUntil = now + history.backoffNanos;
    history.dismissedFor =
        history.recent.stream()
            .filter(cause -> cause != Cause.NONE)
            .max(Comparator.comparingLong(cause -> history.late(Set.of(cause))))
            .orElse(Cause.NONE);
    return "%s (%d ms for an acknowledgement, against %d ms of the others)"
        .formatted(
            history.dismissedFor.text,
            TimeUnit.NANOSECONDS.toMillis(history.delayNanos),
            TimeUnit.NANOSECONDS.toMillis(baselineNanos));
  }

  /**
   * Called when a follower joins the in-sync set. Forgets its late ACKs, because it may have been
   * late only while it was catching up.
   */
  void admitted(String node) {
    History history = histories.get(node);
    if (history != null) {
      history.recent.clear();
      history.dismissedFor = Cause.NONE;
    }
  }

  /**
   * Whether a follower that was removed for one of these causes is still in its backoff or still
   * too slow.
   */
  boolean isBarred(String node, Set<Cause> causes, long now) {
    History history = histories.get(node);
    return history != null
        && causes.contains(history.dismissedFor)
        && (now < history.backoffUntil || history.late(causes) > FAST_UP_TO);
  }
}
