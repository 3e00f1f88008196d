package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A client that sets a field's TTL while active expiry is partway through a large hash, and never
 * accesses that field again. All other TTLs of the hash are long, so that a forgotten field stays.
 */
record ScannedFields(World world, Deployment deployment, Coverage coverage, Draw draw) {

  private static final String KEY = "scanned";
  private static final String LONG_MILLIS = "36000000";

  /** Active expiry leaves a hash until the next tick after about 1,000 fields in vain. */
  private static final int FIELDS = 2500;

  void run(Pacer pacer) {
    while (pacer.isActive()) {
      pacer.sleep(draw.millis(100, 1000));
      try (RespClient client = deployment.master().connect()) {
        race(client, pacer);
      } catch (IOException e) {
        // The server is down.
      }
    }
  }

  private void race(RespClient client, Pacer pacer) throws IOException {
    if (length(client) == 0) {
      fill(client);
    }
    // Another scan would find a field that the last one has left behind.
    while (pacer.isActive() && length(client) == FIELDS) {
      client.call("HSETEX", KEY, "PX", "1", "FIELDS", "1", "starts the scan", "");
      world.sleep(Duration.ofMillis(draw.between(100, 250)));
      if (client.call("HSETEX", KEY, "PX", "400", "FIELDS", "1", "late" + draw.between(0, 999), "")
          instanceof Reply.Number) {
        coverage.add(Mechanism.TTL_IN_A_LARGE_HASH);
      }
      pacer.sleep(Duration.ofMillis(900));
    }
  }

  private static long length(RespClient client) throws IOException {
    return client.call("HLEN", KEY) instanceof Reply.Number(long fields) ? fields : -1;
  }

  private static void fill(RespClient client) throws IOException {
    List<String> command =
        new ArrayList<>(List.of("HSETEX", KEY, "PX", LONG_MILLIS, "FIELDS", "" + FIELDS));
    for (int field = 0; field < FIELDS; field++) {
      command.addAll(List.of(Integer.toString(field, Character.MAX_RADIX), ""));
    }
    client.call(command.toArray(String[]::new));
  }
}
