package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.net.BindName;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.ModelProcess;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Models the behaviour of redis-server that Sentinels, replicas and writers can observe. */
final class SimulatedRedis extends ModelProcess {
  static final String PASSWORD = "secret";

  final Writes writes;
  final Replication replication = new Replication(this);
  final Set<RedisSession> clients = new LinkedHashSet<>();
  int priority = 100;
  boolean announced = true;

  /** Whether REPLICAOF and INFO identify this server by host name rather than by IP address. */
  boolean announcesName;

  /** Models replica-serve-stale-data. If false, a disconnected replica rejects most commands. */
  boolean servesStaleData = true;

  boolean needsPassword;

  /** Models appendonly yes: a restart keeps the data but loses the replication ID and offset. */
  boolean appendOnly;

  /** Whether a long-running script blocks the server. */
  boolean busy;

  /** Whether writes are paused for a FAILOVER. */
  boolean holdsWrites;

  private String runId = "";
  private boolean loading;
  private boolean keptData;
  private String savedMaster = "";
  private int savedMasterPort;

  SimulatedRedis(World world, String name, Writes writes) {
    super(world, name);
    this.writes = writes;
  }

  /** Starts the server as a replica, and saves that role in its configuration. */
  void startAsReplicaOf(SimulatedRedis master) {
    savedMaster = master.announcedHost();
    savedMasterPort = Host.PORT;
    start();
  }

  void startWithoutData() {
    keptData = false;
    start();
  }

  @Override
  protected void onStart() {
    runId = newId();
    busy = false;
    holdsWrites = false;
    clients.clear();
    replication.start(keptData, appendOnly, savedMaster, savedMasterPort);
    keptData = true;
    load(() -> {});
    spawn(this::listen);
    spawn(() -> {
      while (true) {
        replication.tick();
        world.sleep(Duration.ofSeconds(1));
      }
    });
  }

  private void listen() throws IOException {
    ServerSocket port = network().listen(new BindName("*", List.of()), Host.PORT);
    while (true) {
      RedisSession session = new RedisSession(this, new Link(port.accept()));
      clients.add(session);
      spawn(session::serve);
    }
  }

  void after(long millis, Runnable work) {
    spawn(() -> {
      world.sleep(Duration.ofMillis(millis));
      work.run();
    });
  }

  long clock() {
    return host.currentTimeMillis();
  }

  void trace(String event) {
    world.trace(host + " " + event);
  }

  /** Simulates loading a dataset, during which most commands get LOADING. */
  void load(Runnable then) {
    loading = true;
    after(
        10 + world.random().nextInt(300),
        () -> {
          loading = false;
          then.run();
        });
  }

  /** Returns the LOADING or BUSY error if the server is in that state, otherwise null. */
  @Nullable String refusal() {
    if (loading) {
      return "LOADING Redis is loading the dataset in memory";
    }
    if (busy) {
      return "BUSY Redis is busy running a script. You can only call SCRIPT KILL.";
    }
    return null;
  }

  boolean isStale() {
    return !servesStaleData && !replication.isMaster() && !replication.linkUp();
  }

  /** Simulates CONFIG REWRITE by persisting the current master. */
  void saveConfiguration() {
    savedMaster = replication.masterHost();
    savedMasterPort = replication.masterPort();
  }

  /** Delivers a message to all local subscribers and returns their number. */
  int publish(String channel, String message) {
    Reply push =
        new Reply.Items(
            List.of(new Reply.Text("message"), new Reply.Text(channel), new Reply.Text(message)));
    int count = 0;
    for (RedisSession client : clients) {
      if (client.subscribed) {
        client.send(push);
        count++;
      }
    }
    return count;
  }

  String announcedHost() {
    return announcesName ? host.name() : host.address();
  }

  String newId() {
    StringBuilder id = new StringBuilder(40);
    while (id.length() < 40) {
      id.append(Long.toHexString(world.random().nextLong() | Long.MIN_VALUE));
    }
    return id.substring(0, 40);
  }

  String info() {
    StringBuilder text = new StringBuilder(900);
    text.append("# Server\r\nrun_id:").append(runId);
    text.append("\r\nconfig_file:/etc/").append(host.name()).append(".conf");
    text.append("\r\n\r\n# Persistence\r\nloading:").append(loading ? 1 : 0);
    text.append("\r\n\r\n# Replication\r\n");
    replication.info(text);
    text.append("\r\n# Keyspace\r\n");
    int keys = writes.size(replication.dataset());
    if (keys > 0) {
      text.append("db0:keys=").append(keys).append(",expires=0,avg_ttl=0\r\n");
    }
    return text.toString();
  }

  @Override
  public String toString() {
    String state = isResponsive() ? "" : " (gone)";
    return host + " at " + host.address() + state + " " + replication;
  }
}
