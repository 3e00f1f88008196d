package dev.millrace.engine.command.geo;

import org.jspecify.annotations.Nullable;

/**
 * A search area, such as a circle or an axis-aligned box around a centre, and the geohash cells
 * that cover it.
 *
 * <p>Owned by: executor thread.
 */
final class GeoShape {
  /**
   * The number of geohash cells searched: the centre cell and its eight neighbours. The arrays
   * below give their offsets in search order.
   */
  static final int CELLS = 9;

  private static final int[] EAST = {0, 0, 0, 1, -1, 1, -1, 1, -1};
  private static final int[] NORTH = {0, 1, -1, 0, 0, 1, 1, -1, -1};

  /** Half the length of the equator in Web Mercator, in metres. */
  private static final double MERCATOR_MAX = 20037726.37;

  /**
   * Latitude thresholds, in degrees. Geohash cells get narrower toward the poles, so a search
   * doubles the cell size beyond NARROW, and doubles it again beyond NARROWER.
   */
  private static final double NARROW = 66;

  private static final double NARROWER = 80;

  private static final double MARGIN_DEGREES = 1e-6;

  double longitude;
  double latitude;

  /**
   * The length in metres of the command's distance unit (m, km, ft or mi); for example, 1000 for
   * km.
   */
  double unit;

  /** The box dimensions, in the command's distance unit. */
  double width;

  double height;

  /** The circle radius, in the command's distance unit. */
  double radius;

  boolean isBox;

  /** If set, the polygon is searched instead of the circle or box. */
  @Nullable GeoPolygon polygon;

  private final long[] cells = new long[CELLS];
  private final boolean[] useful = new boolean[CELLS];
  private int steps;
  private double distance;

  // No position in the circle is more than this many degrees from the centre.
  private double latitudeReach;
  private double longitudeReach;

  /**
   * Whether a position is inside the shape; if so, {@link #distance} returns its distance from the
   * centre.
   */
  boolean contains(double x, double y) {
    if (polygon != null) {
      distance = GeoDistance.between(longitude, latitude, x, y);
      return polygon.contains(x, y);
    }
    if (!isBox) {
      double across = Math.abs(x - longitude);
      if (Math.abs(y - latitude) > latitudeReach
          || Math.min(across, 360 - across) > longitudeReach) {
        return false;
      }
      distance = GeoDistance.between(longitude, latitude, x, y);
      return !(distance > radius * unit);
    }
    if (GeoDistance.betweenLatitudes(y, latitude) > height * unit / 2
        || GeoDistance.between(x, y, longitude, y) > width * unit / 2) {
      return false;
    }
    distance = GeoDistance.between(longitude, latitude, x, y);
    return true;
  }

  /** Distance in metres from the centre to the last matching position. */
  double distance() {
    return distance;
  }

