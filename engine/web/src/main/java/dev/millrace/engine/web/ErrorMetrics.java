package dev.millrace.engine.web;

import static dev.millrace.engine.web.Exposition.labels;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Error replies by their code. */
record ErrorMetrics(InfoReply info) implements Metrics.Source {
  /**
   * The only error codes that are exported as metric labels. Any other code was chosen by a script,
   * and could reveal key names.
   */
  private static final Set<String> ERROR_CODES =
      Set.of(
          """
          ASK BUSY BUSYGROUP BUSYKEY CLUSTERDOWN CROSSSLOT DENIED ERR EXECABORT INPROG INVALIDOBJ
          IOERR LOADING MASTERDOWN MISCONF MOVED NOAUTH NOGOODSLAVE NOGROUP NOMASTERLINK NOPERM
          NOPROTO NOQUORUM NOREPLICAS NOSCRIPT NOTBUSY OOM READONLY TRYAGAIN UNBLOCKED UNCOMMITTED
          UNKILLABLE WRONGPASS WRONGTYPE
          """
              .split("\\s+"));

  static long oomErrors(InfoReply info) {
    return info.has("errorstat_OOM") ? info.pairs("errorstat_OOM").number("count") : 0;
  }

  @Override
  public void addTo(Exposition out) {
    Map<String, Long> counts = new HashMap<>();
    // Prometheus sees no increase in the first value of a series, and an alert needs this one.
    counts.put("OOM", 0L);
    info.named("errorstat_")
        .forEach((code, errors) ->
            counts.merge(
                ERROR_CODES.contains(code) ? code : "other", errors.number("count"), Long::sum));
    counts.forEach((code, count) ->
        out.counter(
            "redis_errors_total",
            "Error replies by code.",
            labels("err", code),
            count.doubleValue()));
  }
}
