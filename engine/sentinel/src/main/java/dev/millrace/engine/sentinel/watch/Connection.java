package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;
import java.util.function.Consumer;

/** A connection to a server or to another Sentinel. */
public interface Connection {
  /**
   * Receives a connection's events. There are no more events after {@link #lost} or {@link #close}.
   */
  interface Listener {
    /** Called for a Pub/Sub message or a subscription confirmation. */
    default void pushed(Reply message) {}

    /** Called when connecting fails or the connection breaks. Pending commands get no reply. */
    void lost(String why);
  }

  /** Sends a command. */
  void send(List<String> args, Consumer<Reply> onReply);

  /** The local address; empty until connected. */
  String localAddress();

  /** Closes the connection. */
  void close();
}
