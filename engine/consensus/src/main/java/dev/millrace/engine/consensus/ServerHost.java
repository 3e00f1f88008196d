package dev.millrace.engine.consensus;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.member.Follower;
import dev.millrace.engine.consensus.member.Host;
import dev.millrace.engine.consensus.member.Message;
import dev.millrace.engine.consensus.member.NodeIdentity;
import dev.millrace.engine.consensus.member.Profile;
import dev.millrace.engine.consensus.member.Verdict;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.ShardRole;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.role.LinkStatus;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a {@link dev.millrace.engine.consensus.member.Member} control the real server.
 *
 * <p>Owned by: executor thread.
 */
final class ServerHost implements Host {
  private static final Logger LOG = LoggerFactory.getLogger("dev.millrace.consensus");
  private static final String UNCOMMITTED =
      "UNCOMMITTED Leadership lost or unconfirmed; the command may or may not have been committed.";

  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Keeps a proposal that names the zone within the voters' limit for a token. */
  private static final int ZONE_CHARS_MAX = 192;

  private final PluginContext server;
  private final Supplier<String> localHost;
  private final NodeIdentityFile file;
  private final OffExecutor files;
  private final Environment environment;
  private final long startNanos;
  private final PeerClient peers;
  private final Runnable tick;
  private final RecentChanges changes = new RecentChanges();
  private final LeaderClients clients;
  private final Supplier<Set<String>> abilities;

  /** Each follower's hello message. An entry disappears with its connection. */
  private final Map<Replica, Message.Hello> hellos = new WeakHashMap<>();

  private long earlierLinksReceivedNanos;
  private boolean isTickDue;
  private @Nullable ShardRole shard;

  // Volatile because the shutdown thread also closes this connection.
  private volatile @Nullable ReadConfirmations readLine;

  // Written by the executor, read by the replication link's thread.
  private volatile String name = "";
  private volatile String groupId = "";
  private volatile Message.@Nullable Hello hello;

  /**
   * Creates the host.
   *
   * @param localHost this machine's address, used if none is announced
   * @param tick advances the consensus state machine
   */
  ServerHost(
      PluginContext server,
      Supplier<String> localHost,
      NodeIdentityFile file,
      OffExecutor files,
      LeaderClients clients,
      Supplier<Set<String>> abilities,
      Runnable tick) {
    this.clients = clients;
    this.abilities = abilities;
    this.server = server;
    this.localHost = localHost;
    this.file = file;
    this.files = files;
    this.tick = tick;
    peers = new PeerClient(server);
    environment = server.machine().environment();
    startNanos = environment.nanoTime();
  }

  /** This node's name; empty until its identity is read. Any thread. */
  String name() {
    return name;
  }

  /** The ID of this node's group; empty until it has joined one. Any thread. */
  String groupId() {
    return groupId;
  }

  void identify(NodeIdentity identity) {
    name = identity.node();
    groupId = identity.group();
  }

  /** The handshake message for the leader; null while no leader is followed. Any thread. */
  Message.@Nullable Hello hello() {
    return hello;
  }

  /** Whether a replica is a node of the group, and not a stock replica or a backup. */
  static boolean isNode(Replica replica) {
    return !replica.options().nodeName().isEmpty();
  }

  void onHello(Replica replica, Message.Hello greeting) {
    hellos.put(replica, greeting);
  }

  RecentChanges changes() {
    return changes;
  }

  PeerClient peers() {
    return peers;
  }

  void joinShard(ShardRole role) {
    shard = role;
  }

  /**
   * In cluster mode, assigns the shard's slots to this leader and invites new followers into the
   * cluster.
   */
  void leadShard(Group group) {
    ShardRole role = shard;
    if (role == null) {
      return;
    }
    role.lead(group.members().values());
    for (Replica replica : server.replication().replicas().attached()) {
      Message.Hello greeting = hellos.get(replica);
      String node = greeting == null ? "" : greeting.profile().clusterNode();
      ReplicaOf socket = ReplicaOf.parse(replica.remoteAddress());
      if (!node.isEmpty() && socket != null) {
        role.invite(node, List.of(replica.address(), socket.host()));
      }
    }
  }

