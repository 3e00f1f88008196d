package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.ModelProcess;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A client that discovers the master through a Sentinel and writes to it. */
final class Writer extends ModelProcess {
  private static final int TIMEOUT_MILLIS = 3_000;

  private final String master;
  private final List<Service> sentinels;

  Writer(World world, String master, List<Service> sentinels) {
    super(world, "writer-of-" + master);
    this.master = master;
    this.sentinels = sentinels;
  }

  @Override
  protected void onStart() {
    spawn(() -> {
      for (int lookups = 0; ; lookups++) {
        try {
          writeTo(masterAccordingTo(sentinels.get(lookups % sentinels.size())));
        } catch (IOException e) {
          // Ask the next Sentinel.
        }
        world.sleep(Duration.ofMillis(500));
      }
    });
  }

  private String masterAccordingTo(Service sentinel) throws IOException {
    try (Link link = Link.open(this, sentinel.host.address(), TIMEOUT_MILLIS)) {
      return Link.words(link.call("SENTINEL", "get-master-addr-by-name", master)).getFirst();
    }
  }

  private void writeTo(String server) throws IOException {
    try (Link link = Link.open(this, server, TIMEOUT_MILLIS)) {
      link.call("AUTH", SimulatedRedis.PASSWORD);
      while (link.call("INCR", "writes") instanceof Reply.Number) {
        world.sleep(Duration.ofMillis(300 + world.random().nextInt(300)));
      }
    }
  }
}
