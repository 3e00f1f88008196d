package dev.millrace.engine.cluster.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.cluster.simulation.NodeTable.Row;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketCodec;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A real cluster node, as seen from outside: its replies, its bus packets and its disk. */
final class Member {
  /** Notified at the moment of each event. A method must not block. */
  interface Observer {
    default void sent(Member node, Host to, Packet packet) {}

    /** A new nodes.conf is fsynced. */
    default void saved(Member node, NodeTable before, NodeTable now) {}

    default void logged(Member node, String line) {}

    default void restored(Member node) {}
  }

  final Service service;

  /** Delays what other nodes send from their client port, such as the replication stream. */
  Duration lag = Duration.ZERO;

  private final List<Observer> observers;
  private byte[] savedBytes = {};
  private NodeTable saved = NodeTable.EMPTY;
  private Row self = Row.UNKNOWN;

  Member(Service service, List<Observer> observers, Function<Host, Duration> lags) {
    this.service = service;
    this.observers = observers;
    service.onDiskOperation(this::readFile);
    service.onLogLine(line -> observers.forEach(observer -> observer.logged(this, line)));
    service.host.tapOpened(
        socket -> socket.remote().getPort() == Host.PORT ? Tap.NONE : new BusTap(socket));
    service.host.tapAccepted(socket ->
        socket.local().getPort() == Host.PORT ? new LagTap(socket, lags) : new BusTap(socket));
  }

  /** The nodes.conf that would survive a power failure now. */
  NodeTable saved() {
    readFile();
    return saved;
  }

  /** This node's own row in {@link #saved}. */
  Row self() {
    readFile();
    return self;
  }

  private void readFile() {
    byte[] bytes = service.disk.readSynced("data", "nodes.conf");
    if (!Arrays.equals(bytes, savedBytes)) {
      NodeTable before = saved;
      savedBytes = bytes;
      saved = NodeTable.parse(new String(bytes, StandardCharsets.UTF_8));
      self = saved.self();
      observers.forEach(observer -> observer.saved(this, before, saved));
    }
  }

  String id() {
    return self().id();
  }

  String ip() {
    return service.host.address();
  }

  /**
   * Kills the node and replaces its volume with a snapshot, or with an empty one if that is null.
   */
  void restore(@Nullable SimulatedDisk snapshot) {
    service.wipe();
    if (snapshot != null) {
      service.disk.restore(snapshot);
    }
    savedBytes = new byte[0];
    saved = NodeTable.EMPTY;
    self = Row.UNKNOWN;
    observers.forEach(observer -> observer.restored(this));
  }

  Reply call(String command) {
    return service.isReady() ? service.call(command.split(" ", -1)) : new Reply.Failure("DOWN");
  }

  /** The bulk reply to a command; empty after any other reply. */
  String text(String command) {
    return call(command) instanceof Reply.Text(String text) ? text : "";
  }

  NodeTable view() {
    return NodeTable.parse(text("CLUSTER NODES"));
  }

  /** Asks by KEYS, which is never redirected. */
  boolean has(String key) {
    return call("KEYS " + key) instanceof Reply.Items(List<Reply> all) && !all.isEmpty();
  }

  @Override
  public String toString() {
    return service.toString();
  }

  private record LagTap(SimulatedSocket socket, Function<Host, Duration> lags) implements Tap {
    @Override
    public void wrote(ByteBuffer bytes) {
      socket.lag(lags.apply(socket.remoteHost()));
    }
  }

  private final class BusTap implements Tap {
    private final Host to;
    private ByteBuffer unread = ByteBuffer.allocate(0);

    BusTap(SimulatedSocket socket) {
      to = socket.remoteHost();
    }

    @Override
    public void wrote(ByteBuffer bytes) {
      readFile();
      unread =
          ByteBuffer.allocate(unread.remaining() + bytes.remaining()).put(unread).put(bytes).flip();
      // A packet begins with four bytes of signature and four of length.
      while (unread.remaining() >= 8
          && unread.remaining() >= unread.getInt(unread.position() + 4)) {
        byte[] whole = new byte[unread.getInt(unread.position() + 4)];
        unread.get(whole);
        Packet packet = Objects.requireNonNull(PacketCodec.decode(whole), "an invalid packet");
        observers.forEach(observer -> observer.sent(Member.this, to, packet));
      }
    }
  }
}
