package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Connection;
import dev.millrace.engine.simulation.Writes;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Models the behaviour of redis-server that Sentinels, replicas and writers can observe. */
final class SimulatedRedis extends Machine {
  static final int PORT = 6379;

  final Writes writes;
  final Replication replication = new Replication(this);
  final Set<RedisSession> clients = new LinkedHashSet<>();
  int priority = 100;
  boolean announced = true;

  /** Whether REPLICAOF and INFO identify this server by host name rather than by IP address. */
  boolean announcesName;

  /** Models replica-serve-stale-data. If false, a disconnected replica rejects most commands. */
  boolean servesStaleData = true;

  @Nullable String password;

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

  SimulatedRedis(Network network, String name, Writes writes) {
    super(network, name, PORT);
    this.writes = writes;
  }

  /** Starts the server as a replica, and saves that role in its configuration. */
  void startAsReplicaOf(SimulatedRedis master) {
    savedMaster = master.announcedHost();
    savedMasterPort = master.port;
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
    tick();
  }

  private void tick() {
    replication.tick();
    after(1000, this::tick);
  }

  /** Simulates loading a dataset, during which most commands get LOADING. */
  void load(Runnable then) {
    loading = true;
    after(
        10 + network.random.nextInt(300),
        () -> {
          loading = false;
          then.run();
        });
  }

  @Override
  Socket.Handler accept(Socket socket) {
    RedisSession session = new RedisSession(this, socket);
    clients.add(session);
    return session;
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
        client.push(push);
        count++;
      }
    }
    return count;
  }

  void authenticate(Connection connection) {
    if (password != null) {
      connection.send(List.of("AUTH", password), ignored -> {});
    }
  }

  String announcedHost() {
    return announcesName ? name : address;
  }

  String newId() {
    StringBuilder id = new StringBuilder(40);
    while (id.length() < 40) {
      id.append(Long.toHexString(network.random.nextLong() | Long.MIN_VALUE));
    }
    return id.substring(0, 40);
  }

  String info() {
    StringBuilder text = new StringBuilder(900);
    text.append("# Server\r\nrun_id:").append(runId);
    text.append("\r\nconfig_file:/etc/").append(name).append(".conf");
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
    return name + " at " + address + state + " " + replication;
  }
}