  /** Chooses the geohash cells that cover the shape. */
  void cover() {
    if (polygon != null) {
      cover(polygon);
      return;
    }
    double halfHeight = unit * (isBox ? height / 2 : radius);
    double halfWidth = unit * (isBox ? width / 2 : radius);
    double up = GeoDistance.degrees(halfHeight / GeoDistance.EARTH_RADIUS);
    // Convert the width from metres to degrees of longitude. The same width spans more degrees
    // closer to a pole, so use the latitude of the edge that is nearest the pole.
    double parallel = latitude < 0 ? latitude - up : latitude + up;
    double across =
        GeoDistance.degrees(
            halfWidth / GeoDistance.EARTH_RADIUS / CMath.cos(GeoDistance.radians(parallel)));
    double west = longitude - across;
    double east = longitude + across;
    double south = latitude - up;
    double north = latitude + up;
    double reach =
        unit
            * (isBox ? Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2)) : radius);
    boundCircle(up);
    placeCells(stepsFor(reach, latitude));
    if (steps > 1
        && (GeoHash.latitudeMax(cells[1], steps) < north
            || GeoHash.latitudeMin(cells[2], steps) > south
            || GeoHash.longitudeMax(cells[3], steps) < east
            || GeoHash.longitudeMin(cells[4], steps) > west)) {
      placeCells(steps - 1);
    }
    if (steps >= 2) {
      boolean noSouth = GeoHash.latitudeMin(cells[0], steps) < south;
      boolean noNorth = GeoHash.latitudeMax(cells[0], steps) > north;
      boolean noWest = GeoHash.longitudeMin(cells[0], steps) < west;
      boolean noEast = GeoHash.longitudeMax(cells[0], steps) > east;
      for (int i = 1; i < CELLS; i++) {
        useful[i] =
            !((noSouth && NORTH[i] < 0)
                || (noNorth && NORTH[i] > 0)
                || (noWest && EAST[i] < 0)
                || (noEast && EAST[i] > 0));
      }
    }
  }

  /**
   * Most positions in the cells are far outside a circle, and a bounding box rejects them without
   * trigonometry. Its margin exceeds any rounding error. A circle that could reach a pole gets no
   * box.
   */
  private void boundCircle(double radiusDegrees) {
    latitudeReach = Double.POSITIVE_INFINITY;
    longitudeReach = Double.POSITIVE_INFINITY;
    double reach = radiusDegrees + MARGIN_DEGREES;
    if (reach < GeoHash.POLE - GeoHash.LATITUDE_MAX) {
      latitudeReach = reach;
      longitudeReach = reach / CMath.cos(GeoDistance.radians(Math.abs(latitude) + reach));
    }
  }

  private void cover(GeoPolygon area) {
    placeCells(stepsFor(area.reachFrom(longitude, latitude), latitude));
    while (steps > 1 && !cellsSpan(area)) {
      placeCells(steps - 1);
    }
  }

  private boolean cellsSpan(GeoPolygon area) {
    double cellWidth = 2 * GeoHash.LONGITUDE_MAX / (1L << steps);
    double cellHeight = 2 * GeoHash.LATITUDE_MAX / (1L << steps);
    return GeoHash.longitudeMin(cells[0], steps) - cellWidth <= area.west
        && GeoHash.longitudeMax(cells[0], steps) + cellWidth >= area.east
        && GeoHash.latitudeMin(cells[0], steps) - cellHeight <= area.south
        && GeoHash.latitudeMax(cells[0], steps) + cellHeight >= area.north;
  }

  private void placeCells(int newSteps) {
    steps = newSteps;
    cells[0] = GeoHash.encode(longitude, latitude, steps, GeoHash.LATITUDE_MAX);
    for (int i = 0; i < CELLS; i++) {
      cells[i] = GeoHash.neighbor(cells[0], steps, EAST[i], NORTH[i]);
      useful[i] = true;
    }
  }

  /** Chooses the geohash precision so that one cell is about as large as the search area. */
  private static int stepsFor(double reach, double latitude) {
    if (reach == 0) {
      return GeoHash.STEPS_MAX;
    }
    int steps = 1;
    for (double length = reach; length < MERCATOR_MAX; length *= 2) {
      steps++;
    }
    steps -= 2;
    if (Math.abs(latitude) > NARROW) {
      steps--;
    }
    if (Math.abs(latitude) > NARROWER) {
      steps--;
    }
    return Math.max(1, Math.min(GeoHash.STEPS_MAX, steps));
  }

  /** Whether a cell may contain matches and is not a duplicate of the previously searched cell. */
  boolean isUseful(int cell, int before) {
    return useful[cell] && (before < 0 || cells[cell] != cells[before]);
  }

  /** The lowest score in a cell. */
  double scoreFrom(int cell) {
    return GeoHash.score(cells[cell], steps);
  }

  /** The exclusive upper bound of the scores in a cell. */
  double scoreTo(int cell) {
    return GeoHash.score(cells[cell] + 1, steps);
  }
}
