package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A simulated Redis server's end of a connection. The client is a Sentinel, a replica or a writer.
 */
final class RedisSession extends Session {
  private static final Reply OK = new Reply.Status("OK");
  private static final List<String> ALWAYS =
      List.of(
          "INFO", "AUTH", "CLIENT", "SUBSCRIBE", "PUBLISH", "CONFIG", "MULTI", "EXEC", "SCRIPT");

  boolean subscribed;
  private final SimulatedRedis server;
  private final Replication replication;
  private boolean authenticated;
  private @Nullable List<List<String>> queued;
  private boolean queueBroken;
  private String replicaHost = "";
  private String replicaPort = "";
  private long acknowledged;
  private long lastWriteEnd;

  RedisSession(SimulatedRedis server, Socket socket) {
    super(socket);
    this.server = server;
    this.replication = server.replication;
    this.authenticated = server.password == null;
  }

  @Override
  void command(List<String> words) {
    String name = words.get(0).toUpperCase(Locale.ROOT);
    String refusal = refusal(name);
    if (refusal != null) {
      queueBroken = true;
      answer(new Reply.Failure(refusal));
    } else if (name.equals("MULTI")) {
      queued = new ArrayList<>();
      queueBroken = false;
      answer(OK);
    } else if (name.equals("EXEC")) {
      execute();
    } else if (queued != null) {
      queued.add(words);
      answer(new Reply.Status("QUEUED"));
    } else if (name.equals("WAIT")) {
      await(Long.parseLong(words.get(2)) + server.clock());
    } else if (name.equals("INCR") && server.holdsWrites) {
      server.after(50, () -> command(words));
    } else {
      answer(now(name, words));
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
      answer(new Reply.Failure("EXECABORT Transaction discarded because of previous errors."));
      return;
    }
    List<Reply> replies = new ArrayList<>();
    for (List<String> words : all) {
      replies.add(now(words.get(0).toUpperCase(Locale.ROOT), words));
    }
    answer(new Reply.Items(replies));
  }

  /** Executes a non-blocking command. */
  private Reply now(String name, List<String> words) {
    return switch (name) {
      case "PING" -> new Reply.Status("PONG");
      case "INFO" -> new Reply.Text(server.info());
      case "AUTH" -> authenticate(words.getLast());
      case "CLIENT" -> client(words);
      case "CONFIG" -> {
        server.saveConfiguration();
        yield OK;
      }
      case "SCRIPT" -> {
        server.busy = false;
        yield OK;
      }
      case "SLAVEOF", "REPLICAOF" -> follow(words.get(1), words.get(2));
      case "SUBSCRIBE" -> subscribe(words.get(1));
      case "PUBLISH" -> publish(words.get(1), words.get(2));
      case "INCR" -> write();
      case "PSYNC" -> synchronize(words);
      case "REPLCONF" -> {
        acknowledged = Long.parseLong(words.get(2));
        yield OK;
      }
      case "FAILOVER" -> Failover.begin(server, words);
      default -> new Reply.Failure("ERR unknown command '" + name + "'");
    };
  }

  private Reply authenticate(String password) {
    authenticated = password.equals(server.password);
    return authenticated ? OK : new Reply.Failure("WRONGPASS invalid username-password pair.");
  }

  /**
   * Handles the CLIENT command. CLIENT SETNAME does nothing. CLIENT KILL TYPE closes the
   * connections of that type, except those of the caller and of replicas.
   */
  private Reply client(List<String> words) {
    if (words.get(1).equalsIgnoreCase("KILL")) {
      boolean subscribers = words.getLast().equalsIgnoreCase("pubsub");
      for (RedisSession other : new ArrayList<>(server.clients)) {
        if (other != this && other.replicaHost.isEmpty() && other.subscribed == subscribers) {
          other.end();
        }
      }
    }
    return OK;
  }

  private Reply follow(String host, String port) {
    if (host.equalsIgnoreCase("NO") && port.equalsIgnoreCase("ONE")) {
      replication.promote();
    } else if (server.network.planted != Mistake.DEAF_SERVER) {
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
    lastWriteEnd = replication.offset();
    return new Reply.Number(write);
  }

  /**
   * Handles WAIT. Replies once a replica has acknowledged this client's last write, or once the
   * clock reaches {@code end}.
   */
  private void await(long end) {
    if (!replication.isMaster()) {
      answer(new Reply.Failure("UNBLOCKED force unblock from blocking operation"));
      return;
    }
    int count = server.network.planted == Mistake.HASTY_WAIT ? 1 : 0;
    for (RedisSession replica : replication.replicas()) {
      count += replica.acknowledged >= lastWriteEnd ? 1 : 0;
    }
    if (count > 0 || server.clock() >= end) {
      answer(new Reply.Number(count));
    } else {
      server.after(5, () -> await(end));
    }
  }

  private Reply synchronize(List<String> words) {
    replicaHost = words.get(3);
    replicaPort = words.get(4);
    long from = Long.parseLong(words.get(2));
    acknowledged = from - 1;
    return replication.synchronize(this, words.get(1), from, words.size() > 5);
  }

  boolean isReplica(String host, String port) {
    return replicaHost.equals(host) && replicaPort.equals(port);
  }

  boolean hasAll() {
    return acknowledged == replication.offset();
  }

  /** This replica's entry in the master's INFO. */
  String asReplica() {
    return "ip=%s,port=%s,state=online,offset=%d,lag=0"
        .formatted(replicaHost, replicaPort, acknowledged);
  }

  /** Closes the connection from the server side. */
  void end() {
    socket.close();
    lost("");
  }

  @Override
  public void lost(String why) {
    server.clients.remove(this);
    replication.replicas().remove(this);
  }
}
