package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A fake {@link World}. The test advances the clock, completes disk writes and inspects sent
 * packets.
 */
final class FakeWorld extends StubWorld {
  private final ArrayDeque<Consumer<@Nullable String>> writing = new ArrayDeque<>();
  private boolean slowDisk;
  private long elapsedMillis;

  /** The connections that were made, oldest first. */
  final List<Wire> wires = new ArrayList<>();

  /** The content of the latest write to nodes.conf, even if that write has not completed. */
  String written = "";

  /** An established connection that records the packets sent. */
  static final class Wire implements Connection {
    final List<Packet> sent = new ArrayList<>();
    long unsentBytes;

    @Override
    public void send(byte[] packet) {
      sent.add(Objects.requireNonNull(PacketCodec.decode(packet)));
    }

    @Override
    public void close() {}

    @Override
    public long unsentBytes() {
      return unsentBytes;
    }

    @Override
    public String peerIp() {
      return "10.0.0.2";
    }

    @Override
    public String ownIp() {
      return "10.0.0.1";
    }
  }

  void advance(long millis) {
    elapsedMillis += millis;
  }

  /** Makes later writes stay pending until {@link #completeWrite}. */
  void slowDisk() {
    slowDisk = true;
  }

  /** Completes the oldest pending disk write. A null {@code failure} means success. */
  void completeWrite(@Nullable String failure) {
    writing.remove().accept(failure);
  }

  @Override
  public long now() {
    return super.now() + elapsedMillis;
  }

  @Override
  public Connection connect(String ip, int busPort, Link link) {
    Wire wire = new Wire();
    wires.add(wire);
    return wire;
  }

  @Override
  public void save(String content, Consumer<@Nullable String> then) {
    written = content;
    if (slowDisk) {
      writing.add(then);
    } else {
      then.accept(null);
    }
  }
}
