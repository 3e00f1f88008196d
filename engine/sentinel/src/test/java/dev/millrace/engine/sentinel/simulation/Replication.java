package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.Host;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replication state of a simulated Redis: its master, its replicas, its replication IDs and its
 * offset.
 */
final class Replication {
  private static final int TIMEOUT_MILLIS = 20_000;
  private static final int PING_PERIOD_MILLIS = 5_000;
  private static final String NO_ID = "0".repeat(40);

  private final SimulatedRedis server;
  private final List<RedisSession> replicas = new ArrayList<>();
  private String id = NO_ID;
  private String previousId = NO_ID;
  private long previousIdEnd = -1;
  private long offset;
  private int dataset;

  private String masterHost = "";
  private int masterPort;
  private @Nullable Link link;

  /** Identifies the thread that connects to the master or reads from it; null if there is none. */
  private @Nullable Object attempt;

  private boolean linkUp;
  private boolean fullSyncing;
  private boolean takesOver;
  private long linkDownSince;
  private long pingedAt;

  Replication(SimulatedRedis server) {
    this.server = server;
  }

  boolean isMaster() {
    return masterHost.isEmpty();
  }

  boolean follows(String host, int port) {
    return masterHost.equals(host) && masterPort == port;
  }

  boolean linkUp() {
    return linkUp;
  }

  int dataset() {
    return dataset;
  }

  long offset() {
    return offset;
  }

  List<RedisSession> replicas() {
    return replicas;
  }

  String masterHost() {
    return masterHost;
  }

  int masterPort() {
    return masterPort;
  }

  /** Restores the state from disk at startup. */
  void start(boolean withData, boolean fromAof, String savedMaster, int savedMasterPort) {
    attempt = null;
    link = null;
    linkUp = false;
    fullSyncing = false;
    takesOver = false;
    linkDownSince = 0;
    replicas.clear();
    masterHost = savedMaster;
    masterPort = savedMasterPort;
    if (!withData) {
      dataset = 0;
    }
    if (!withData || fromAof) {
      offset = 0;
      id = NO_ID;
    }
    if (isMaster()) {
      beginHistory();
    }
  }

  /**
   * Switches to a new replication ID. Replicas of the previous ID can still resync partially up to
   * the current offset.
   */
  private void beginHistory() {
    previousId = id;
    previousIdEnd = offset + 1;
    id = server.newId();
  }

  void follow(String host, int port) {
    if (!follows(host, port)) {
      server.trace("is to follow " + host);
      closeLink();
      masterHost = host;
      masterPort = port;
      connect();
    }
  }

  /**
   * Swaps roles with a replica that has caught up. This server becomes the replica and sends PSYNC
   * FAILOVER, which promotes the other server.
   */
  void failOverTo(String host, int port) {
    takesOver = true;
    follow(host, port);
  }

  void promote() {
    if (!isMaster()) {
      server.trace("becomes a master");
      closeLink();
      masterHost = "";
      linkDownSince = 0;
      beginHistory();
      dropReplicas();
    }
  }

  private void dropReplicas() {
    for (RedisSession replica : new ArrayList<>(replicas)) {
      replica.close();
    }
  }

  /** Runs the replication cron, once per second. */
  void tick() {
    long now = server.clock();
    if (isMaster()) {
      if (now - pingedAt > PING_PERIOD_MILLIS) {
        pingedAt = now;
        feed(14, List.of());
      }
    } else if (attempt == null) {
      connect();
    }
  }

  private void connect() {
    Object own = new Object();
    attempt = own;
    server.spawn(() -> {
      try (Link made = Link.open(server, masterHost, TIMEOUT_MILLIS)) {
        if (own.equals(attempt)) {
          replicate(made);
        }
      } catch (IOException e) {
        if (own.equals(attempt)) {
          closeLink();
        }
      }
    });
  }

  private void replicate(Link made) throws IOException {
    link = made;
    if (server.needsPassword) {
      made.call("AUTH", SimulatedRedis.PASSWORD);
    }
    List<String> psync = new ArrayList<>(List.of("PSYNC", id, Long.toString(offset + 1)));
    psync.add(server.announcedHost());
    psync.add(Integer.toString(Host.PORT));
    if (takesOver) {
      psync.add("FAILOVER");
    }
    made.send(psync);
    onPsyncReply(made, made.read());
    while (true) {
      apply((Reply.Items) made.read());
    }
  }

  private void closeLink() {
    attempt = null;
    if (link != null) {
      link.close();
      link = null;
    }
    if (linkUp) {
      linkDownSince = server.clock();
    }
    linkUp = false;
    fullSyncing = false;
  }

  /** Handles the reply to PSYNC: a partial resync, a full sync or an error. */
  private void onPsyncReply(Link from, Reply reply) {
    boolean refused = !(reply instanceof Reply.Items);
    if (refused && takesOver) {
      promote();
    } else if (refused) {
      closeLink();
    } else if (text((Reply.Items) reply, 0).equals("CONTINUE")) {
      adopt((Reply.Items) reply, offset + 1);
      linkUp = true;
      linkDownSince = 0;
      acknowledge();
    } else {
      fullSyncing = true;
      server.after(
          100 + server.world.random().nextInt(1000),
          () -> {
            if (link == from) {
              server.load(() -> loaded(from, (Reply.Items) reply));
            }
          });
    }
    takesOver = false;
  }

