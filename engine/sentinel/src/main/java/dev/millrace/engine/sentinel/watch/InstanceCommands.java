package dev.millrace.engine.sentinel.watch;

import java.util.ArrayList;
import java.util.List;

/**
 * Sends reconfiguration commands to servers. The replies are ignored, because the result shows in
 * the next INFO.
 */
final class InstanceCommands {
  private final Names names;

  InstanceCommands(Names names) {
    this.names = names;
  }

  /** Makes a server a replica, which replaces its data; false if the command cannot be sent now. */
  boolean follow(Server server, Address master) {
    return server.membership == Server.Membership.OURS
        && change(server, List.of(names.announced(master), Integer.toString(master.port())));
  }

  /** Promotes a replica; false if the command cannot be sent now. */
  boolean promote(Replica replica) {
    return change(replica, List.of("NO", "ONE"));
  }

  /**
   * Finishes a role change that a server has made itself, through FAILOVER. Sends it CONFIG REWRITE
   * and disconnects its clients.
   */
  void finishRoleChange(Server server) {
    change(server, List.of());
  }

  /**
   * Changes a server's role and disconnects its clients in one transaction, so that no client that
   * saw the old role stays connected.
   */
  private static boolean change(Server server, List<String> master) {
    if (server.membership == Server.Membership.UNRELATED
        || server.link.isBroken()
        || !server.link.hasRoom()) {
      return false;
    }
    send(server, "MULTI");
    if (!master.isEmpty()) {
      send(server, "SLAVEOF", master.getFirst(), master.getLast());
    }
    send(server, "CONFIG", "REWRITE");
    send(server, "CLIENT", "KILL", "TYPE", "normal");
    send(server, "CLIENT", "KILL", "TYPE", "pubsub");
    send(server, "EXEC");
    return true;
  }

  private static void send(Server server, String... args) {
    server.link.send(command(server, args), reply -> {});
  }

  /** Builds a command, applying the instance's rename-command settings. */
  static List<String> command(Instance instance, String... args) {
    List<String> command = new ArrayList<>(List.of(args));
    command.set(0, instance.master().settings.command(args[0]));
    return command;
  }
}