  /** In cluster mode, updates the cluster topology to show this node as a replica of its leader. */
  void followInShard() {
    if (shard != null) {
      shard.follow(server.role().master());
    }
  }

  @Override
  public boolean isInShard(Follower follower) {
    String node = follower.hello().profile().clusterNode();
    return shard == null || node.isEmpty() || shard.isReplica(node);
  }

  @Override
  public boolean isInCluster() {
    return shard != null;
  }

  @Override
  public String takeSlotsRead() {
    return shard == null ? "" : shard.takeSlotsRead();
  }

  @Override
  public boolean ownsSlots(String slots) {
    return slots.isEmpty() || (shard != null && shard.owns(slots));
  }

  @Override
  public Profile profile() {
    String zone =
        URLEncoder.encode(server.config().server.availabilityZone.value(), StandardCharsets.UTF_8);
    return new Profile(
        server.config().replication.replicaPriority.intValue(),
        shard == null ? "" : shard.describe(),
        abilities.get(),
        zone.substring(0, Math.min(zone.length(), ZONE_CHARS_MAX)));
  }

  @Override
  public DismissSlow dismissSlow() {
    return server.config().consensus.dismissSlow.value();
  }

  @Override
  public long wallMillis() {
    return server.clock().wallMillis();
  }

  @Override
  public boolean servesFollowerReads() {
    return server.config().consensus.followerReads.value();
  }

  @Override
  public boolean isLinkUp() {
    return server.role().isLinkUp();
  }

  @Override
  public void confirmReads(String address, Message.Reads reads, Consumer<Verdict> then) {
    ReadConfirmations line = readLine;
    if (line == null || !line.address().equals(address)) {
      closeReadLine();
      line = new ReadConfirmations(server, address);
      readLine = line;
    }
    line.ask(reads, then);
  }

  void closeReadLine() {
    ReadConfirmations line = readLine;
    readLine = null;
    if (line != null) {
      line.close();
    }
  }

  @Override
  public void failReads(String error) {
    closeReadLine();
    server.replies().failAll(error);
  }

  @Override
  public void disconnectClients() {
    clients.disconnectAll();
  }

  @Override
  public void after(long nanos, Runnable task) {
    if (nanos == 0) {
      server.executor().execute(task);
    } else {
      environment.delayed(nanos, server.executor()).execute(task);
    }
  }

  @Override
  public void tickSoon() {
    if (!isTickDue) {
      isTickDue = true;
      after(SOON_NANOS, this::tickNow);
    }
  }

  private void tickNow() {
    isTickDue = false;
    tick.run();
  }

  /** Adapts a connected replica and its acknowledged offsets to {@link Follower}. */
  private record ReplicaFollower(Replica replica, Message.Hello hello) implements Follower {
    @Override
    public String node() {
      return replica.options().nodeName();
    }

    @Override
    public String address() {
      return replica.announced().text();
    }

    @Override
    public long applied() {
      return replica.ackOffset();
    }

    @Override
    public long durable() {
      return replica.durableOffset();
    }

    @Override
    public long queuedNanos() {
      return TimeUnit.MILLISECONDS.toNanos(replica.queuedMillis());
    }

    @Override
    public void disconnect() {
      replica.client().kill();
    }
  }

  @Override
  public long nanos() {
    return environment.nanoTime() - startNanos;
  }

  @Override
  public long end() {
    return server.replication().offset();
  }

  @Override
  public long durable() {
    return server.replication().durableOffset();
  }

  @Override
  public long written() {
    SegmentedLog log = server.replication().aof().current();
    return log == null ? -1 : log.writtenOffset();
  }

  @Override
  public long received() {
    LinkStatus link = server.role().link();
    return link != null && link.isConnected() ? link.receivedOffset() : -1;
  }

  @Override
  public String replicationId() {
    return server.replication().history().psyncId(end()).toString();
  }

  @Override
  public boolean contains(String replicationId, long offset) {
    ReplicationId id = ReplicationId.tryParse(replicationId);
    return id != null && offset <= end() && server.replication().history().covers(id, offset);
  }

  @Override
  public boolean hasFailedCommand() {
    return server.role().hasFailedCommand();
  }