  /** Completes a full sync, then reconnects to fetch the writes made in the meantime. */
  private void loaded(Link from, Reply.Items copy) {
    adopt(copy, -1);
    if (link == from) {
      closeLink();
      connect();
    }
  }

  /**
   * Copies the replication ID, offset and dataset from the master's PSYNC reply.
   *
   * @param sameUpTo other replicas can still use this server's old replication ID for a partial
   *     resync, up to this offset. Pass a negative value to forget the old ID.
   */
  private void adopt(Reply.Items state, long sameUpTo) {
    if (!id.equals(text(state, 1))) {
      previousId = sameUpTo < 0 ? NO_ID : id;
      previousIdEnd = sameUpTo;
      id = text(state, 1);
      dropReplicas();
    }
    dataset = (int) number(state, 2);
    offset = number(state, 3);
  }

  /** Handles a replica's PSYNC. */
  Reply synchronize(RedisSession replica, String requestedId, long from, boolean takeOver) {
    if (takeOver && (isMaster() || !requestedId.equals(id))) {
      return new Reply.Failure("ERR PSYNC FAILOVER is not for this server.");
    }
    if (takeOver) {
      promote();
    }
    if (!isMaster() && !linkUp) {
      return new Reply.Failure("NOMASTERLINK Can't SYNC while not connected with my master");
    }
    boolean knows =
        requestedId.equals(id) || (requestedId.equals(previousId) && from <= previousIdEnd);
    boolean continues = knows && from <= offset + 1 && !requestedId.equals(NO_ID);
    if (continues) {
      replicas.add(replica);
    }
    return new Reply.Items(
        List.of(
            new Reply.Text(continues ? "CONTINUE" : "FULLRESYNC"),
            new Reply.Text(id),
            new Reply.Number(dataset),
            new Reply.Number(offset)));
  }

  /**
   * Applies a chunk of the simulated replication stream. Instead of commands, a chunk holds their
   * result: the new dataset, the new offset, and optionally a Pub/Sub message.
   */
  private void apply(Reply.Items chunk) {
    if (linkUp) {
      dataset = (int) number(chunk, 0);
      offset = number(chunk, 1);
      acknowledge();
      if (chunk.all().size() > 2) {
        server.publish(text(chunk, 2), text(chunk, 3));
      }
      forward(chunk);
    }
  }

  private void acknowledge() {
    if (link != null) {
      link.send(List.of("REPLCONF", "ACK", Long.toString(offset)));
    }
  }

  /** Applies and replicates a write, and returns its ID. */
  int write(Writes writes) {
    dataset = writes.write(dataset);
    feed(100, List.of());
    return dataset;
  }

  /** Appends to the replication stream. */
  void feed(int bytes, List<Reply> command) {
    offset += bytes;
    List<Reply> chunk = new ArrayList<>(4);
    chunk.add(new Reply.Number(dataset));
    chunk.add(new Reply.Number(offset));
    chunk.addAll(command);
    forward(new Reply.Items(chunk));
  }

  private void forward(Reply.Items chunk) {
    for (RedisSession replica : replicas) {
      replica.send(chunk);
    }
  }

  /** Appends the replication section of INFO. */
  void info(StringBuilder to) {
    line(to, "role", isMaster() ? "master" : "slave");
    if (!isMaster()) {
      line(to, "master_host", masterHost);
      line(to, "master_port", masterPort);
      line(to, "master_link_status", linkUp ? "up" : "down");
      line(to, "master_sync_in_progress", fullSyncing ? 1 : 0);
      line(to, "slave_repl_offset", offset);
      if (!linkUp) {
        line(
            to,
            "master_link_down_since_seconds",
            linkDownSince == 0 ? -1 : (server.clock() - linkDownSince) / 1000);
      }
      line(to, "slave_priority", server.priority);
      line(to, "replica_announced", server.announced ? 1 : 0);
    }
    line(to, "connected_slaves", replicas.size());
    for (int i = 0; i < replicas.size(); i++) {
      line(to, "slave" + i, replicas.get(i).asReplica());
    }
    line(to, "master_replid", id);
    line(to, "master_replid2", previousId);
    line(to, "master_repl_offset", offset);
    line(to, "second_repl_offset", previousIdEnd);
  }

  @Override
  public String toString() {
    return isMaster()
        ? "is a master"
        : "follows " + masterHost + (linkUp ? "" : ", but has no link to it");
  }

  private static void line(StringBuilder to, String name, Object value) {
    to.append(name).append(':').append(value).append("\r\n");
  }

  private static String text(Reply.Items items, int at) {
    return ((Reply.Text) items.all().get(at)).text();
  }

  private static long number(Reply.Items items, int at) {
    return ((Reply.Number) items.all().get(at)).value();
  }
}
