package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;
import java.util.function.Consumer;

/** A connection to a server or to another Sentinel. */
public interface Connection {
  /** Hears what comes of a connection; nothing any more after {@link #lost} or {@link #close}. */
  interface Listener {
    /** A message of a channel that was subscribed to, or its confirmation. */
    default void pushed(Reply message) {}

    /** It could not be made, or is broken. What was not answered never will be. */
    void lost(String why);
  }

  /** Sends a command. */
  void send(List<String> words, Consumer<Reply> answered);

  /** The address of this end; empty while the connection does not stand. */
  String localAddress();

  /** Ends it. */
  void close();
}
