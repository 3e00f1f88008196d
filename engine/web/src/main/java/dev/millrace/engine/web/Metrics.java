package dev.millrace.engine.web;

import java.util.List;

/** One scrape: data collected on the executor, to be formatted on the http thread. */
record Metrics(List<Source> sources) {
  /** Converts server replies to metrics. */
  interface Source {
    void addTo(Exposition out);
  }

  Response response() {
    Exposition out = new Exposition();
    sources.forEach(source -> source.addTo(out));
    return out.response();
  }
}