  @Override
  public int minReplicas() {
    return server.config().replication.minReplicasToWrite.intValue();
  }

  @Override
  public boolean hasData() {
    return end() > 0 || server.keyspace().size() > 0;
  }

  @Override
  public boolean hasWrites() {
    return server.replication().writesEnd() > 0 || server.keyspace().size() > 0;
  }

  @Override
  public boolean mayBePromoted() {
    return server.role().mayBePromoted();
  }

  @Override
  public boolean isDiskFailing() {
    return server.replication().aof().state().isFailing();
  }

  @Override
  public String address() {
    Config config = server.config();
    String announced = config.replication.replicaAnnounceIp.value();
    int port = config.replication.replicaAnnouncePort.intValue();
    boolean isSecure = config.tls.replication.value() && config.tls.port.value() != 0;
    int listening = isSecure ? config.tls.port.intValue() : config.network.port.intValue();
    return new ReplicaOf(
            announced.isEmpty() ? localHost.get() : announced, port == 0 ? listening : port)
        .text();
  }

  @Override
  public void elected(Group group) {
    if (shard != null) {
      shard.elected(group.id(), group.epoch(), group.forcedEpoch());
    }
  }

  @Override
  public void awaitLeader() {
    if (shard != null) {
      shard.deposed();
    }
    hello = null;
    closeReadLine();
    follow(ReplicaOf.PENDING_ELECTION);
  }

  private void follow(ReplicaOf leader) {
    LinkStatus before = server.role().link();
    server.role().follow(leader);
    if (before != null) {
      // Remember when the old link last received data, because the old leader's lease is counted
      // from that time. The link is closed by now and sends no more ACKs, so nothing can extend
      // that lease.
      earlierLinksReceivedNanos = Math.max(earlierLinksReceivedNanos, lastReceivedNanos(before));
    }
  }

  private long lastReceivedNanos(LinkStatus link) {
    long nanos = link.lastReceivedNanos();
    return nanos == 0 ? 0 : nanos - startNanos;
  }

  @Override
  public long lastHeard() {
    LinkStatus link = server.role().link();
    return link == null
        ? earlierLinksReceivedNanos
        : Math.max(earlierLinksReceivedNanos, lastReceivedNanos(link));
  }

  @Override
  public void follow(String address, Message.Hello greeting) {
    hello = greeting;
    ReplicaOf leader = ReplicaOf.parse(address);
    follow(leader == null ? ReplicaOf.PENDING_ELECTION : leader);
  }

  @Override
  public long leaderIdleNanos() {
    LinkStatus link = server.role().link();
    return link == null ? -1 : link.silentNanos();
  }

  @Override
  public void lead() {
    server.role().promote();
  }

  @Override
  public long requestAcks() {
    return server.replication().requestAcks();
  }

  @Override
  public List<Follower> followers() {
    List<Follower> followers = new ArrayList<>();
    for (Replica replica : server.replication().replicas().attached()) {
      Message.Hello greeting = hellos.get(replica);
      if (replica.state() == Replica.State.ONLINE && isNode(replica) && greeting != null) {
        followers.add(new ReplicaFollower(replica, greeting));
      }
    }
    return followers;
  }

  @Override
  public void failHeldReplies() {
    server.replies().failAll(UNCOMMITTED);
  }

  @Override
  public void send(String address, Message message, Consumer<Verdict> then) {
    peers.send(address, message, then);
  }

  @Override
  public String newName() {
    return file.newName();
  }

  @Override
  public void saveIdentity(NodeIdentity identity) {
    identify(identity);
    files.run(
        () -> {
          file.write(identity);
          return true;
        },
        (_, failure) -> noteFailure(failure));
  }

  private static void noteFailure(@Nullable Exception failure) {
    if (failure != null) {
      LOG.warn(
          "Cannot save this node's group membership to consensus.node: {}", failure.getMessage());
    }
  }

  @Override
  public void info(String text) {
    LOG.info(text);
    changes.add(wallMillis(), text);
  }

  @Override
  public void warn(String text) {
    LOG.warn(text);
    changes.add(wallMillis(), text);
  }
}
