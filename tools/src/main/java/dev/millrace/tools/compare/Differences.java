package dev.millrace.tools.compare;

import java.time.Instant;
import java.util.Objects;

/**
 * Judges two readings of a key. It knows the differences that docs/reference/migrating.md lists as
 * expected.
 *
 * @param hasStock whether one of the servers is not Millrace
 * @param hasEstimatedTimes whether a server has had to estimate the times of samples
 */
record Differences(boolean hasStock, boolean hasEstimatedTimes) {
  /**
   * A verdict and its reason.
   *
   * @param delayMillis the difference of the expiries, for {@link Verdict#EXPIRES_LATER}
   */
  record Finding(Verdict verdict, String reason, long delayMillis) {
    static final Finding EQUAL = new Finding(Verdict.EQUAL, "");
    static final Finding CHANGING = new Finding(Verdict.NOT_COMPARED, "it keeps changing");

    Finding(Verdict verdict, String reason) {
      this(verdict, reason, 0);
    }
  }

  /** Returns the worst difference. */
  Finding between(Reading one, Reading other) {
    if (!one.type.equals(other.type) && !one.type.isEmpty() && !other.type.isEmpty()) {
      return different("", typeOf(one), typeOf(other));
    }
    String failure = one.failure != null ? one.failure : other.failure;
    if (failure != null) {
      return new Finding(Verdict.NOT_COMPARED, failure);
    }
    Finding worst = ofExpiries(one, other);
    for (Aspect aspect : Aspect.values()) {
      Long first = one.digests.get(aspect);
      Long second = other.digests.get(aspect);
      if (!Objects.equals(first, second)) {
        Finding found =
            judge(aspect, one.type + ", in " + aspect.text, first == null || second == null);
        worst = found.verdict.compareTo(worst.verdict) > 0 ? found : worst;
      }
    }
    return worst;
  }

  /** If both servers replicate TTLs, the first counts as the source. */
  private static Finding ofExpiries(Reading one, Reading other) {
    if (one.expiresWith(other)) {
      return Finding.EQUAL;
    }
    Finding found = different("expiry ", expiryOf(one), expiryOf(other));
    long delayMillis =
        one.replicatesTtls ? one.explainedDelayMillis(other) : other.explainedDelayMillis(one);
    return delayMillis > 0 ? new Finding(Verdict.EXPIRES_LATER, found.reason, delayMillis) : found;
  }

  private Finding judge(Aspect aspect, String what, boolean isOnOneSide) {
    Finding different = new Finding(Verdict.DIFFERENT, what);
    if (!hasStock && aspect != Aspect.HYPERLOGLOG_BYTES) {
      return different;
    }
    return switch (aspect) {
      case HYPERLOGLOG_BYTES -> documented(what + "; its registers are equal");
      case STREAM_COUNTERS -> documented(what + ", which Redis does not always replicate");
      case ESTIMATES -> documented(what + ", which also drift between two Redis servers");
      case DUPLICATE_POLICY ->
          isOnOneSide ? documented(what + ", which Redis leaves unset") : different;
      case TOP_ITEMS -> undecided(what + ", perhaps by the documented drift of their counts");
      case SAMPLES ->
          hasEstimatedTimes
              ? undecided(what + ", perhaps by the documented times of TS.INCRBY")
              : different;
      case SERIALIZATION -> undecided(what + ", and compare cannot read this type");
      default -> different;
    };
  }

  private static Finding documented(String reason) {
    return new Finding(Verdict.DOCUMENTED, reason);
  }

  private static Finding undecided(String reason) {
    return new Finding(Verdict.NOT_COMPARED, reason);
  }

  private static Finding different(String what, String first, String second) {
    return new Finding(
        Verdict.DIFFERENT, what + first + " on the first server, " + second + " on the second");
  }

  private static String typeOf(Reading reading) {
    return reading.isMissing() ? "missing" : reading.type;
  }

  private static String expiryOf(Reading reading) {
    return reading.expiryMillis < 0
        ? "none"
        : Instant.ofEpochMilli(reading.expiryMillis).toString();
  }
}
