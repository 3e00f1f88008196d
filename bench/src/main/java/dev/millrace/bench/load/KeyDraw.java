package dev.millrace.bench.load;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Draws key numbers in the range [0, number of keys). Owned by: one generator thread. */
public interface KeyDraw {
  /** The next key number. */
  long next();

  /** A uniform distribution that is the same in every run. */
  static KeyDraw uniform(long keys) {
    return uniform(keys, new SplittableRandom(2026));
  }

  /** A uniform distribution. */
  static KeyDraw uniform(long keys, RandomGenerator random) {
    return () -> Math.multiplyHigh(random.nextLong() >>> 1, keys << 1);
  }

  /**
   * A Zipfian distribution: the key of rank n has a probability proportional to {@code 1 / n^0.99},
   * and ranks are scattered over the key range. Follows Gray et al., "Quickly generating
   * billion-record synthetic databases" (SIGMOD 1994), with YCSB's exponent.
   */
  static KeyDraw zipf(long keys, RandomGenerator random) {
    double theta = 0.99;
    double sum = 0;
    for (long n = 1; n <= keys; n++) {
      sum += Math.pow((double) n, -theta);
    }
    double zeta = sum;
    double alpha = 1 / (1 - theta);
    double firstTwo = 1 + Math.pow(2, -theta);
    double eta = (1 - Math.pow(2 / (double) keys, 1 - theta)) / (1 - firstTwo / zeta);
    return () -> {
      double u = random.nextDouble();
      double share = u * zeta;
      long rank;
      if (share < 1) {
        rank = 0;
      } else if (share < firstTwo) {
        rank = 1;
      } else {
        rank = (long) ((double) keys * Math.pow(eta * u - eta + 1, alpha));
      }
      return Math.multiplyHigh((rank * 0x9E3779B97F4A7C15L) >>> 1, keys << 1);
    };
  }
}
