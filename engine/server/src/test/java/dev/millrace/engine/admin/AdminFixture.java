package dev.millrace.engine.admin;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.acl.AccessControl;
import dev.millrace.engine.admin.clients.ClientCommands;
import dev.millrace.engine.admin.clients.ConnectionCommands;
import dev.millrace.engine.admin.debug.DebugActions;
import dev.millrace.engine.admin.debug.DebugCommands;
import dev.millrace.engine.admin.info.ClientsInfo;
import dev.millrace.engine.admin.info.CommandsInfo;
import dev.millrace.engine.admin.info.FakeStatus;
import dev.millrace.engine.admin.info.InfoCommand;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.admin.info.InfoSections;
import dev.millrace.engine.admin.info.KeyspaceInfo;
import dev.millrace.engine.admin.info.MemoryInfo;
import dev.millrace.engine.admin.info.MemoryPeak;
import dev.millrace.engine.admin.info.PersistenceInfo;
import dev.millrace.engine.admin.info.ReplicationInfo;
import dev.millrace.engine.admin.info.ServerInfo;
import dev.millrace.engine.admin.info.StatsInfo;
import dev.millrace.engine.admin.latency.LatencyCommands;
import dev.millrace.engine.admin.latency.LatencyMonitor;
import dev.millrace.engine.admin.latency.Slowlog;
import dev.millrace.engine.admin.latency.SlowlogCommands;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.command.SideBySide;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigLoader;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.ServerArguments;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.pipeline.Statistics;
import dev.millrace.engine.pubsub.Messaging;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.tracking.Tracking;
import dev.millrace.engine.tracking.TrackingCommands;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs admin commands against both a real Redis and Millrace's command handlers. The server behind
 * those handlers is a stub. It does not carry out the requested actions, and only records them in
 * {@link #requested}.
 *
 * <p>Owned by: the test's thread.
 */
final class AdminFixture implements AutoCloseable {
  private static final String[] OPTIONS = {
    "--enable-debug-command", "yes", "--enable-protected-configs", "yes", "--loglevel", "warning"
  };

  final Config config = new Config();
  final Clients clients = new Clients();
  final List<String> requested = new ArrayList<>();
  final SideBySide both;
  final Slowlog slowlog;
  final LatencyMonitor latency;

  Persistence.Outcome answer = Persistence.Outcome.STARTED;
  private final DumpPayload payload = new DumpPayload();
  private final SlabAllocator names = new SlabAllocator();
  private final Messaging messaging;
  private final Tracking tracking;
  private final AccessControl access;

  AdminFixture() {
    this(2);
  }

  AdminFixture(int sessions, String... more) {
    List<String> options = new ArrayList<>(List.of(OPTIONS));
    options.addAll(List.of(more));
    both = new SideBySide(RealRedis.start(options.toArray(new String[0])), "", 1, sessions);
    try {
      // Disable persistence in Millrace, because RealRedis disables it in Redis.
      options.addAll(List.of("--save", "", "--appendonly", "no"));
      new ConfigLoader(config, "Millrace")
          .load(ServerArguments.parse(options), new ByteArrayInputStream(new byte[0]));
    } catch (dev.millrace.engine.config.ConfigFileException e) {
      throw new AssertionError(e);
    }
    CommandRunner runner = both.runner();
    slowlog = new Slowlog(config, runner::nowMillis, runner.call());
    latency = new LatencyMonitor(config.server, runner::nowMillis);
    FakeStatus status = new FakeStatus();
    MemoryPeak peak = new MemoryPeak(status, runner::nowMillis);
    messaging = new Messaging(names, clients, config, () -> runner.nowMillis() * 1000);
    tracking =
        new Tracking(
            names,
            clients,
            runner.call(),
            messaging.outbox(),
            config.network.trackingTableMaxKeys::value,
            new SplittableRandom(1));
    access =
        new AccessControl(
            config.server,
            runner.table(),
            names,
            clients,
            messaging.pubSub(),
            runner::nowMillis,
            client -> "");
    config.server.requirepass.onChange(access::applyRequirepass);
    Statistics statistics = new Statistics();
    Keyspace keyspace = runner.keyspace();
    StatsInfo stats =
        new StatsInfo(status, statistics, keyspace, messaging, tracking, access, slowlog, config);
    List<InfoSection> sections =
        new ArrayList<>(new CommandsInfo(config, runner.table(), statistics, latency).sections());
    sections.addAll(
        List.of(
            new ServerInfo(config, status, runner::nowMillis).section(),
            new ClientsInfo(config, status, clients, tracking, runner.call()).section(),
            new MemoryInfo(status, peak, keyspace, config, () -> 0).section(),
            new PersistenceInfo(
                    status,
                    status::loading,
                    keyspace,
                    runner::nowMillis,
                    config.server.redisVersion.value())
                .section(),
            stats.section(),
            new ReplicationInfo(status, config.replication).section(),
            new KeyspaceInfo(keyspace, config.server.redisVersion.value()).section()));
    runner
        .table()
        .addAll(
            new ConnectionCommands(
                access, "7.0.15", Mode.STANDALONE, () -> false, messaging::forget),
            new ClientCommands(
                clients,
                new TrackingCommands(tracking, clients),
                name -> access.find(name) != null),
            new ConfigCommands(
                config,
                clients,
                new Inline(),
                List::of,
                List.of(stats::reset, latency::reset, peak::reset),
                () -> false),
            new CommandCommands(runner.table()),
            new ServerCommands(() -> runner.nowMillis() * 1000, "Millrace"),
            new PersistenceCommands(new FakePersistence(), new FakeLifecycle(), clients, null),
            new DebugCommands(
                Environment.SYSTEM,
                config,
                clients,
                new FakeActions(),
                payload,
                call -> call.reply().ok(),
                null),
            new SlowlogCommands(slowlog),
            new LatencyCommands(latency, runner.table()),
            new MemoryCommands(status, peak),
            new InfoCommand(() -> InfoSections.inOrder(config, List.of(), sections)));
  }

  /**
   * Runs one command per line, with arguments separated by '|'. Replies must match byte for byte.
   */
  void same(int client, String lines) {
    for (String line : lines.strip().split("\n")) {
      both.same(client, (Object[]) line.strip().split("\\|", -1));
    }
  }

  @Override
  public void close() {
    both.close();
    messaging.close();
    tracking.close();
    access.close();
    names.close();
    payload.close();
  }

  private static final class Inline implements OffExecutor {
    @Override
    public <T> void run(Callable<T> work, BiConsumer<@Nullable T, @Nullable Exception> then) {
      T result;
      try {
        result = work.call();
      } catch (Exception failure) {
        then.accept(null, failure);
        return;
      }
      then.accept(result, null);
    }
  }

  private final class FakePersistence implements Persistence {
    @Override
    public Outcome saveInForeground(Consumer<Boolean> ended) {
      return save(true, ended);
    }

    @Override
    public Cancelled cancelSave() {
      return Cancelled.NOTHING;
    }

    @Override
    public Outcome save(boolean mayWait, Consumer<Boolean> ended) {
      requested.add("save " + mayWait);
      return answer;
    }

    @Override
    public Outcome takeBase() {
      requested.add("base");
      return answer;
    }

    @Override
    public long lastSaveMillis() {
      return 0;
    }
  }

  private final class FakeLifecycle implements Lifecycle {
    @Override
    public void shutdown(Shutdown how, Consumer<String> failed) {
      requested.add("shutdown " + how);
    }

    @Override
    public boolean isShuttingDown() {
      return false;
    }

    @Override
    public boolean abortShutdown() {
      return false;
    }
  }

  private final class FakeActions implements DebugActions {
    @Override
    public void cron(boolean on) {}

    @Override
    public void populated() {}

    @Override
    public void reload(
        boolean save, boolean flush, boolean merge, Consumer<@Nullable String> ended) {
      requested.add("reload " + save + " " + flush);
      ended.accept(null);
    }

    @Override
    public void loadAof(Consumer<@Nullable String> ended) {
      requested.add("loadLog");
      ended.accept(null);
    }

    @Override
    public void changeReplicationId() {
      requested.add("changeReplicationId");
    }

    @Override
    public void unrestrictedScripts(boolean on) {}

    @Override
    public void activeExpiry(boolean on) {
      requested.add("activeExpiry " + on);
    }
  }
}
