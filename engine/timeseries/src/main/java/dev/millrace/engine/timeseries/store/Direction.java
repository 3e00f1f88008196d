package dev.millrace.engine.timeseries.store;

/** The order in which samples are read. */
public enum Direction {
  FORWARD,
  REVERSE
}
