package dev.millrace.engine.command.geo;

import dev.millrace.engine.memory.HeapShare;

/**
 * The polygon of Valkey's BYPOLYGON. Its edges are straight lines in longitude and latitude.
 *
 * <p>Owned by: executor thread.
 */
final class GeoPolygon {
  double west = Double.POSITIVE_INFINITY;
  double east = Double.NEGATIVE_INFINITY;
  double south = Double.POSITIVE_INFINITY;
  double north = Double.NEGATIVE_INFINITY;

  private final double[] longitudes;
  private final double[] latitudes;
  private int count;

  // The sum of the vertices as unit vectors, which points at the centroid.
  private double sumX;
  private double sumY;
  private double sumZ;

  GeoPolygon(int vertices) {
    HeapShare.require(2L * Double.BYTES * vertices, "a polygon");
    longitudes = new double[vertices];
    latitudes = new double[vertices];
  }

  void add(double longitude, double latitude) {
    longitudes[count] = longitude;
    latitudes[count++] = latitude;
    west = Math.min(west, longitude);
    east = Math.max(east, longitude);
    south = Math.min(south, latitude);
    north = Math.max(north, latitude);
    double parallel = Math.cos(GeoDistance.radians(latitude));
    sumX += parallel * Math.cos(GeoDistance.radians(longitude));
    sumY += parallel * Math.sin(GeoDistance.radians(longitude));
    sumZ += Math.sin(GeoDistance.radians(latitude));
  }

  /** The longitude of the polygon's centroid, from which distances are measured. */
  double centroidLongitude() {
    return GeoDistance.degrees(Math.atan2(sumY, sumX));
  }

  double centroidLatitude() {
    double latitude = GeoDistance.degrees(Math.atan2(sumZ, Math.hypot(sumX, sumY)));
    return Math.clamp(latitude, -GeoHash.LATITUDE_MAX, GeoHash.LATITUDE_MAX);
  }

  /** The distance in metres from a position to the farthest corner of the bounding box. */
  double reachFrom(double x, double y) {
    return Math.max(
        Math.max(GeoDistance.between(x, y, west, south), GeoDistance.between(x, y, west, north)),
        Math.max(GeoDistance.between(x, y, east, south), GeoDistance.between(x, y, east, north)));
  }

  /** A position is inside if a ray from it to the east crosses an odd number of edges. */
  boolean contains(double x, double y) {
    boolean inside = false;
    for (int i = 0, j = count - 1; i < count; j = i++) {
      if ((latitudes[i] > y) != (latitudes[j] > y)) {
        double run = (longitudes[j] - longitudes[i]) * (y - latitudes[i]);
        inside ^= x < run / (latitudes[j] - latitudes[i]) + longitudes[i];
      }
    }
    return inside;
  }
}
