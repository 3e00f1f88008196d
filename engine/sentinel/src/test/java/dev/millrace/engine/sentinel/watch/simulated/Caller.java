package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Connection;
import java.util.ArrayList;
import java.util.List;

/** A test-driven client that records replies, push messages and disconnects. */
final class Caller extends Machine implements Connection.Listener {
  final List<String> received = new ArrayList<>();
  private Connection connection;

  Caller(Network network, Machine to) {
    super(network, "caller", 0);
    start();
    connection = new Link(this, to.address, to.port, this);
  }

  /** Sends a command without waiting for the reply. */
  void send(String command) {
    connection.send(List.of(command.split(" ")), reply -> received.add(text(reply)));
  }

  /** Sends a command and advances time until the reply arrives. */
  String call(String command) {
    int before = received.size();
    send(command);
    network.timeline.advanceUntil(() -> received.size() > before, 5_000);
    return received.size() > before ? received.getLast() : "";
  }

  private static String text(Reply reply) {
    return switch (reply) {
      case Reply.Status(String text) -> text;
      case Reply.Failure(String text) -> text.split(" ")[0];
      case Reply.Number(long value) -> Long.toString(value);
      case Reply.Text(String text) -> text;
      case Reply.Items(List<Reply> all) ->
          String.join(" ", all.stream().map(Caller::text).toList());
      default -> "";
    };
  }

  @Override
  public void pushed(Reply message) {
    received.add(text(message));
  }

  @Override
  public void lost(String reason) {
    received.add(reason);
  }

  @Override
  protected void onStart() {}
}
