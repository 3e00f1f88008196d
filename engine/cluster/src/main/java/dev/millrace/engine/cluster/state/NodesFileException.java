package dev.millrace.engine.cluster.state;

/** The cluster config file is invalid. */
public final class NodesFileException extends Exception {
  private static final long serialVersionUID = 1L;

  public NodesFileException(String message) {
    super(message);
  }
}
