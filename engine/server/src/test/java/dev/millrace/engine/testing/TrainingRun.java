package dev.millrace.engine.testing;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;

/** The training run for the AOT cache: exercises the features that most tests use. */
final class TrainingRun {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> COMMANDS =
      List.of(
          "SET text value",
          "SET brief value PX 100000",
          "GET text",
          "INCR number",
          "RPUSH list a b",
          "SADD set a b",
          "ZADD sorted 1 a",
          "HSET hash field value",
          "XADD stream * field value",
          "DEL list",
          "MULTI",
          "INCR number",
          "EXEC",
          "EVAL return{redis.call('incr','number')} 0",
          "CONFIG SET appendfsync everysec",
          "CONFIG GET port",
          "INFO",
          "ROLE",
          "DBSIZE",
          "SLOWLOG GET",
          "BGREWRITEAOF",
          "SELECT 3",
          "SET elsewhere value",
          "FLUSHALL",
          "SET text value");

  private TrainingRun() {}

  /**
   * Runs commands on the server at this port. Then exercises replication with a stock Redis: the
   * server is first the master and then the replica.
   */
  static void of(int port) {
    try (RespClient client = RespClient.connect(port);
        RealRedis redis = RealRedis.start()) {
      COMMANDS.forEach(line -> client.call((Object[]) line.split(" ")));
      redis.follow(port);
      awaitLink(redis.client());
      client.call("CLIENT", "KILL", "TYPE", "replica");
      awaitLink(redis.client());
      redis.client().call("REPLICAOF", "NO", "ONE");
      client.call("REPLICAOF", "127.0.0.1", redis.port());
      awaitLink(client);
      redis.client().call("SET", "more", "value");
      redis.client().call("WAIT", 1, 1000);
      client.call("REPLICAOF", "NO", "ONE");
    }
  }

  private static void awaitLink(RespClient replica) {
    await()
        .atMost(TIMEOUT)
        .until(() -> replica.text("INFO", "replication").contains("master_link_status:up"));
  }
}
