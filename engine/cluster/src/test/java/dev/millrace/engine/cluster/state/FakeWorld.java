package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A world in which a test sets the clock, ends what is written, and reads what is sent. */
final class FakeWorld extends StillWorld {
  private final ArrayDeque<Consumer<@Nullable String>> writing = new ArrayDeque<>();
  private boolean slowDisk;
  private long passedMillis;

  /** The connections that were made, oldest first. */
  final List<Wire> wires = new ArrayList<>();

  /** What was written last, whether it has reached the disk or not. */
  String written = "";

  /** A connection that stands, and keeps what is sent over it. */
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

  void pass(long millis) {
    passedMillis += millis;
  }

  /** What is written from now on reaches the disk only by {@link #endWrite}. */
  void slowDisk() {
    slowDisk = true;
  }

  /** What is being written is on disk, or could not be written. */
  void endWrite(@Nullable String failure) {
    writing.remove().accept(failure);
  }

  @Override
  public long now() {
    return super.now() + passedMillis;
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
