package dev.millrace.engine.timeseries;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.timeseries.store.Accumulator;
import dev.millrace.engine.timeseries.store.Rule;
import dev.millrace.engine.timeseries.store.RuleLinks;
import dev.millrace.engine.timeseries.store.SampleStore;
import dev.millrace.engine.timeseries.store.Series;

/**
 * The open bucket of the rule that writes to a series, which LATEST reports as one more sample.
 *
 * <p>Owned by: executor thread.
 */
final class LatestBucket {
  long time;
  double value;
  private final RuleLinks links;
  private final Accumulator bucket = new Accumulator();

  LatestBucket(RuleLinks links) {
    this.links = links;
  }

  /** Sets the time and the value, or returns false if there is no such bucket. */
  boolean find(Database database, long destination) {
    long source = links.sourceOf(database, destination);
    if (source == 0) {
      return false;
    }
    long rule = RuleLinks.ruleBetween(source, destination);
    time = Rule.openBucket(rule);
    value = bucket.resume(rule).openResult();
    return time != Rule.NO_BUCKET && SampleStore.isNewest(Series.of(destination), time);
  }
}
