package dev.millrace.engine.cluster.state;

/** A cluster bus connection to another node. No method blocks. */
public interface Connection {
  /** Sends a packet. The caller must not modify it afterwards. */
  void send(byte[] packet);

  /** Closes the connection. No further events are reported for it. */
  void close();

  /** The number of bytes queued for sending. */
  long unsentBytes();

  /** The remote IP address; empty while unknown. */
  String peerIp();

  /** The local IP address; empty until connected. */
  String ownIp();
}
