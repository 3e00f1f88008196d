package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One end of a TCP connection. What is sent arrives in its order, however long it takes: while the
 * way is cut it is sent again and again.
 */
final class Socket {
  /** Who holds a socket, and hears what comes. */
  interface End {
    /** A client's command. */
    default void asked(List<String> words) {}

    /** A server's answer. */
    default void answered(Reply reply) {}

    /** What a server says unasked. */
    default void pushed(Reply message) {}

    /** The other end has gone, or never was there. */
    void lost(String why);
  }

  private static final int RESENT_AFTER_MILLIS = 400;

  final Machine owner;
  private final ArrayDeque<Consumer<End>> underway = new ArrayDeque<>();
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

  /** Begins to connect; what is sent before the connection stands goes out then. */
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
    network.timeline.after(network.latency(), () -> owner.receive(() -> stand(other)));
  }

  private void stand(Socket other) {
    peer = other;
    if (!open) {
      other.travel(end -> other.end("Connection reset"));
    }
    while (!early.isEmpty()) {
      send(early.remove());
    }
  }

  /** Whether the connection was made, and is there as far as this end knows. */
  boolean stands() {
    return open && peer != null;
  }

  /** Has the other end hear something. */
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
    underway.add(heard);
    lastArrival = Math.max(lastArrival, network.timeline.now() + network.latency());
    network.timeline.after(lastArrival - network.timeline.now(), this::arrive);
  }

  private void arrive() {
    if (peer == null || owner.network.isCut(peer.owner, owner)) {
      owner.network.timeline.after(RESENT_AFTER_MILLIS, this::arrive);
      return;
    }
    Consumer<End> heard = underway.remove();
    owner.receive(() -> {
      if (open && end != null) {
        heard.accept(end);
      }
    });
  }

  /** Ends the connection: this end hears nothing more, the other one that it was lost. */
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
