package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.PrimitiveIterator;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Migrate slots to another master while clients write to all slots.")
final class SlotMove implements Callable<Integer> {
  private static final int POLL_MILLIS = 100;
  private static final long DELETED_NANOS_MAX = TimeUnit.MINUTES.toNanos(2);
  private static final BigInteger DATABASE_0 = digestOfDatabase0();

  @Option(names = "--slots", description = "Number of slots to migrate.", defaultValue = "8192")
  private int slots;

  @Option(
      names = "--gigabytes",
      description = "Size of the data in those slots.",
      defaultValue = "2")
  private double gigabytes;

  @Option(names = "--value-bytes", description = "Value size in bytes.", defaultValue = "1000")
  private int valueBytes;

  @Option(
      names = "--hash-fields",
      description = "Number of fields in one hash that is also migrated.",
      defaultValue = "3000000")
  private long hashFields;

  @Option(names = "--rate", description = "Writes per second.", defaultValue = "30000")
  private double rate;

  @Option(
      names = "--undisturbed-seconds",
      description = "Seconds of undisturbed baseline measurement.",
      defaultValue = "20")
  private double undisturbedSeconds;

  @Option(
      names = "--kill-after",
      paramLabel = "SECONDS",
      description =
          "Kill and restart the source this long after the migration starts; 0 means never."
              + " Millrace only, with appendfsync always.",
      defaultValue = "0")
  private double killAfterSeconds;

  @Option(
      names = "--redis-cli",
      description = "The redis-cli executable that migrates the slots on Redis.",
      defaultValue = "redis-cli")
  private String redisCli = "redis-cli";

  @Mixin private final Contest contest;

  SlotMove(Contender millrace) {
    contest = new Contest(millrace);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    contest.requirePositive("--slots", slots);
    if (slots > ClusterNodes.SLOTS) {
      throw contest.usageError("a cluster has only " + ClusterNodes.SLOTS + " slots");
    }
    contest.requirePositive("--gigabytes", gigabytes);
    contest.requirePositive("--value-bytes", valueBytes);
    contest.requirePositive("--rate", rate);
    contest.requirePositive("--undisturbed-seconds", undisturbedSeconds);
    List<Contender> contenders =
        killAfterSeconds > 0
            ? List.of(
                contest
                    .millrace()
                    .with("Millrace, killed", Contest.directive("appendfsync", "always")))
            : contest.contenders(contest.redis());
    Table table = new Table();
    for (int i = 0; i < contenders.size(); i++) {
      table.contender(contenders.get(i).title());
      // Millrace is the first contender.
      measure(contenders.get(i), i == 0 ? this::migrateAtomically : this::keyByKey, table);
    }
    contest.print(
        table.markdown(
            String.format(
                Locale.ROOT,
                "%,d of %,d slots migrate with %,d keys of %d bytes and a hash of %,d"
                    + " fields, under %,.0f writes/s to all slots. Latency is measured from each"
                    + " write's scheduled time until the node that then owns the key acknowledges"
                    + " it.",
                slots,
                ClusterNodes.SLOTS,
                keys(),
                valueBytes,
                hashFields,
                rate)));
    return 0;
  }

  private long keys() {
    return Math.max(1, (long) (gigabytes * 1e9 / valueBytes));
  }

  /** A method of migrating slots to the second node. */
  @FunctionalInterface
  private interface Migration {
    /**
     * Migrates the slots.
     *
     * @return how long writes to the slots were paused, as text for the result table
     */
    String move(List<MeasuredServer> nodes) throws IOException, InterruptedException;
  }

  private void measure(Contender contender, Migration migration, Table table)
      throws IOException, InterruptedException {
    Contender withDebug =
        contender.with(contender.title(), Contest.directive("enable-debug-command", "local"));
    List<MeasuredServer> nodes = new ArrayList<>();
    try {
      nodes.add(contest.start(ClusterNodes.of(withDebug)));
      nodes.add(contest.start(ClusterNodes.of(withDebug)));
      ClusterNodes.assignSlots(nodes.getFirst());
      ClusterNodes.join(nodes.getFirst(), nodes.getLast());
      fill(nodes.getFirst());
      BigInteger before = digest(nodes);
      try (SlotWriters writers =
          new SlotWriters(nodes.stream().map(MeasuredServer::port).toList(), rate)) {
        sleep(undisturbedSeconds);
        writers.latencies(); // discard the JIT warm-up period
        sleep(undisturbedSeconds);
        Histogram undisturbed = writers.latencies();
        contest.log("%s: migrating the slots", contender.title());
        long start = System.nanoTime();
        String pauseMillis = migration.move(nodes);
        table.decimal("duration, s", (System.nanoTime() - start) / 1e9);
        report(undisturbed, writers.latencies(), table);
        table.put("writes to these slots paused, ms", pauseMillis);
        table.count(
            "keys written meanwhile, each with its last acknowledged value", writers.drain());
      }
      contest.log("%s: comparing the datasets", contender.title());
      awaitDigest(nodes, before);
      table.put("the dataset, before and after", "equal");
    } finally {
      nodes.forEach(MeasuredServer::close);
    }
  }

