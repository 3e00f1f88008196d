package dev.millrace.engine.cluster.state;

import org.jspecify.annotations.Nullable;

/**
 * A cluster bus link. Each peer has two: an outbound link, which carries this node's requests and
 * their replies, and an inbound link.
 */
public final class Link {
  /** Which side opened the link. */
  public enum Direction {
    /** Outbound: opened by this node. */
    TO,

    /** Inbound: opened by the peer. */
    FROM;

    /** The name shown by CLUSTER LINKS. */
    public String label() {
      return this == TO ? "to" : "from";
    }
  }

  long pingsSent;

  long pongsReceived;

  private final Direction direction;
  private final long createdMillis;
  private @Nullable Connection connection;
  private @Nullable Node node;

  private Link(Direction direction, long createdMillis) {
    this.direction = direction;
    this.createdMillis = createdMillis;
  }

  /** Begins to connect to a node. */
  static Link to(Node node, World world) {
    Link link = new Link(Direction.TO, world.now());
    link.node = node;
    link.connection = world.connect(node.address().ip(), node.address().busPort(), link);
    return link;
  }

  /** Creates an inbound link. Its first packet identifies the peer. */
  static Link from(Connection connection, World world) {
    Link link = new Link(Direction.FROM, world.now());
    link.connection = connection;
    return link;
  }

  public Direction direction() {
    return direction;
  }

  public long createdMillis() {
    return createdMillis;
  }

  /** The peer, or null until it is identified. */
  @Nullable Node node() {
    return node;
  }

  /** Sets the peer of an inbound link. */
  void node(Node peer) {
    node = peer;
  }

  /** Bytes that wait to be sent. */
  public long unsentBytes() {
    return connection == null ? 0 : connection.unsentBytes();
  }

  String peerIp() {
    return connection == null ? "" : connection.peerIp();
  }

  String ownIp() {
    return connection == null ? "" : connection.ownIp();
  }

  void send(byte[] packet) {
    if (connection != null) {
      connection.send(packet);
    }
  }

  /** Whether either side has closed the link. */
  boolean isClosed() {
    return connection == null;
  }

  /** Closes the link and detaches it from its node. */
  void close() {
    Connection open = connection;
    connection = null;
    if (open != null) {
      open.close();
    }
    if (node != null) {
      node.lost(this);
    }
  }
}
