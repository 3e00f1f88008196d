package dev.millrace.engine.command.geo;

import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.struct.Element;

/**
 * Search results: members with their scores, coordinates and distances. They are stored in off-heap
 * columns because there may be millions. Members are referenced in place, so the sorted set must
 * not change while the results are in use.
 *
 * <p>Owned by: executor thread.
 */
final class GeoPoints {
  private static final int NUMBER = -1;

  private final Longs member = new Longs();
  private final Longs length = new Longs();
  private final Longs score = new Longs();
  private final Longs distance = new Longs();
  private final Longs longitude = new Longs();
  private final Longs latitude = new Longs();

  /** Point indexes in result order. */
  private Longs order = new Longs();

  private Longs merged = new Longs();

  void clear() {
    member.clear();
    length.clear();
    score.clear();
    distance.clear();
    longitude.clear();
    latitude.clear();
    order.clear();
    merged.clear();
  }

  void add(Element element, double pointScore, double x, double y, double pointDistance) {
    order.add(order.size());
    member.add(element.isInteger() ? element.integer() : element.address());
    length.add(element.isInteger() ? NUMBER : element.length());
    score.add(Double.doubleToRawLongBits(pointScore));
    distance.add(Double.doubleToRawLongBits(pointDistance));
    longitude.add(Double.doubleToRawLongBits(x));
    latitude.add(Double.doubleToRawLongBits(y));
  }

  int count() {
    return (int) order.size();
  }

  /** Reads the member name of the search result at the given index. */
  void member(int index, Element into) {
    long point = order.get(index);
    int bytes = (int) length.get(point);
    if (bytes == NUMBER) {
      into.number(member.get(point));
    } else {
      into.string(member.get(point), bytes);
    }
  }

  double score(int index) {
    return Double.longBitsToDouble(score.get(order.get(index)));
  }

  double distance(int index) {
    return Double.longBitsToDouble(distance.get(order.get(index)));
  }

  double longitude(int index) {
    return Double.longBitsToDouble(longitude.get(order.get(index)));
  }

  double latitude(int index) {
    return Double.longBitsToDouble(latitude.get(order.get(index)));
  }

  /**
   * Sorts the points by distance. A full sort is stable; a partial sort is not.
   *
   * @param wanted number of leading points that must be sorted
   */
  void sort(boolean farthestFirst, int wanted) {
    int count = count();
    if (wanted < count) {
      PartialSort.sort(order, distance, farthestFirst, wanted);
      return;
    }
    for (long run = 1; run < count; run *= 2) {
      merged.truncate(0);
      for (long low = 0; low < count; low += 2 * run) {
        long middle = Math.min(low + run, count);
        merge(low, middle, Math.min(middle + run, count), farthestFirst);
      }
      Longs sorted = merged;
      merged = order;
      order = sorted;
    }
  }

  private void merge(long low, long middle, long high, boolean farthestFirst) {
    long left = low;
    long right = middle;
    for (long i = low; i < high; i++) {
      boolean takesRight =
          left == middle
              || (right < high
                  && (farthestFirst
                      ? distance((int) right) > distance((int) left)
                      : distance((int) right) < distance((int) left)));
      merged.add(order.get(takesRight ? right++ : left++));
    }
  }
}
