package dev.millrace.engine.config;

/** The mode in which a server process runs. */
public enum Mode {
  /** A data server outside a cluster. */
  STANDALONE("standalone"),

  /** A cluster node, which holds a shard of the data. */
  CLUSTER("cluster"),

  /** Monitors data servers and has no dataset. */
  SENTINEL("sentinel"),

  /**
   * Takes part in leader elections. Clients can ask it for the leader, as they would ask a
   * Sentinel.
   */
  VOTER("sentinel");

  private final String word;

  Mode(String word) {
    this.word = word;
  }

  /** The mode's name in INFO and HELLO. */
  public String word() {
    return word;
  }

  /** Whether there is a dataset, to be loaded, saved and replicated. */
  public boolean hasDataset() {
    return this != SENTINEL && this != VOTER;
  }
}
