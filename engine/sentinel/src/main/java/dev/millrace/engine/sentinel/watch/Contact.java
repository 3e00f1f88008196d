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
  void tick(Instance instance) {
    Link link = instance.link;
    if (!link.isBroken()
        || instance.address.port() == 0
        || clock.since(link.triedAt) < clock.period(Period.PING)) {
      return;
    }
    link.triedAt = clock.now();
    if (link.hasCommands()) {
      connect(instance);
      return;
    }
    Address tried = instance.address;
    names.resolveAgain(
        tried,
        found -> {
          if (instance.address.equals(tried) && !link.isReleased()) {
            instance.address = found;
            connect(instance);
          }
        });
  }

  private void connect(Instance instance) {
    if (instance.address.ip().isEmpty()) {
      events.emit(Level.DEBUG, "-cmd-link-reconnection", instance, "#no address");
      return;
    }
    if (!instance.link.hasCommands()) {
      instance.link.connect(
          instance.address,
          handshake(instance, "cmd"),
          why -> events.emit(Level.DEBUG, "-cmd-link-reconnection", instance, "#" + why));
      if (instance instanceof Server server) {
        server.reconnected();
      }
    }
    if (instance.link.needsSubscription()) {
      List<List<String>> commands = handshake(instance, "pubsub");
      commands.add(InstanceCommands.command(instance, "SUBSCRIBE", Hello.CHANNEL));
      instance.link.subscribe(
          instance.address,
          commands,
          message -> onMessage(instance, message),
          why -> events.emit(Level.DEBUG, "-pubsub-link-reconnection", instance, "#" + why));
    }
  }

  private List<List<String>> handshake(Instance instance, String purpose) {
    List<List<String>> commands = new ArrayList<>();
    Settings settings = instance.master().settings;
    boolean isPeer = instance instanceof Peer;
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
              ? InstanceCommands.command(instance, "AUTH", password)
              : InstanceCommands.command(instance, "AUTH", user, password));
    }
    String id = self.id.substring(0, Math.min(8, self.id.length()));
    // By this name a master tells us from a stock Sentinel, which may promote a stale replica.
    String name = "sentinel-" + id + "-millrace-" + purpose;
    commands.add(InstanceCommands.command(instance, "CLIENT", "SETNAME", name));
    return commands;
  }

  private void onMessage(Instance from, Reply message) {
    if (from.carriesHellos()
        && message instanceof Reply.Items(List<Reply> parts)
        && parts.size() == 3
        && parts.getFirst() instanceof Reply.Text(String kind)
        && kind.equals("message")
        && parts.getLast() instanceof Reply.Text(String text)) {
      hellos.process(text, from instanceof Replica);
    }
  }
}
