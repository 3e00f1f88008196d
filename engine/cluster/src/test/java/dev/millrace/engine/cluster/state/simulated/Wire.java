package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Connection;
import dev.millrace.engine.cluster.state.Link;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One end of a TCP connection between two nodes. Data arrives in order; during a partition it is
 * retransmitted with exponential backoff.
 */
final class Wire implements Connection {
  private static final int RESENT_AFTER_MILLIS = 200;
  private static final int DOUBLINGS_MAX = 4;

  /** A message in flight to this end. */
  private record InFlight(long arrivalMillis, int bytes, Runnable onArrival) {}

  private final SimulatedNode owner;
  private final Network network;
  private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();
  private final List<byte[]> sentBeforeConnect = new ArrayList<>();
  private @Nullable Wire peer;
  private @Nullable Link link;
  private boolean open = true;
  private long bytesInFlight;
  private int lostInARow;

  private Wire(SimulatedNode owner) {
    this.owner = owner;
    this.network = owner.network;
    owner.wires.add(this);
  }

  /** Starts connecting, retrying for up to {@code timeoutMillis}. */
  static Wire connect(SimulatedNode from, String ip, Link link, long timeoutMillis) {
    Wire wire = new Wire(from);
    wire.link = link;
    wire.tryConnect(ip, from.network.timeline.now() + timeoutMillis);
    return wire;
  }

  private void tryConnect(String ip, long endMillis) {
    network.timeline.after(
        network.latency(),
        () -> {
          SimulatedNode remote = network.at(ip);
          if (!open) {
            return;
          }
          if (remote != null && network.connects(owner, remote)) {
            network.timeline.after(
                network.latency(), remote.isAlive() ? accept(remote) : this::refused);
          } else if (network.timeline.now() < endMillis) {
            network.timeline.after(RESENT_AFTER_MILLIS, () -> tryConnect(ip, endMillis));
          } else {
            refused();
          }
        });
  }

  private void refused() {
    owner.receive(this::onDisconnect);
  }

  private Runnable accept(SimulatedNode remote) {
    Wire other = new Wire(remote);
    other.peer = this;
    remote.receive(() -> other.link = remote.cluster().accepted(other));
    return () -> {
      peer = other;
      if (open) {
        owner.receive(this::established);
      } else {
        other.enqueue(0, other::onDisconnect);
      }
    };
  }

  private void established() {
    sentBeforeConnect.forEach(this::send);
    Link own = link;
    if (open && own != null) {
      owner.apply(cluster -> cluster.opened(own));
    }
  }

  @Override
  public void send(byte[] bytes) {
    Wire other = peer;
    if (other == null) {
      sentBeforeConnect.add(bytes);
    } else if (open) {
      Packet packet = PacketCodec.decode(bytes);
      assert packet != null : "what we send is understood";
      owner.observer.onSend(owner, other.owner, packet);
      other.enqueue(bytes.length, () -> other.receive(packet));
    }
  }

  private void enqueue(int bytes, Runnable onArrival) {
    long arrival = network.timeline.now() + network.latency();
    inFlight.add(new InFlight(arrival, bytes, onArrival));
    bytesInFlight += bytes;
    if (inFlight.size() == 1) {
      awaitFirst();
    }
  }

  private void awaitFirst() {
    long millis = inFlight.element().arrivalMillis - network.timeline.now();
    network.timeline.after(Math.max(0, millis), this::arrive);
  }

  private void arrive() {
    if (peer == null || network.isCut(peer.owner, owner)) {
      int wait = RESENT_AFTER_MILLIS << Math.min(lostInARow++, DOUBLINGS_MAX);
      network.timeline.after(wait, this::arrive);
      return;
    }
    lostInARow = 0;
    InFlight first = inFlight.remove();
    bytesInFlight -= first.bytes;
    owner.receive(first.onArrival);
    if (!inFlight.isEmpty()) {
      awaitFirst();
    }
  }

  private void receive(Packet packet) {
    Link own = link;
    if (open && own != null) {
      for (Packet each : PacketMutations.of(packet, owner)) {
        owner.apply(cluster -> cluster.received(own, each));
      }
    }
  }

  /** Closes this end, and notifies the peer of the disconnect. */
  @Override
  public void close() {
    if (open) {
      open = false;
      owner.wires.remove(this);
      Wire other = peer;
      if (other != null) {
        other.enqueue(0, other::onDisconnect);
      }
    }
  }

  /** Resets the connection, notifying both ends. */
  void reset() {
    Wire other = peer;
    if (other != null) {
      other.enqueue(0, other::onDisconnect);
    }
    owner.receive(this::onDisconnect);
  }

  private void onDisconnect() {
    if (open) {
      open = false;
      owner.wires.remove(this);
      if (link != null) {
        owner.cluster().lost(link);
      }
    }
  }

  @Override
  public long unsentBytes() {
    return peer == null ? 0 : peer.bytesInFlight;
  }

  @Override
  public String peerIp() {
    return peer == null ? "" : peer.owner.ip();
  }

  @Override
  public String ownIp() {
    return peer == null ? "" : owner.ip();
  }
}
