package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Percentile;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Programs;
import dev.millrace.bench.servers.Time;
import java.io.IOException;
import java.math.BigInteger;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures migrating a master's whole dataset to another master under write load. Millrace uses
 * CLUSTER MIGRATION, and Redis uses redis-cli. Verifies that the combined dataset is unchanged and
 * that no acknowledged write is lost.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "move",
    description = "Migrate slots to another master while clients write to all slots.")
final class SlotMove extends ReplicationCommand {
  private static final int POLL_MILLIS = 100;
  private static final int DELETED_SECONDS_MAX = 120;
  private static final BigInteger DATABASE_0 = digestOfDatabase0();

  @Option(names = "--slots", description = "Number of slots to migrate.")
  private int slots = 8192;

  @Option(names = "--gigabytes", description = "Size of the data in those slots.")
  private double gigabytes = 2;

  @Option(names = "--value-bytes", description = "Value size in bytes.")
  private int valueBytes = 1000;

  @Option(names = "--hash-fields", description = "Fields of one hash that is also migrated.")
  private long hashFields = 3_000_000;

  @Option(names = "--rate", description = "Writes per second.")
  private double rate = 30_000;

  @Option(names = "--undisturbed-seconds", description = "Duration of the baseline measurement.")
  private double undisturbedSeconds = 20;

  @Option(
      names = "--kill-after",
      paramLabel = "SECONDS",
      description =
          "Kill and restart the source this long after the migration starts; 0 means never."
              + " Millrace only, with appendfsync always.")
  private double killAfterSeconds = 0;

  @Option(names = "--redis-cli", description = "The redis-cli that migrates a peer's slots.")
  private String redisCli = "redis-cli";

  SlotMove() {
    super("millrace", "redis7");
  }

  @Override
  protected void readOptions() {
    requirePositive("--slots", "--gigabytes", "--value-bytes", "--rate", "--undisturbed-seconds");
    require(slots <= ClusterNodes.SLOTS, "a cluster has only " + ClusterNodes.SLOTS + " slots");
  }

  @Override
  protected String report() {
    return table.markdown(
        format(
            "%,d of %,d slots migrate with %,d keys of %d bytes and a hash of %,d fields, under %,.0f"
                + " writes/s to all slots. Latency is measured from each write's scheduled time until"
                + " the node that then owns the key acknowledges it.",
            slots, ClusterNodes.SLOTS, keys(), valueBytes, hashFields, rate));
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    Contender killed = millrace().with("Millrace, killed", List.of("--appendfsync", "always"));
    inTurn(killAfterSeconds > 0 ? List.of(killed) : lineup.all(), this::measure);
  }

  private long keys() {
    return Math.max(1, (long) (gigabytes * 1e9 / valueBytes));
  }

  private void measure(Contender contender, Resources resources)
      throws IOException, InterruptedException {
    Contender node = ClusterNodes.of(contender.with(List.of("--enable-debug-command", "local")));
    RunningServer source = start(node, BENCHMARK_SETTINGS, resources);
    List<MeasuredServer> nodes = new ArrayList<>(List.of(source.process(), source.startEmpty()));
    // The source may have been restarted.
    resources.add(() -> nodes.getFirst().kill());
    fill(source.process());
    BigInteger before = digest(nodes);
    try (SlotWriters writers =
        new SlotWriters(nodes.stream().map(MeasuredServer::port).toList(), rate)) {
      Time.sleep(undisturbedSeconds);
      writers.latencies(); // discard the JIT warm-up period
      Time.sleep(undisturbedSeconds);
      Histogram undisturbed = writers.latencies();
      progress.println(format("%s: migrating the slots", contender.title()));
      long start = System.nanoTime();
      String pauseMillis =
          killAfterSeconds > 0 || lineup.runsMillrace(contender)
              ? migrateAtomically(nodes)
              : keyByKey(nodes);
      Figures figures = new Figures().put("duration, s", (System.nanoTime() - start) / 1e9, 2);
      Percentile.compare(undisturbed, "the migration", writers.latencies(), figures);
      table.put(figures);
      table.put("writes to these slots paused, ms", pauseMillis);
      table.count("keys written meanwhile, each with its last acknowledged value", writers.drain());
    }
    progress.println(format("%s: comparing the datasets", contender.title()));
    // The source deletes the migrated keys asynchronously.
    Time.await(
        "an unchanged digest",
        POLL_MILLIS,
        DELETED_SECONDS_MAX,
        () -> digest(nodes).equals(before));
    table.put("the dataset, before and after", "equal");
  }

