package dev.millrace.tools.demo;

import static java.lang.String.format;
import static java.util.Locale.ROOT;

import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * The steps of the cluster demo. Clients deposit into accounts while slots migrate and the target
 * master is then killed. Every acknowledged deposit must survive.
 *
 * <p>Owned by: one thread.
 */
final class ClusterDemo {
  private static final int ACCOUNTS = 4_000;
  private static final int CLIENTS = 4;
  private static final int LETTERS = 64;
  private static final int POLL_MILLIS = 50;
  private static final long SPARE_BYTES = 256 << 20;

  private final Screen screen;
  private final DemoDirectory directory;
  private final long datasetBytes;
  private final int slots;
  private final int baselineSeconds;
  private final SplittableRandom random = new SplittableRandom();
  private final List<Depositor> depositors = new ArrayList<>();
  private final List<Phase> phases = new ArrayList<>();

  /** A phase of the demo, with its deposit latencies. */
  private record Phase(String name, List<Histogram> latencies) {
    Histogram all() {
      Histogram all = new Histogram(latencies.getFirst());
      latencies.subList(1, latencies.size()).forEach(all::add);
      return all;
    }
  }

  ClusterDemo(
      Screen screen, DemoDirectory directory, long datasetBytes, int slots, int baselineSeconds) {
    this.screen = screen;
    this.directory = directory;
    this.datasetBytes = datasetBytes;
    this.slots = slots;
    this.baselineSeconds = baselineSeconds;
  }

  /**
   * Returns the disk space that the AOFs of all nodes need. Migrated data counts twice, because
   * both the source and the target store it.
   */
  static long diskBytes(long datasetBytes) {
    return 5 * datasetBytes + SPARE_BYTES;
  }

  /** Runs the demo; returns true if no acknowledged write was lost. */
  boolean run() throws IOException, InterruptedException {
    screen.println("Millrace cluster demo: slot migration and failover while clients write.");
    screen.println("");
    screen.println("1. Start six nodes: three masters that share the keys, each with one replica.");
    DemoCluster cluster = new DemoCluster(directory);
    try {
      cluster.join();
      return steps(cluster);
    } catch (IOException e) {
      cluster.printLastOutput(screen);
      throw e;
    }
  }

  private boolean steps(DemoCluster cluster) throws IOException, InterruptedException {
    int[] ports = cluster.all().stream().mapToInt(node -> node.port).toArray();
    List<Accounts> clients = new ArrayList<>();
    try {
      for (int i = 0; i < CLIENTS; i++) {
        clients.add(new Accounts(ACCOUNTS, ports));
      }
      load(clients.getFirst());
      try {
        int each = ACCOUNTS / CLIENTS;
        for (int i = 0; i < CLIENTS; i++) {
          depositors.add(new Depositor(clients.get(i), i * each, each, random.split()));
        }
        measureBaseline();
        move(cluster);
        replaceMaster(cluster);
      } finally {
        for (Depositor depositor : depositors) {
          depositor.stop();
        }
      }
      return result();
    } finally {
      clients.forEach(Accounts::close);
    }
  }

  private void load(Accounts client) throws InterruptedException {
    screen.println(
        format(ROOT, "2. Load %d accounts, %d MB in total.", ACCOUNTS, datasetBytes / 1_000_000));
    int length = (int) Math.max(1, datasetBytes / ACCOUNTS);
    for (int account = 0; account < ACCOUNTS; account++) {
      client.history(account, text(length));
      screen.progress(account + 1L, ACCOUNTS, "");
    }
    screen.progressDone();
  }

  /** Random text that compresses poorly. */
  private String text(int length) {
    StringBuilder text = new StringBuilder(length);
    while (text.length() < length) {
      text.append((char) ('0' + random.nextInt(LETTERS)));
    }
    return text.toString();
  }

  private void begin(String phase) {
    phases.add(new Phase(phase, depositors.stream().map(Depositor::newHistogram).toList()));
  }