  private static void report(Histogram undisturbed, Histogram moving, Table table) {
    for (double percentile : List.of(50.0, 99.0, 99.9, 100.0)) {
      String name =
          percentile == 100 ? "longest" : "p" + Double.toString(percentile).replace(".0", "");
      table.decimal(name + " undisturbed, ms", undisturbed.getValueAtPercentile(percentile) / 1e3);
      table.decimal(
          name + " during the migration, ms", moving.getValueAtPercentile(percentile) / 1e3);
    }
  }

  private static void sleep(double seconds) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep((long) (seconds * 1000));
  }

  /** Writes the keys and the large hash, all in slots that will be migrated. */
  private void fill(MeasuredServer source) throws IOException {
    contest.log("%s: writing %,d keys", source.name(), keys());
    String value = Contest.value(valueBytes);
    PrimitiveIterator.OfLong numbers =
        LongStream.iterate(0, i -> i + 1).filter(i -> moves("key:" + i)).iterator();
    String hash =
        "hash:"
            + LongStream.iterate(0, i -> i + 1)
                .filter(i -> moves("hash:" + i))
                .findFirst()
                .orElseThrow();
    try (PlainClient client = new PlainClient(source.port())) {
      client.fill(keys(), i -> PlainClient.command("SET", "key:" + numbers.nextLong(), value));
      client.fill(hashFields, i -> PlainClient.command("HSET", hash, "field:" + i, "value:" + i));
    }
  }

  private boolean moves(String key) {
    return ClusterNodes.slot(key) < slots;
  }

  /** Migrates with CLUSTER MIGRATION, killing the source midway if {@code --kill-after} is set. */
  private String migrateAtomically(List<MeasuredServer> nodes)
      throws IOException, InterruptedException {
    int target = nodes.getLast().port();
    cli(target, "cluster", "migration", "import", "0", Integer.toString(slots - 1));
    if (killAfterSeconds > 0) {
      sleep(killAfterSeconds);
      contest.log("killing the source while it is %s", status(target, "state"));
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
  private String status(int target, String field) throws IOException, InterruptedException {
    List<String> lines = cli(target, "cluster", "migration", "status", "all").lines().toList();
    return lines.get(lines.indexOf(field) + 1);
  }

  /** Migrates with {@code redis-cli --cluster reshard}, which works on any cluster. */
  private String keyByKey(List<MeasuredServer> nodes) throws IOException, InterruptedException {
    int source = nodes.getFirst().port();
    run(
        "--cluster",
        "reshard",
        "127.0.0.1:" + source,
        "--cluster-from",
        cli(source, "cluster", "myid"),
        "--cluster-to",
        cli(nodes.getLast().port(), "cluster", "myid"),
        "--cluster-slots",
        Integer.toString(slots),
        "--cluster-yes");
    return "";
  }

  private String cli(int port, String... words) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("-p", Integer.toString(port)));
    arguments.addAll(List.of(words));
    return run(arguments.toArray(String[]::new));
  }

  /** Runs redis-cli and returns its trimmed output. */
  private String run(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(redisCli));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(
          command + " failed: " + output.substring(Math.max(0, output.length() - 1000)));
    }
    return output.strip();
  }

  /**
   * Waits until the keys of all nodes together have the expected digest. This can take a while,
   * because the source node deletes the migrated keys asynchronously.
   */
  private static void awaitDigest(List<MeasuredServer> nodes, BigInteger wanted)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + DELETED_NANOS_MAX;
    BigInteger found = digest(nodes);
    while (!found.equals(wanted)) {
      if (System.nanoTime() > deadline) {
        throw new IOException(
            "the digest was " + wanted.toString(16) + " and is " + found.toString(16));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      found = digest(nodes);
    }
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
      try (PlainClient client = new PlainClient(node.port())) {
        BigInteger digest = new BigInteger(client.call("DEBUG DIGEST"), 16);
        all = digest.signum() == 0 ? all : all.xor(digest).xor(DATABASE_0);
      }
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
