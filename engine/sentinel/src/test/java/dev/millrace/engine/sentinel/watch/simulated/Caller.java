package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Connection;
import java.util.ArrayList;
import java.util.List;

/** A test-driven client that records replies, push messages and disconnects. */
final class Caller extends Machine implements Connection.Listener {
  final List<String> heard = new ArrayList<>();
  private Connection connection;

  Caller(Network network, Machine to) {
    super(network, "caller", 0);
    start();
    connection = new Link(this, to.address, to.port, this);
  }

  /** Sends a command without waiting for the reply. */
  void send(String command) {
    connection.send(List.of(command.split(" ")), reply -> heard.add(text(reply)));
  }

  /** Sends a command and advances time until the reply arrives. */
  String ask(String command) {
    int before = heard.size();
    send(command);
    network.timeline.passUntil(() -> heard.size() > before, 5_000);
    return heard.size() > before ? heard.getLast() : "";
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
    heard.add(text(message));
  }

  @Override
  public void lost(String why) {
    heard.add(why);
  }

  @Override
  protected void begin() {}
}
