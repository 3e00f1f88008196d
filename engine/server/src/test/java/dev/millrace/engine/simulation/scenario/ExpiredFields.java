package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.io.IOException;
import java.time.Duration;

/** A client that uses a hash field just after it has expired, before active expiry finds it. */
record ExpiredFields(World world, Deployment deployment, Coverage coverage, Draw draw) {
  void use() {
    String key = "fields:" + draw.between(1, 8);
    String command =
        draw.of("HINCRBY % n 1", "HINCRBYFLOAT % n 1", "HSETNX % n 1", "HDEL % n", "HGET % n");
    try (RespClient client = deployment.master().connect()) {
      client.call("HSET", key, "n", "10", "other", "1");
      client.call("HPEXPIRE", key, "3", "FIELDS", "1", "n");
      world.sleep(Duration.ofMillis(5));
      // Within a transaction, only the command itself can have raised the count.
      client.call("MULTI");
      client.call("INFO", "stats");
      client.call(command.replace("%", key).split(" ", -1));
      client.call("INFO", "stats");
      if (client.call("EXEC") instanceof Reply.Items(var replies)
          && !expired(replies.getFirst()).equals(expired(replies.getLast()))) {
        coverage.add(Mechanism.FIELD_EXPIRY_ON_ACCESS);
      }
    } catch (IOException e) {
      // The server is down.
    }
  }

  private static String expired(Reply info) throws IOException {
    return Info.of(info).text("expired_subkeys");
  }
}
