package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One end of a TCP connection. Data arrives in order, and is retransmitted during a partition. */
final class Socket {
  /** The handler of a socket's incoming messages. */
  interface End {
    /** Receives a client's command. */
    default void asked(List<String> words) {}

    /** Receives a server's reply. */
    default void answered(Reply reply) {}

    /** Receives a server's push message. */
    default void pushed(Reply message) {}

    /** Called when the connection is closed or cannot be established. */
    void lost(String why);
  }

  private static final int RESENT_AFTER_MILLIS = 400;

  final Machine owner;
  private final ArrayDeque<Consumer<End>> inFlight = new ArrayDeque<>();
  private final ArrayDeque<Consumer<End>> early = new ArrayDeque<>();
  private @Nullable End end;
  private @Nullable Socket peer;
  private boolean open = true;
  private long lastArrival;

  private Socket(Machine owner, @Nullable End end) {
    this.owner = owner;
    this.end = end;
    owner.sockets.add(this);
  }

  /** Starts connecting. Messages are queued until the connection is established. */
  static Socket connect(Machine from, String address, int port, End end) {
    Socket socket = new Socket(from, end);
    socket.knock(address, port, 0);
    return socket;
  }

  private void knock(String address, int port, int times) {
    Network network = owner.network;
    network.timeline.after(
        times == 0 ? network.latency() : RESENT_AFTER_MILLIS << Math.min(times, 4),
        () -> {
          Machine there = network.at(address);
          if (!open) {
            return;
          }
          if (there == null || network.isCut(owner, there) || network.isCut(there, owner)) {
            if (times < 12) {
              knock(address, port, times + 1);
            } else {
              owner.receive(() -> end("Connection timed out"));
            }
          } else if (!there.runs() || there.port != port) {
            network.timeline.after(
                network.latency(), () -> owner.receive(() -> end("Connection refused")));
          } else {
            meet(there);
          }
        });
  }

  private void meet(Machine there) {
    Socket other = new Socket(there, null);
    other.peer = this;
    there.receive(() -> other.end = there.accept(other));
    Network network = owner.network;
    network.timeline.after(network.latency(), () -> owner.receive(() -> established(other)));
  }

  private void established(Socket other) {
    peer = other;
    if (!open) {
      other.travel(end -> other.end("Connection reset"));
    }
    while (!early.isEmpty()) {
      send(early.remove());
    }
  }

  /** Whether the connection is established and still open at this end. */
  boolean stands() {
    return open && peer != null;
  }

  /** Sends a message to the other end. */
  void send(Consumer<End> heard) {
    if (!open) {
      return;
    }
    if (peer == null) {
      early.add(heard);
    } else {
      peer.travel(heard);
    }
  }

  private void travel(Consumer<End> heard) {
    Network network = owner.network;
    inFlight.add(heard);
    lastArrival = Math.max(lastArrival, network.timeline.now() + network.latency());
    network.timeline.after(lastArrival - network.timeline.now(), this::arrive);
  }

  private void arrive() {
    if (peer == null || owner.network.isCut(peer.owner, owner)) {
      owner.network.timeline.after(RESENT_AFTER_MILLIS, this::arrive);
      return;
    }
    Consumer<End> heard = inFlight.remove();
    owner.receive(() -> {
      if (open && end != null) {
        heard.accept(end);
      }
    });
  }

  /** Closes this end, and notifies the peer of the disconnect. */
  void close() {
    if (open) {
      open = false;
      owner.sockets.remove(this);
      Socket other = peer;
      if (other != null) {
        other.travel(ignored -> other.end("Connection closed"));
      }
    }
  }

  private void end(String why) {
    if (open && end != null) {
      open = false;
      owner.sockets.remove(this);
      end.lost(why);
    }
  }
}
