package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A simulated Redis server's end of a connection. The client is a Sentinel, a replica or a writer.
 */
final class RedisSession {
  private static final Reply OK = new Reply.Status("OK");
  private static final List<String> ALWAYS =
      List.of(
          "INFO", "AUTH", "CLIENT", "SUBSCRIBE", "PUBLISH", "CONFIG", "MULTI", "EXEC", "SCRIPT");

  boolean subscribed;
  private final Link link;
  private final SimulatedRedis server;
  private final Replication replication;
  private boolean authenticated;
  private @Nullable List<List<String>> queued;
  private boolean queueBroken;
  private String replicaHost = "";
  private String replicaPort = "";
  private long acknowledged;

  RedisSession(SimulatedRedis server, Link link) {
    this.link = link;
    this.server = server;
    this.replication = server.replication;
    this.authenticated = !server.needsPassword;
  }

  void serve() {
    try {
      while (true) {
        command(Link.words(link.read()));
      }
    } catch (IOException e) {
      close();
    }
  }

  void send(Reply reply) {
    link.send(reply);
  }

  private void command(List<String> arguments) {
    String name = arguments.get(0).toUpperCase(Locale.ROOT);
    String refusal = refusal(name);
    if (name.equals("REPLCONF")) {
      acknowledged = Long.parseLong(arguments.get(2));
    } else if (refusal != null) {
      queueBroken = true;
      send(new Reply.Failure(refusal));
    } else if (name.equals("MULTI")) {
      queued = new ArrayList<>();
      queueBroken = false;
      send(OK);
    } else if (name.equals("EXEC")) {
      execute();
    } else if (queued != null) {
      queued.add(arguments);
      send(new Reply.Status("QUEUED"));
    } else {
      while (name.equals("INCR") && server.holdsWrites) {
        server.world.sleep(Duration.ofMillis(50));
      }
      send(runImmediately(name, arguments));
    }
  }

  private @Nullable String refusal(String name) {
    if (!authenticated && !name.equals("AUTH")) {
      return "NOAUTH Authentication required.";
    }
    if (ALWAYS.contains(name)) {
      return null;
    }
    String refusal = server.refusal();
    if (refusal == null
        && server.isStale()
        && !name.equals("SLAVEOF")
        && !name.equals("REPLICAOF")) {
      return "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
    }
    return refusal;
  }

  private void execute() {
    List<List<String>> all = queued;
    queued = null;
    if (all == null || queueBroken) {
      send(new Reply.Failure("EXECABORT Transaction discarded because of previous errors."));
      return;
    }
    List<Reply> replies = new ArrayList<>();
    for (List<String> arguments : all) {
      replies.add(runImmediately(arguments.get(0).toUpperCase(Locale.ROOT), arguments));
    }
    send(new Reply.Items(replies));
  }

  /** Executes a non-blocking command. */
  private Reply runImmediately(String name, List<String> arguments) {
    return switch (name) {
      case "PING" -> new Reply.Status("PONG");
      case "INFO" -> new Reply.Text(server.info());
      case "AUTH" -> authenticate(arguments.getLast());
      case "CLIENT" -> client(arguments);
      case "CONFIG" -> {
        server.saveConfiguration();
        yield OK;
      }
      case "SCRIPT" -> {
        server.busy = false;
        yield OK;
      }
      case "SLAVEOF", "REPLICAOF" -> follow(arguments.get(1), arguments.get(2));
      case "SUBSCRIBE" -> subscribe(arguments.get(1));
      case "PUBLISH" -> publish(arguments.get(1), arguments.get(2));
      case "INCR" -> write();
      case "PSYNC" -> synchronize(arguments);
      case "FAILOVER" -> Failover.begin(server, arguments);
      default -> new Reply.Failure("ERR unknown command '" + name + "'");
    };
  }

  private Reply authenticate(String password) {
    authenticated |= password.equals(SimulatedRedis.PASSWORD);
    return authenticated ? OK : new Reply.Failure("WRONGPASS invalid username-password pair.");
  }

  /**
   * Handles the CLIENT command. CLIENT SETNAME does nothing. CLIENT KILL TYPE closes the
   * connections of that type, except those of the caller and of replicas.
   */
  private Reply client(List<String> arguments) {
    if (arguments.get(1).equalsIgnoreCase("KILL")) {
      boolean subscribers = arguments.getLast().equalsIgnoreCase("pubsub");
      for (RedisSession other : new ArrayList<>(server.clients)) {
        if (other != this && other.replicaHost.isEmpty() && other.subscribed == subscribers) {
          other.close();
        }
      }
    }
    return OK;
  }

  private Reply follow(String host, String port) {
    if (host.equalsIgnoreCase("NO") && port.equalsIgnoreCase("ONE")) {
      replication.promote();
    } else {
      replication.follow(host, Integer.parseInt(port));
    }
    return OK;
  }

  private Reply subscribe(String channel) {
    subscribed = true;
    return new Reply.Items(
        List.of(new Reply.Text("subscribe"), new Reply.Text(channel), new Reply.Number(1)));
  }

  private Reply publish(String channel, String message) {
    if (replication.isMaster()) {
      replication.feed(message.length(), List.of(new Reply.Text(channel), new Reply.Text(message)));
    }
    return new Reply.Number(server.publish(channel, message));
  }

  /** Handles INCR, replying with the ID of the write. */
  private Reply write() {
    if (!replication.isMaster()) {
      return new Reply.Failure("READONLY You can't write against a read only replica.");
    }
    int write = replication.write(server.writes);
    return new Reply.Number(write);
  }

  private Reply synchronize(List<String> arguments) {
    replicaHost = arguments.get(3);
    replicaPort = arguments.get(4);
    long from = Long.parseLong(arguments.get(2));
    acknowledged = from - 1;
    return replication.synchronize(this, arguments.get(1), from, arguments.size() > 5);
  }

  boolean isReplica(String host, String port) {
    return replicaHost.equals(host) && replicaPort.equals(port);
  }

  boolean isCaughtUp() {
    return acknowledged == replication.offset();
  }

  /** This replica's entry in the master's INFO. */
  String asReplica() {
    return "ip=%s,port=%s,state=online,offset=%d,lag=0"
        .formatted(replicaHost, replicaPort, acknowledged);
  }

  /** Closes the connection from the server side. */
  void close() {
    link.close();
    server.clients.remove(this);
    replication.replicas().remove(this);
  }
}
