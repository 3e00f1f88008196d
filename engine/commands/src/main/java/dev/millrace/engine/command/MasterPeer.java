package dev.millrace.engine.command;

/**
 * The link to this server's master. While the link is up, CLIENT LIST shows it as a client.
 *
 * <p>Owned by: executor thread.
 */
public interface MasterPeer {
  /** The client that represents the master. */
  Client client();

  /** The master's {@code ip:port}. */
  String remoteAddress();

  /** The {@code ip:port} we connected from. */
  String localAddress();

  /** When the link came up, on the monotonic clock. */
  long connectedMillis();

  /** Seconds since data was last received from the master. */
  long silentSeconds();

  /** Closes the connection; the replica then reconnects. */
  void disconnect();
}
