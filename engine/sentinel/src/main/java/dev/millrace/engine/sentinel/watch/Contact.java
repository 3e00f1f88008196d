package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.ArrayList;
import java.util.List;

/** Maintains the connections to an instance. */
final class Contact {
  private final World world;
  private final Clock clock;
  private final Self self;
  private final Names names;
  private final Events events;
  private final Hellos hellos;

  Contact(World world, Clock clock, Self self, Names names, Events events, Hellos hellos) {
    this.world = world;
    this.clock = clock;
    this.self = self;
    this.names = names;
    this.events = events;
    this.hellos = hellos;
  }

  /** Reopens any missing connection. */
  void tick(Instance one) {
    Link link = one.link;
    if (!link.isBroken()
        || one.address.port() == 0
        || clock.since(link.triedAt) < clock.period(Period.PING)) {
      return;
    }
    link.triedAt = clock.now();
    if (link.hasCommands()) {
      connect(one);
      return;
    }
    Address tried = one.address;
    names.renew(
        tried,
        found -> {
          if (one.address.equals(tried) && !link.isReleased()) {
            one.address = found;
            connect(one);
          }
        });
  }

  private void connect(Instance one) {
    if (one.address.ip().isEmpty()) {
      events.tell(Level.DEBUG, "-cmd-link-reconnection", one, "#no address");
      return;
    }
    if (!one.link.hasCommands()) {
      one.link.connect(
          one.address,
          handshake(one, "cmd"),
          why -> events.tell(Level.DEBUG, "-cmd-link-reconnection", one, "#" + why));
      if (one instanceof Server server) {
        server.reconnected();
      }
    }
    if (one.link.needsListener()) {
      List<List<String>> first = handshake(one, "pubsub");
      first.add(Orders.command(one, "SUBSCRIBE", Hello.CHANNEL));
      one.link.listen(
          one.address,
          first,
          message -> onMessage(one, message),
          why -> events.tell(Level.DEBUG, "-pubsub-link-reconnection", one, "#" + why));
    }
  }

  private List<List<String>> handshake(Instance one, String purpose) {
    List<List<String>> commands = new ArrayList<>();
    Settings settings = one.master().settings;
    boolean isPeer = one instanceof Peer;
    String user = isPeer ? self.user : settings.user;
    String password = isPeer ? self.password : settings.password;
    if (isPeer && password.isEmpty()) {
      // Fall back to this Sentinel's own password, because Sentinels usually share one.
      user = "";
      password = world.password();
    }
    if (!password.isEmpty()) {
      commands.add(
          user.isEmpty()
              ? Orders.command(one, "AUTH", password)
              : Orders.command(one, "AUTH", user, password));
    }
    String id = self.id.substring(0, Math.min(8, self.id.length()));
    commands.add(Orders.command(one, "CLIENT", "SETNAME", "sentinel-" + id + "-" + purpose));
    return commands;
  }

  private void onMessage(Instance from, Reply message) {
    if (from.carriesHellos()
        && message instanceof Reply.Items(List<Reply> parts)
        && parts.size() == 3
        && parts.getFirst() instanceof Reply.Text(String kind)
        && kind.equals("message")
        && parts.getLast() instanceof Reply.Text(String text)) {
      hellos.take(text);
    }
  }
}