  /** Writes the keys and the large hash, all in slots that will be migrated. */
  private void fill(MeasuredServer source) throws IOException {
    progress.println(format("%s: writing %,d keys", source.name(), keys()));
    String value = ValueDraw.incompressible(valueBytes);
    PrimitiveIterator.OfLong numbers =
        LongStream.iterate(0, i -> i + 1).filter(i -> moves("key:" + i)).iterator();
    Stream<String> names = Stream.iterate(0, i -> i + 1).map(i -> "hash:" + i);
    String hash = names.filter(this::moves).findFirst().orElseThrow();
    try (PlainClient client = new PlainClient(source.port())) {
      client.fill(keys(), i -> PlainClient.command("SET", "key:" + numbers.nextLong(), value));
      client.fill(hashFields, i -> PlainClient.command("HSET", hash, "field:" + i, "value:" + i));
    }
  }

  private boolean moves(String key) {
    return ClusterNodes.slot(key) < slots;
  }

  /** Migrates with CLUSTER MIGRATION, and returns for how long writes were paused. */
  private String migrateAtomically(List<MeasuredServer> nodes)
      throws IOException, InterruptedException {
    int target = nodes.getLast().port();
    cli(target, "cluster migration import 0 " + (slots - 1));
    if (killAfterSeconds > 0) {
      Time.sleep(killAfterSeconds);
      progress.println(format("killing the source while it is %s", status(target, "state")));
      nodes.set(0, nodes.getFirst().killAndStart());
    }
    String state = status(target, "state");
    while (!state.equals("completed")) {
      if (state.matches("failed|canceled")) {
        throw new IOException("slot migration failed: " + status(target, "last_error"));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      state = status(target, "state");
    }
    return status(target, "write_pause_ms");
  }

  /**
   * Sends CLUSTER MIGRATION STATUS to the node that imports the slots, and returns one field of the
   * reply.
   */
  private String status(int target, String field) throws IOException {
    List<String> lines = cli(target, "cluster migration status all").lines().toList();
    return lines.get(lines.indexOf(field) + 1);
  }

  /** Migrates with {@code redis-cli --cluster reshard}, which works on any cluster. */
  private String keyByKey(List<MeasuredServer> nodes) throws IOException {
    String reshard =
        "--cluster reshard 127.0.0.1:%d --cluster-from %s --cluster-to %s --cluster-slots %d --cluster-yes";
    int source = nodes.getFirst().port();
    cli(
        source,
        format(
            reshard,
            source,
            nodes.getFirst().call("CLUSTER MYID"),
            nodes.getLast().call("CLUSTER MYID"),
            slots));
    return "";
  }

  private String cli(int port, String arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(redisCli));
    command.addAll(Contender.words("-h 127.0.0.1 -p " + port + " " + arguments));
    return Programs.output(new ProcessBuilder(command));
  }

  /**
   * Returns one digest for the keys of all nodes. It stays the same when keys move between nodes.
   *
   * <p>DEBUG DIGEST returns the XOR of a node's key digests and a digest of the database number.
   * This method cancels out the database number, and XORs the results of all nodes. It skips empty
   * nodes, whose digest is 0.
   */
  private static BigInteger digest(List<MeasuredServer> nodes) throws IOException {
    BigInteger all = BigInteger.ZERO;
    for (MeasuredServer node : nodes) {
      BigInteger digest = new BigInteger(node.call("DEBUG DIGEST"), 16);
      all = digest.signum() == 0 ? all : all.xor(digest).xor(DATABASE_0);
    }
    return all;
  }

  private static BigInteger digestOfDatabase0() {
    try {
      MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
      return new BigInteger(1, sha1.digest(sha1.digest(new byte[Integer.BYTES])));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
