package dev.millrace.engine.web;

/** The results of the health checks, for alerts. */
record HealthMetrics(long startedMillis, boolean isReady, boolean isWritable)
    implements Metrics.Source {
  @Override
  public void addTo(Exposition out) {
    out.gauge("redis_up", "Always 1: the server responded to this scrape.", 1);
    out.gauge("redis_start_time_seconds", "Unix time of the server's start.", startedMillis / 1e3);
    out.gauge("millrace_ready", "1 if /readyz returns 200.", isReady ? 1 : 0);
    out.gauge("millrace_writable", "1 if /readyz?role=master returns 200.", isWritable ? 1 : 0);
  }
}