  private void measureBaseline() throws InterruptedException {
    screen.println(
        format(
            ROOT,
            "3. %d clients deposit into random accounts and wait for a replica's"
                + " acknowledgement (%d s).",
            CLIENTS,
            baselineSeconds));
    // Warm up before measuring.
    TimeUnit.SECONDS.sleep(1);
    begin("before");
    TimeUnit.SECONDS.sleep(baselineSeconds);
  }

  /** Moves slots from the first master to the second. */
  private void move(DemoCluster cluster) throws IOException, InterruptedException {
    DemoCluster.Node target = cluster.master(1);
    String last = Integer.toString(slots - 1);
    screen.println(
        format(ROOT, "4. Migrate %d slots to another master, by sending it this command:", slots));
    screen.println("   CLUSTER MIGRATION IMPORT 0 " + last);
    begin("during slot migration");
    long began = System.nanoTime();
    try (RespConnection node = target.connect()) {
      String id = node.call("CLUSTER", "MIGRATION", "IMPORT", "0", last);
      String state = "";
      while (!state.equals("completed")) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        node.send("CLUSTER", "MIGRATION", "STATUS", "ID", id);
        List<?> fields = (List<?>) ((List<?>) node.value()).getFirst();
        state = field(fields, "state");
        if (state.equals("failed") || state.equals("canceled")) {
          throw new IOException("slot migration failed: " + field(fields, "last_error"));
        }
        if (state.equals("completed")) {
          screen.println(
              format(
                  ROOT,
                  "   Migrated in %.1f s. Writes to these slots paused for %s ms; other"
                      + " writes did not pause.",
                  secondsSince(began),
                  field(fields, "write_pause_ms")));
        }
      }
    }
    DemoCluster.awaitCaughtUp(target, cluster.replica(1));
  }

  private static String field(List<?> fields, String name) {
    return String.valueOf(fields.get(fields.indexOf(name) + 1));
  }

  /** Kills the master that received the slots, then restarts it. */
  private void replaceMaster(DemoCluster cluster) throws IOException, InterruptedException {
    DemoCluster.Node master = cluster.master(1);
    DemoCluster.Node replica = cluster.replica(1);
    screen.println("5. Kill the master that received the slots (SIGKILL).");
    begin("during failover");
    long killed = System.nanoTime();
    master.kill();
    DemoCluster.await(
        "no replica was promoted to master",
        () -> replica.replication().text("role").equals("master"));
    screen.println(
        format(
            ROOT,
            "   The other nodes marked it as failed and elected its replica in %.1f s.",
            secondsSince(killed)));
    TimeUnit.SECONDS.sleep(1);
    screen.println("6. Restart the killed node: it rejoins as a replica of the new master.");
    begin("after failover");
    cluster.restart(master);
    DemoCluster.await(
        "the restarted node does not replicate from the new master",
        () -> {
          InfoText replication = master.replication();
          return replication.text("role").equals("slave")
              && replication.text("master_link_status").equals("up");
        });
    screen.println("   " + replica.replication().text("last_resync"));
    TimeUnit.SECONDS.sleep(1);
  }

  private boolean result() throws InterruptedException {
    screen.println("7. Stop the clients and read every account.");
    screen.println("");
    screen.println("Result");
    screen.println(format(ROOT, "   %-29s %10s %12s %12s", "deposits", "number", "p99", "longest"));
    for (Phase phase : phases) {
      Histogram all = phase.all();
      screen.println(
          format(
              ROOT,
              "   %-29s %10d %9.2f ms %9.2f ms",
              phase.name(),
              all.getTotalCount(),
              all.getValueAtPercentile(99) / 1e6,
              all.getMaxValue() / 1e6));
    }
    long acknowledged = 0;
    long lost = 0;
    for (Depositor depositor : depositors) {
      acknowledged += depositor.deposits();
      lost += depositor.lost();
    }
    screen.println(format(ROOT, "   %-29s %10d", "acknowledged by a replica", acknowledged));
    screen.println(format(ROOT, "   %-29s %10d", "of which lost", lost));
    screen.println("");
    boolean passed = lost == 0 && acknowledged > 0;
    screen.println(
        passed
            ? "PASSED: every acknowledged deposit survived the slot migration and the failover."
            : "FAILED: deposits that a replica had acknowledged were lost.");
    return passed;
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
