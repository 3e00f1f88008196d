package dev.millrace.engine.web;

import java.util.List;

/** One scrape: what the executor has read, to be formatted on the http thread. */
record Metrics(List<Source> sources) {
  /** Replies of the server, and the metrics that follow from them. */
  interface Source {
    void addTo(Exposition out);
  }

  Response response() {
    Exposition out = new Exposition();
    sources.forEach(source -> source.addTo(out));
    return out.response();
  }
}
