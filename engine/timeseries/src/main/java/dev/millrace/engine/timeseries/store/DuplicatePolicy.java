package dev.millrace.engine.timeseries.store;

import java.util.List;

/** Decides the value when a timestamp is written twice. The ordinal is the number in an RDB. */
public enum DuplicatePolicy {
  /** The server's default applies. Only series from older RDB files have no policy. */
  UNSET,
  BLOCK,
  LAST,
  FIRST,
  MIN,
  MAX,
  SUM;

  static final List<DuplicatePolicy> ALL = List.of(values());

  boolean refuses(double stored, double offered) {
    return switch (this) {
      case UNSET, BLOCK -> true;
      case LAST, FIRST -> false;
      case MIN, MAX, SUM -> Double.isNaN(stored) != Double.isNaN(offered);
    };
  }

  double merge(double stored, double offered) {
    return switch (this) {
      case LAST -> Double.isNaN(offered) ? stored : offered;
      case UNSET, BLOCK, FIRST -> Double.isNaN(stored) ? offered : stored;
      case MIN -> stored < offered ? stored : offered;
      case MAX -> stored > offered ? stored : offered;
      case SUM -> stored + offered;
    };
  }
}
