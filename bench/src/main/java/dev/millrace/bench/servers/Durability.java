package dev.millrace.bench.servers;

import java.util.List;

/** The persistence settings of a benchmarked server. */
public enum Durability {
  /** No append-only file. */
  OFF("appendonly no"),
  /** The AOF is written but never fsynced. */
  NO("appendonly yes, appendfsync no"),
  /** The AOF is fsynced once per second. */
  EVERYSEC("appendonly yes, appendfsync everysec"),
  /** The AOF is fsynced before each reply. */
  ALWAYS("appendonly yes, appendfsync always");

  private final String title;

  Durability(String title) {
    this.title = title;
  }

  /** The directives as shown in table headings. */
  public String title() {
    return title;
  }

  /**
   * Returns the command-line directives. They also disable snapshots and AOF rewrites, so that one
   * measurement's writes cannot slow down the next.
   */
  public List<String> directives() {
    // The value of --save is empty.
    return Contender.words(
        "--" + title.replace(", ", " --") + " --save  --auto-aof-rewrite-percentage 0");
  }
}
