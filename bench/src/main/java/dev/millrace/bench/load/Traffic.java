package dev.millrace.bench.load;

/**
 * The request pattern of a {@link Load}.
 *
 * @param pipeline how many requests a client sends before it waits for their replies
 */
public record Traffic(Form form, int clients, int pipeline, int valueBytes, Security security) {
  /** How the clients connect. */
  public enum Security {
    PLAIN,
    /** TLS on connections that stay open. */
    TLS,
    /** Each batch opens a new TLS connection. Only one connection is open at a time. */
    HANDSHAKES
  }
}
