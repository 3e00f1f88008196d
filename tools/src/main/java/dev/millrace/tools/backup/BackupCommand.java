package dev.millrace.tools.backup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.tools.aof.BackupOwner;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.backup.source.Lineage;
import dev.millrace.tools.backup.source.NamedServers;
import dev.millrace.tools.backup.source.NoMasterException;
import dev.millrace.tools.backup.source.Topology;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.Destination;
import dev.millrace.tools.backup.target.DestinationOptions;
import dev.millrace.tools.backup.target.RetentionOptions;
import dev.millrace.tools.backup.target.Trouble;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code millrace backup}: copies a server's dataset, then follows its stream until stopped. */
@Command(
    name = "backup",
    description = {
      "Back up a server continuously: copy its dataset, then follow its replication stream until"
          + " stopped, so that the backup lags by less than a second in a directory, and by about"
          + " 10 s in a bucket. A restarted backup resumes where it stopped. Works with Millrace,"
          + " Redis and Valkey, and keeps no dataset in memory.",
      "`millrace restore` and `history` read the backup; a Millrace server can start from a copy of"
          + " it, and `restore --for-redis` writes a directory for Redis or Valkey."
    },
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class BackupCommand implements Callable<Integer> {
  private static final long CHECK_MILLIS = 50;
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final PrintWriter out;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "HOST:PORT",
      description =
          "A master, a replica, a cluster node, a Sentinel or a voter; also as a redis:// or"
              + " rediss:// URL. Separate several nodes, Sentinels or voters by commas.")
  private String servers = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "DIR",
      description = "The backup's own directory, new or existing." + LocationOptions.OR_BUCKET)
  private @Nullable String data;

  @Option(
      names = "--once",
      description =
          "Exit once the backup has caught up with the offset the server had at the start.")
  private boolean once;

  @Option(
      names = "--master-name",
      paramLabel = "NAME",
      description = "The master's name at the Sentinels or voters, if they know several.")
  private String masterName = "";

  @Option(
      names = "--sentinel-password-file",
      paramLabel = "FILE",
      description = "The password of the Sentinels, if it differs from the master's.")
  private @Nullable Path sentinelPasswordFile;

  @Option(names = "--single-node", description = "In a cluster, back up only the given node.")
  private boolean singleNode;

  @Option(
      names = "--compress",
      description =
          "Receive the dataset and the stream compressed with zstd, if the server is a Millrace"
              + " without repl-compression no.")
  private boolean compress;

  @Option(
      names = "--metrics-listen",
      paramLabel = "HOST:PORT",
      description = "Serve Prometheus metrics at /metrics, without authentication.")
  private @Nullable String metricsAddress;

  @Mixin private final DeploymentOptions deployment = new DeploymentOptions();
  @Mixin private final RetentionOptions retention = new RetentionOptions();
  @Mixin private final DestinationOptions destinationOptions = new DestinationOptions();
  @Mixin private final Login login = new Login();
  @Spec private @Nullable CommandSpec spec;

  /** Keyed by shard name, which is empty outside a cluster. */
  private final Map<String, ShardBackup> backups = new ConcurrentHashMap<>();

  private final CountDownLatch stop = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);

  /** Creates the command, which prints its progress to {@code out}. */
  public BackupCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    String where = data;
    if (where == null) {
      throw new ParameterException(
          Objects.requireNonNull(spec).commandLine(), "Missing required parameters: HOST:PORT DIR");
    }
    List<Address> given = new ArrayList<>();
    for (String server : servers.split(",", -1)) {
      given.add(Address.parse(server));
    }
    BackupOwner owner = deployment.at(given, masterName);
    try (BackupMetrics metrics =
        new BackupMetrics(where, owner.name(), backups, destinationOptions.store().counts())) {
      if (metricsAddress != null) {
        metrics.listen(Address.parse(metricsAddress));
      }
      try (Destination destination = destinationOptions.open(where, this::printLine);
          Topology topology =
              new Topology(loginOfGiven(), given, masterName, !singleNode, destination)) {
        backUp(given, owner, destination, topology);
      }
    } finally {
      ended.countDown();
    }
    return CommandLine.ExitCode.OK;
  }

  private Login loginOfGiven() {
    return sentinelPasswordFile == null ? login : login.withPasswordFile(sentinelPasswordFile);
  }

  /** Asks an earlier writer's server, which gets a password only if our own servers name it. */
  private @Nullable Lineage lineageAt(String recorded, List<Address> given, Destination destination)
      throws IOException {
    DeploymentOptions.Contact contact = DeploymentOptions.contactOf(recorded, given.getFirst());
    if (contact == null) {
      return null;
    }
    NamedServers named = new NamedServers(given, loginOfGiven(), login);
    Login ofServers = login.onlyFor(named::contains);
    List<Address> earlier = List.of(contact.address());
    String name = contact.masterName();
    try {
      return new Topology(
              loginOfGiven().onlyFor(named::contains), earlier, name, !singleNode, destination)
          .lineageOfGroup(ofServers);
    } catch (IOException e) {
      if (sentinelPasswordFile == null) {
        throw e;
      }
      // The earlier writer may have been given the server instead of its Sentinels.
      return new Topology(ofServers, earlier, name, !singleNode, destination)
          .lineageOfGroup(ofServers);
    }
  }

  private void backUp(
      List<Address> given, BackupOwner owner, Destination destination, Topology topology)
      throws IOException, InterruptedException {
    new Ownership(
            destination,
            owner,
            deployment.replaced(),
            () -> awaitMaster(() -> topology.lineage(login)),
            recorded -> lineageAt(recorded, given, destination))
        .acquire(!once, this::printLine);
    awaitMaster(() -> {
      topology.refresh();
      return topology;
    });
    Thread atExit = Thread.ofPlatform().unstarted(this::stopAndWait);
    Runtime.getRuntime().addShutdownHook(atExit);
    Map<String, Future<?>> running = new HashMap<>();
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofPlatform().name("backup").factory())) {
      try {
        supervise(topology, destination, threads, running);
      } finally {
        if (stop.getCount() > 0) {
          Runtime.getRuntime().removeShutdownHook(atExit);
        }
        stop.countDown();
      }
    }
    // When a shard's backup stops, it stores the last bytes that it received. Report any failure to
    // do so.
    for (Future<?> shard : running.values()) {
      if (shard.state() == Future.State.FAILED) {
        printLine("the backup lacks the last writes: " + Trouble.describe(shard.exceptionNow()));
      }
    }
    if (!once) {
      recordLastMoves(topology);
    }
  }

  /** Keys may have left the stored shards since the last poll, and a restore has to know that. */
  private void recordLastMoves(Topology topology) {
    try {
      if (topology.isCluster()) {
        topology.refreshAtEnd();
      }
    } catch (IOException e) {
      printLine("cannot check whether slots have just moved: " + FileErrors.of(e));
    }
  }

  /**
   * A query to the servers. It throws {@link NoMasterException} if there is currently no master.
   */
  @FunctionalInterface
  private interface Lookup<T> {
    T run() throws IOException;
  }

  /** Retries a lookup until a master exists, for example until the first election has finished. */
  private <T> T awaitMaster(Lookup<T> lookup) throws IOException {
    Trouble trouble = new Trouble(this::printLine);
    while (true) {
      try {
        return lookup.run();
      } catch (NoMasterException e) {
        if (once || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        trouble.report(e.getMessage() + "; retrying every second");
        LockSupport.parkNanos(REFRESH_NANOS);
      }
    }
  }

  /** Keeps one {@link ShardBackup} running for each master. */
  private void supervise(
      Topology topology,
      Destination destination,
      ExecutorService threads,
      Map<String, Future<?>> running)
      throws IOException, InterruptedException {
    BackupPlan plan = new BackupPlan(login, retention, once, compress, stop);
    if (topology.isCluster()) {
      printLine("this is a cluster: backing up " + topology.shards().size() + " shards");
    }
    long refreshedNanos = System.nanoTime();
    String lastError = "";
    do {
      for (String shard : topology.shards()) {
        if (!running.containsKey(shard)) {
          Consumer<String> report = line -> printLine(shard.isEmpty() ? line : shard + ": " + line);
          BackupTarget target = destination.target(shard, report);

          ShardBackup backup = new ShardBackup(plan, topology.sourceOf(shard), target, report);
          backups.put(shard, backup);
          running.put(
              shard,
              threads.submit(() -> {
                backup.run();
                return shard;
              }));
        }
      }
      destination.requireOwned();
      boolean allDone = running.values().stream().allMatch(Future::isDone);
      for (Future<?> shard : running.values()) {
        // With --once, let the other shards finish before reporting the failure.
        if (shard.state() == Future.State.FAILED && (allDone || !once)) {
          throw new IOException(Trouble.describe(shard.exceptionNow()), shard.exceptionNow());
        }
      }
      if (once && allDone) {
        recordLastMoves(topology);
        if (running.keySet().containsAll(topology.shards())) {
          return;
        }
      }
      if (!once
          && (topology.takeRefreshRequest()
              || System.nanoTime() - refreshedNanos >= REFRESH_NANOS)) {
        running.values().removeIf(shard -> shard.state() == Future.State.SUCCESS);
        backups.keySet().retainAll(running.keySet());
        lastError = refresh(topology, lastError);
        refreshedNanos = System.nanoTime();
      }
    } while (!stop.await(CHECK_MILLIS, TimeUnit.MILLISECONDS));
  }

  private String refresh(Topology topology, String lastError) {
    try {
      topology.refresh();
      return "";
    } catch (IOException e) {
      if (lastError.isEmpty()) {
        printLine(
            "cannot update the topology, continuing with the last known master: "
                + FileErrors.of(e));
      }
      return FileErrors.of(e);
    }
  }

  /** The shutdown hook: delays the JVM's exit until all received data is durable. */
  private void stopAndWait() {
    stop.countDown();
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void printLine(String line) {
    out.println(line);
    out.flush();
  }
}
