package dev.millrace.engine.bloom;

/**
 * A compressed run of t-digest centroids in ascending order, each a mean and a weight, and the
 * estimates that it gives (Dunning and Ertl, 2019).
 *
 * <p>The estimated distribution is a line through the centroids. A single observation is exact, so
 * it covers one whole rank. A heavier centroid is a point in the middle of its ranks.
 *
 * <p>Owned by: executor thread.
 */
final class Centroids {
  static final int BYTES = ArraySink.RECORD_BYTES;

  private long first;
  private long last;
  private double total;

  static double mean(long centroid) {
    return Layout.getDouble(centroid);
  }

  static double weight(long centroid) {
    return Layout.getDouble(centroid + Double.BYTES);
  }

  static void put(long centroid, double mean, double weight) {
    Layout.putDouble(centroid, mean);
    Layout.putDouble(centroid + Double.BYTES, weight);
  }

  /**
   * Merges neighbors while they stay within the size limit for their quantile q, which is
   * proportional to q(1 − q). This object then describes the result. The limit is half that of
   * Redis, which leaves most of a digest's capacity unused.
   *
   * @param count at least 1
   * @param to receives the result; may equal {@code from}
   */
  void compress(long from, long count, double totalWeight, double compression, long to) {
    // StrictMath, so that replicas on other hardware get the same centroids.
    double scale = Math.PI * StrictMath.log(totalWeight) / (compression * totalWeight);
    long out = to;
    double before = 0;
    double mean = mean(from);
    double weight = weight(from);
    for (long next = from + BYTES; next < from + count * BYTES; next += BYTES) {
      double joined = weight + weight(next);
      double after = before + joined;
      if (joined <= scale * before * (totalWeight - before)
          && joined <= scale * after * (totalWeight - after)) {
        mean = between(mean, mean(next), weight(next) / joined);
        weight = joined;
      } else {
        put(out, mean, weight);
        out += BYTES;
        before += weight;
        mean = mean(next);
        weight = weight(next);
      }
    }
    put(out, mean, weight);
    first = to;
    last = out;
    total = totalWeight;
  }

  /** Interpolates. Neither rounding nor overflow takes the result out of the range. */
  private static double between(double low, double high, double fraction) {
    double span = high - low;
    double value =
        Double.isFinite(span) ? low + span * fraction : low * (1 - fraction) + high * fraction;
    return value > high ? high : value;
  }

  long address() {
    return first;
  }

  int count() {
    return (int) ((last - first) / BYTES + 1);
  }

  /** How many of a centroid's ranks on either side of its mean are interpolated. */
  private static double spread(long centroid) {
    return weight(centroid) == 1 ? 0 : weight(centroid) / 2;
  }

  /** The value that has {@code rank} observations below it. */
  double valueAt(double rank) {
    double through = 0;
    for (long at = first; at < last; at += BYTES) {
      through += weight(at);
      double from = through - spread(at);
      double to = through + spread(at + BYTES);
      if (rank < to) {
        return rank < from
            ? mean(at)
            : between(mean(at), mean(at + BYTES), (rank - from) / (to - from));
      }
    }
    return mean(last);
  }

  /** The fraction of observations below a value. Those equal to it count half. */
  double cdf(double value) {
    return rankOf(value) / total;
  }

  private double rankOf(double value) {
    double below = 0;
    long at = first;
    for (; at <= last && mean(at) < value; at += BYTES) {
      below += weight(at);
    }
    if (at > first && at <= last && mean(at) > value) {
      long previous = at - BYTES;
      double scale = Double.isFinite(mean(at) - mean(previous)) ? 1 : 0.5;
      double low = mean(previous) * scale;
      return between(
          below - spread(previous),
          below + spread(at),
          (value * scale - low) / (mean(at) * scale - low));
    }
    for (; at <= last && mean(at) == value; at += BYTES) {
      below += weight(at) / 2;
    }
    return below;
  }

  /** The mean of the observations between two quantiles. */
  double meanBetween(double lowQuantile, double highQuantile) {
    double from = Math.floor(total * lowQuantile);
    double to = Math.ceil(total * highQuantile);
    double before = 0;
    double sum = 0;
    for (long at = first; at <= last && before < to; at += BYTES) {
      double after = before + weight(at);
      sum += mean(at) * Math.max(0, Math.min(after, to) - Math.max(before, from));
      before = after;
    }
    return sum / (to - from);
  }
}
