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
  private static final int MOST_DOUBLINGS = 4;

  /** A message in flight to this end. */
  private record Underway(long arrivalMillis, int bytes, Runnable heard) {}

  private final SimulatedNode owner;
  private final Network network;
  private final ArrayDeque<Underway> inFlight = new ArrayDeque<>();
  private final List<byte[]> early = new ArrayList<>();
  private @Nullable Wire peer;
  private @Nullable Link link;
  private boolean open = true;
  private long bytesUnderway;
  private int lostInARow;

  private Wire(SimulatedNode owner) {
    this.owner = owner;
    this.network = owner.network;
    owner.wires.add(this);
  }

  /** Starts connecting, retrying for up to {@code patienceMillis}. */
  static Wire connect(SimulatedNode from, String ip, Link link, long patienceMillis) {
    Wire wire = new Wire(from);
    wire.link = link;
    wire.knock(ip, from.network.timeline.now() + patienceMillis);
    return wire;
  }

  private void knock(String ip, long endMillis) {
    network.timeline.after(
        network.latency(),
        () -> {
          SimulatedNode there = network.at(ip);
          if (!open) {
            return;
          }
          if (there != null && network.connects(owner, there)) {
            network.timeline.after(network.latency(), there.runs() ? meet(there) : this::refused);
          } else if (network.timeline.now() < endMillis) {
            network.timeline.after(RESENT_AFTER_MILLIS, () -> knock(ip, endMillis));
          } else {
            refused();
          }
        });
  }

  private void refused() {
    owner.receive(this::lose);
  }

  private Runnable meet(SimulatedNode there) {
    Wire other = new Wire(there);
    other.peer = this;
    there.receive(() -> other.link = there.cluster().accepted(other));
    return () -> {
      peer = other;
      if (open) {
        owner.receive(this::established);
      } else {
        other.travel(0, other::lose);
      }
    };
  }

  private void established() {
    early.forEach(this::send);
    Link own = link;
    if (open && own != null) {
      owner.does(cluster -> cluster.opened(own));
    }
  }

  @Override
  public void send(byte[] bytes) {
    Wire other = peer;
    if (other == null) {
      early.add(bytes);
    } else if (open) {
      Packet packet = PacketCodec.decode(bytes);
      assert packet != null : "what we send is understood";
      owner.observer.sends(owner, other.owner, packet);
      other.travel(bytes.length, () -> other.hear(packet));
    }
  }

  private void travel(int bytes, Runnable heard) {
    long arrival = network.timeline.now() + network.latency();
    inFlight.add(new Underway(arrival, bytes, heard));
    bytesUnderway += bytes;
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
      int wait = RESENT_AFTER_MILLIS << Math.min(lostInARow++, MOST_DOUBLINGS);
      network.timeline.after(wait, this::arrive);
      return;
    }
    lostInARow = 0;
    Underway first = inFlight.remove();
    bytesUnderway -= first.bytes;
    owner.receive(first.heard);
    if (!inFlight.isEmpty()) {
      awaitFirst();
    }
  }

  private void hear(Packet packet) {
    Link own = link;
    if (open && own != null) {
      for (Packet each : Misunderstandings.of(packet, owner)) {
        owner.does(cluster -> cluster.received(own, each));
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
        other.travel(0, other::lose);
      }
    }
  }

  /** Resets the connection, notifying both ends. */
  void reset() {
    Wire other = peer;
    if (other != null) {
      other.travel(0, other::lose);
    }
    owner.receive(this::lose);
  }

  private void lose() {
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
    return peer == null ? 0 : peer.bytesUnderway;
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
