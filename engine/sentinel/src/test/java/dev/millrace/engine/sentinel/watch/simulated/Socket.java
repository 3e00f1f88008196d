package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One end of a TCP connection. Data arrives in order, and is retransmitted during a partition. */
final class Socket {
  /** The handler of a socket's incoming messages. */
  interface Handler {
    /** Receives a client's command. */
    default void onCommand(List<String> words) {}

    /** Receives a server's reply. */
    default void onReply(Reply reply) {}

    /** Receives a server's push message. */
    default void pushed(Reply message) {}

    /** Called when the connection is closed or cannot be established. */
    void lost(String reason);
  }

  private static final int RESENT_AFTER_MILLIS = 400;

  final Machine owner;
  private final ArrayDeque<Consumer<Handler>> inFlight = new ArrayDeque<>();
  private final ArrayDeque<Consumer<Handler>> sentBeforeConnect = new ArrayDeque<>();
  private @Nullable Handler end;
  private @Nullable Socket peer;
  private boolean open = true;
  private long lastArrival;

  private Socket(Machine owner, @Nullable Handler end) {
    this.owner = owner;
    this.end = end;
    owner.sockets.add(this);
  }

  /** Starts connecting. Messages are queued until the connection is established. */
  static Socket connect(Machine from, String address, int port, Handler end) {
    Socket socket = new Socket(from, end);
    socket.tryConnect(address, port, 0);
    return socket;
  }

  private void tryConnect(String address, int port, int times) {
    Network network = owner.network;
    network.timeline.after(
        times == 0 ? network.latency() : RESENT_AFTER_MILLIS << Math.min(times, 4),
        () -> {
          Machine remote = network.at(address);
          if (!open) {
            return;
          }
          if (remote == null || network.isCut(owner, remote) || network.isCut(remote, owner)) {
            if (times < 12) {
              tryConnect(address, port, times + 1);
            } else {
              owner.receive(() -> end("Connection timed out"));
            }
          } else if (!remote.isAlive() || remote.port != port) {
            network.timeline.after(
                network.latency(), () -> owner.receive(() -> end("Connection refused")));
          } else {
            accept(remote);
          }
        });
  }

  private void accept(Machine remote) {
    Socket other = new Socket(remote, null);
    other.peer = this;
    remote.receive(() -> other.end = remote.accept(other));
    Network network = owner.network;
    network.timeline.after(network.latency(), () -> owner.receive(() -> established(other)));
  }

  private void established(Socket other) {
    peer = other;
    if (!open) {
      other.enqueue(end -> other.end("Connection reset"));
    }
    while (!sentBeforeConnect.isEmpty()) {
      send(sentBeforeConnect.remove());
    }
  }

  /** Whether the connection is established and still open at this end. */
  boolean isConnected() {
    return open && peer != null;
  }

  /** Sends a message to the other end. */
  void send(Consumer<Handler> delivery) {
    if (!open) {
      return;
    }
    if (peer == null) {
      sentBeforeConnect.add(delivery);
    } else {
      peer.enqueue(delivery);
    }
  }

  private void enqueue(Consumer<Handler> delivery) {
    Network network = owner.network;
    inFlight.add(delivery);
    lastArrival = Math.max(lastArrival, network.timeline.now() + network.latency());
    network.timeline.after(lastArrival - network.timeline.now(), this::arrive);
  }

  private void arrive() {
    if (peer == null || owner.network.isCut(peer.owner, owner)) {
      owner.network.timeline.after(RESENT_AFTER_MILLIS, this::arrive);
      return;
    }
    Consumer<Handler> delivery = inFlight.remove();
    owner.receive(() -> {
      if (open && end != null) {
        delivery.accept(end);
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
        other.enqueue(ignored -> other.end("Connection closed"));
      }
    }
  }

  private void end(String reason) {
    if (open && end != null) {
      open = false;
      owner.sockets.remove(this);
      end.lost(reason);
    }
  }
}
