package dev.millrace.engine.command.geo;

/**
 * Encodes positions as geohashes of up to 52 bits, which serve as sorted set scores. The odd bits
 * hold the longitude, and the even bits hold the latitude. Latitude is limited to the Web Mercator
 * range. Scores are identical to Redis's.
 *
 * <p>A geohash names a rectangular cell of the map. Its precision is given in <em>steps</em>, and
 * each step halves the cell's width and height. The positions within one cell form a contiguous
 * range of scores.
 *
 * <p>Stateless and thread-safe.
 */
final class GeoHash {
  static final int STEPS_MAX = 26;
  static final double LONGITUDE_MAX = 180;
  static final double LATITUDE_MAX = 85.05112878;

  /** The maximum latitude of a standard geohash. */
  static final double POLE = 90;

  private static final double TWO_POW_63 = 0x1p63;
  private static final long ODD = 0xAAAAAAAAAAAAAAAAL;
  private static final long EVEN = 0x5555555555555555L;

  private GeoHash() {}

  /**
   * Returns the geohash cell that contains a position, for a latitude range of ±{@code
   * latitudeMax}.
   */
  static long encode(double longitude, double latitude, int steps, double latitudeMax) {
    double y = (latitude - -latitudeMax) / (latitudeMax - -latitudeMax) * (1L << steps);
    double x = (longitude - -LONGITUDE_MAX) / (LONGITUDE_MAX - -LONGITUDE_MAX) * (1L << steps);
    return spread((long) y) | spread((long) x) << 1;
  }

  /** Converts a geohash cell to a sorted set score by left-aligning it to 52 bits. */
  static long score(long bits, int steps) {
    return bits << (2 * (STEPS_MAX - steps));
  }

  /** Converts an arbitrary score to unsigned 64 bits, as a C cast does on x86-64. */
  static long bits(double score) {
    if (score < TWO_POW_63) {
      return (long) score;
    }
    return score >= 2 * TWO_POW_63 ? 0 : (long) (score - TWO_POW_63) ^ Long.MIN_VALUE;
  }

  static double longitudeMin(long bits, int steps) {
    return edge(gather(bits >>> 1), steps, LONGITUDE_MAX);
  }

  static double longitudeMax(long bits, int steps) {
    return edge(gather(bits >>> 1) + 1, steps, LONGITUDE_MAX);
  }

  static double latitudeMin(long bits, int steps) {
    return edge(gather(bits), steps, LATITUDE_MAX);
  }

  static double latitudeMax(long bits, int steps) {
    return edge(gather(bits) + 1, steps, LATITUDE_MAX);
  }

  private static double edge(long index, int steps, double max) {
    return -max + (index * 1.0 / (1L << steps)) * (max - -max);
  }

  /** Decodes a score to the longitude of its cell's centre. */
  static double longitude(double score) {
    long bits = bits(score);
    double middle = (longitudeMin(bits, STEPS_MAX) + longitudeMax(bits, STEPS_MAX)) / 2;
    return Math.max(-LONGITUDE_MAX, Math.min(LONGITUDE_MAX, middle));
  }

  /** Decodes a score to the latitude of its cell's centre. */
  static double latitude(double score) {
    long bits = bits(score);
    double middle = (latitudeMin(bits, STEPS_MAX) + latitudeMax(bits, STEPS_MAX)) / 2;
    return Math.max(-LATITUDE_MAX, Math.min(LATITUDE_MAX, middle));
  }

  /** The neighbouring cell at the given east and north offsets, wrapping around at the edges. */
  static long neighbor(long bits, int steps, int east, int north) {
    return move(bits & ODD, EVEN, ODD, steps, east) | move(bits & EVEN, ODD, EVEN, steps, north);
  }

  /**
   * Increments or decrements one coordinate of an interleaved geohash. The other coordinate's bits
   * are filled with ones, so that the carry passes through them.
   */
  private static long move(long own, long others, long mask, int steps, int by) {
    int unused = 64 - 2 * steps;
    long filler = others >>> unused;
    if (by > 0) {
      return (own + (filler + 1)) & mask >>> unused;
    }
    return by == 0 ? own : ((own | filler) - (filler + 1)) & mask >>> unused;
  }

  /** Spreads the low 32 bits over the even bit positions. */
  private static long spread(long value) {
    return Long.expand(value & 0xFFFFFFFFL, EVEN);
  }

  /** Extracts the even bits. */
  private static long gather(long bits) {
    return Long.compress(bits, EVEN);
  }
}
