package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client that discovers the master through a Sentinel and writes to it. */
final class Writer extends Machine {
  private static final int TIMEOUT_MILLIS = 3_000;

  private final String master;
  private final List<SimulatedSentinel> sentinels;

  private @Nullable Connection connection;
  private int lookups;
  private int steps;

  Writer(Network network, String master, List<SimulatedSentinel> sentinels) {
    super(network, "writer-of-" + master, 0);
    this.master = master;
    this.sentinels = sentinels;
  }

  @Override
  protected void onStart() {
    discoverMaster();
  }

  private void discoverMaster() {
    SimulatedSentinel sentinel = sentinels.get(lookups++ % sentinels.size());
    Connection link = connect(sentinel.address, sentinel.port);
    link.send(
        List.of("SENTINEL", "get-master-addr-by-name", master),
        reply -> {
          if (reply instanceof Reply.Items items
              && items.all().get(0) instanceof Reply.Text host
              && items.all().get(1) instanceof Reply.Text port) {
            link.close();
            write(connect(network.resolve(host.text()), Integer.parseInt(port.text())));
          } else {
            retry();
          }
        });
  }

  private Connection connect(String address, int port) {
    Connection made = new Link(this, address, port, why -> retry());
    connection = made;
    scheduleNext(TIMEOUT_MILLIS, this::retry);
    return made;
  }

  private void write(Connection link) {
    scheduleNext(TIMEOUT_MILLIS, this::retry);
    link.send(
        List.of("INCR", "writes"),
        write -> {
          if (write instanceof Reply.Number) {
            scheduleNext(300 + network.random.nextInt(300), () -> write(link));
          } else {
            retry();
          }
        });
  }

  private void retry() {
    if (connection != null) {
      connection.close();
    }
    scheduleNext(500, this::discoverMaster);
  }

  /** Schedules the next step, cancelling any previously scheduled step. */
  private void scheduleNext(long millis, Runnable work) {
    int step = ++steps;
    after(
        millis,
        () -> {
          if (step == steps) {
            work.run();
          }
        });
  }
}
