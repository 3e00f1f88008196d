package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Simulates {@code FAILOVER TO host port TIMEOUT ms} and {@code FAILOVER ABORT}. Writes are paused
 * until the replica has caught up and is promoted.
 */
record Failover(SimulatedRedis server, String host, String port, long end) {
  static Reply begin(SimulatedRedis server, List<String> arguments) {
    if (arguments.get(1).equalsIgnoreCase("ABORT")) {
      boolean waits = server.holdsWrites;
      server.holdsWrites = false;
      return waits ? new Reply.Status("OK") : new Reply.Failure("ERR No failover in progress.");
    }
    Failover failover =
        new Failover(
            server,
            arguments.get(2),
            arguments.get(3),
            server.clock() + Long.parseLong(arguments.get(5)));
    if (server.holdsWrites) {
      return new Reply.Failure("ERR FAILOVER already in progress.");
    }
    if (!server.replication.isMaster()) {
      return new Reply.Failure("ERR FAILOVER is not valid when server is a replica.");
    }
    if (failover.target() == null) {
      return new Reply.Failure("ERR FAILOVER target HOST and PORT is not a replica.");
    }
    server.holdsWrites = true;
    server.after(0, failover::poll);
    return new Reply.Status("OK");
  }

  private @Nullable RedisSession target() {
    for (RedisSession replica : server.replication.replicas()) {
      if (replica.isReplica(host, port)) {
        return replica;
      }
    }
    return null;
  }

  private void poll() {
    if (!server.holdsWrites) {
      return;
    }
    RedisSession target = target();
    if (target == null || server.clock() >= end || !server.replication.isMaster()) {
      server.holdsWrites = false;
    } else if (target.isCaughtUp()) {
      server.replication.failOverTo(host, Integer.parseInt(port));
      server.holdsWrites = false;
    } else {
      server.after(10, this::poll);
    }
  }
}
