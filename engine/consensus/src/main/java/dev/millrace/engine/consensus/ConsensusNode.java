package dev.millrace.engine.consensus;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Release;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.member.Availability;
import dev.millrace.engine.consensus.member.Member;
import dev.millrace.engine.consensus.member.Message;
import dev.millrace.engine.consensus.member.NodeIdentity;
import dev.millrace.engine.consensus.member.NodeStatus;
import dev.millrace.engine.consensus.member.Verdict;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.pipeline.CommitOffset;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.ShardRole;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.resync.Consensus;
import java.io.IOException;
import java.util.Collection;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this server as a node of a consensus group: loads its identity, then carries out the
 * decisions of its {@link Member}.
 *
 * <p>Owned by: executor thread.
 */
final class ConsensusNode
    implements Consensus, CommitOffset.Source, MasterCheck, Gatekeeper, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsensusNode.class);

  private static final int TICKS_BETWEEN_TRIES = 50;

  private final PluginContext server;
  private final Config config;
  private final VoterClient voters;

  /** For requests that may take long, and must not delay an election. */
  private final VoterClient voterAdmin;

  private final VoterWatch voterWatch;
  private final BackgroundThread files;
  private final NodeIdentityFile file;
  private final ServerHost host;
  private final LeaderClients clients;
  private final BusyWatch busy;
  private final ReplicaAbilities abilities;
  private @Nullable Member member;
  private @Nullable Group lastGroup;
  private long ticks;
  private long retryAtTick = -1;

  ConsensusNode(PluginContext server) {
    this.server = server;
    config = server.config();
    VoterCheck check = new VoterCheck(server, this::groupId);
    voters = new VoterClient(server, check);
    voterAdmin = new VoterClient(server, check);
    voterWatch = new VoterWatch(voterAdmin, config.consensus.voters.value());
    files = new BackgroundThread(server.jobs(), server.executor());
    file = new NodeIdentityFile(config.persistence.logDirectory(), server.machine().environment());
    clients =
        new LeaderClients(
            server.clients(),
            server.clock(),
            config.consensus.timeout.value(),
            config.cluster.enabled.value());
    abilities = new ReplicaAbilities(() -> ReplicaAbilities.of(server));
    host =
        new ServerHost(
            server, voters::localHost, file, files, clients, abilities::own, this::advance);
    busy =
        new BusyWatch(
            server.progress(),
            config.server.busyReplyThreshold::value,
            (address, notice) -> host.send(address, notice, _ -> {}),
            host.nanos());
    SentinelDirectives.watch(config, LOG::warn);
    config.consensus.followerReads.onChange(this::followerReadsChanged);
    server.replication().consensus(this);
    server.replication().commit().enableSynchronous(this);
    server.executor().execute(this::begin);
  }

  /**
   * Disconnects a follower's blocked clients when follower reads are turned off. Otherwise their
   * reads would later resume without being confirmed by the leader.
   */
  private void followerReadsChanged() {
    if (!isLeader() && !config.consensus.followerReads.value()) {
      clients.disconnectBlocked();
    }
  }

  private String groupId() {
    return host.groupId();
  }

  private void begin() {
    SegmentedLog log = server.replication().aof().current();
    boolean isAofComplete = log != null && !log.recovery().fresh() && !log.recovery().tailLost();
    files.run(
        () -> file.begin(isAofComplete, config.consensus.timeout.value()),
        (identity, failure) -> {
          if (identity == null) {
            String why = failure == null ? "" : String.valueOf(failure.getMessage());
            LOG.error("Cannot read or write consensus.node, retrying in 5 s: {}", why);
            retryAtTick = ticks + TICKS_BETWEEN_TRIES;
          } else {
            begin(identity);
          }
        });
  }

  private void begin(NodeIdentity identity) {
    host.identify(identity);
    busy.start(server.machine().environment(), host::nanos);
    member =
        new Member(
            config.consensus.group.value(),
            config.consensus.timeout.value(),
            identity,
            host,
            voters);
  }

  /**
   * Schedules the periodic work to run after the current executor loop iteration. By then, all
   * pending replies are queued in the reply gate.
   */
  void tick() {
    ticks++;
    voterWatch.tick();
    Member current = member;
    if (current == null && ticks == retryAtTick) {
      begin();
    }
    betweenRounds(this::advance);
  }

  private void forgetRemovedNodes(@Nullable Group group) {
    if (group == null) {
      return;
    }
    if (lastGroup != null && lastGroup.id().equals(group.id())) {
      group.forgottenSince(lastGroup).forEach(server.replication()::forgetNode);
    }
    lastGroup = group;
  }

  void betweenRounds(Runnable work) {
    server.executor().execute(work);
  }

  private void advance() {
    Member current = member;
    if (current == null) {
      return;
    }
    long now = host.nanos();
    long busyNanos = busy.busyNanos(now);
    if (busyNanos > 0) {
      current.peers().wasBusy(busyNanos);
    }
    current.tick();
    busy.ticked(now, current.peers().busyNotices());
    abilities.update(current.peers().awaited());
    clients.update(
        reportedLeader(current.group()),
        current.availability().isServing() || current.availability().hearsLeader());
    if (!current.isLeader()) {
      clients.updateReads(servesReads());
    }
    // Redis and Valkey replicas receive the replication stream only up to the commit offset.
    // Refresh that offset even if no client is waiting, so that they get the leader's PINGs.
    long _ = server.replication().commit().refresh();
    Group group = current.group();
    forgetRemovedNodes(group);
    // Without a lease, this node may have been replaced, and must not take the shard's slots back.
    if (group != null && current.committed() != CommitOffset.NOTHING) {
      host.leadShard(group);
    } else if (current.state() == Member.State.FOLLOWING) {
      host.followInShard();
    }
  }

  private LeaderClients.ReportedLeader reportedLeader(@Nullable Group group) {
    if (group == null) {
      return LeaderClients.ReportedLeader.UNKNOWN;
    }
    return group.leader().node().equals(nodeName())
        ? LeaderClients.ReportedLeader.THIS_NODE
        : LeaderClients.ReportedLeader.ANOTHER;
  }

  /** Whether this node is in any state other than LEADING. */
  boolean isFollower() {
    return member == null || member.state() != Member.State.LEADING;
  }

  void joinShard(ShardRole role) {
    host.joinShard(role);
  }

  @Override
  public void verify(MasterConnection master) throws IOException {
    Message.Hello hello = host.hello();
    Verdict verdict = hello == null ? Verdict.NOT_LEADER : PeerClient.handshake(master, hello);
    if (verdict != Verdict.OK) {
      betweenRounds(() -> {
        if (member != null && hello != null) {
          member.refused(hello, verdict);
        }
      });
      throw new IOException("not syncing with this server: " + verdict.reason());
    }
    betweenRounds(() -> Objects.requireNonNull(member).peers().accepted());
  }

  @Override
  public String receive(Replica from, String text) {
    Message message = Message.of(text);
    if (message == null) {
      throw new CommandError(PeerClient.INVALID_MESSAGE);
    }
    if (message instanceof Message.Hello hello && hello.profile().abilities().isEmpty()) {
      LOG.warn("Refusing the node {}: {}", hello.address(), Release.UPGRADE_ADVICE);
      return Verdict.UNSUPPORTED.name();
    }
    Member current = member;
    if (current == null) {
      return Verdict.NOT_LEADER.name();
    }
    Verdict verdict = current.peers().receive(message);
    if (verdict == Verdict.OK && message instanceof Message.Hello hello) {
      host.onHello(from, hello);

    } else if (message instanceof Message.Reads reads
        && current.peers().mustCommitFirst(reads, verdict)) {
      // Delay the reply to the follower until the current writes are committed. Committing requires
      // valid leases, so the wait also proves that this node is still the leader.
      from.client().unsent().sawData(true);
    }
    return verdict.name();
  }

  @Override
  public void acknowledged() {
    if (member != null) {
      member.peers().acknowledged();
    }
  }

  @Override
  public CommitOffset.Reads reads() {
    return member == null ? CommitOffset.Reads.UNCHECKED : member.reads();
  }

  ReplicaAbilities abilities() {
    return abilities;
  }

  /**
   * Rejects a PUBLISH if the client may wrongly believe that this node is the leader. Its message
   * might never reach the subscribers. All other clients may publish on any node.
   */
  void checkPublishAllowed(Client client) {
    Member current = member;
    if (current == null || current.availability().isServing() || config.cluster.enabled.value()) {
      return;
    }
    if (client.connection() != null && clients.mayBeMisled(client)) {
      client.closeAfterReply();
      throw new CommandError(
          Objects.requireNonNull(current.availability().refusal(true, 0, false)));
    }
  }

  @Override
  public void refused(Client client) {
    if (member == null || member.availability().isServing()) {
      return;
    }
    boolean expectsReads = config.consensus.followerReads.value() || clients.hasStoppedReads();
    if (clients.mayBeMisled(client) || (expectsReads && !servesReads())) {
      client.closeAfterReply();
    }
  }

  @Override
  public boolean servesReads() {
    if (member == null || member.isLeader()) {
      return member != null;
    }
    return config.consensus.followerReads.value()
        ? member.availability().confirmsReads()
        : config.consensus.staleReads.value();
  }

  @Override
  public void leave() {
    if (member != null) {
      member.leave();
    }
  }

  @Override
  public boolean hasLeft() {
    return member == null || member.hasLeft();
  }

  @Override
  public void cancelLeave() {
    if (member != null) {
      member.cancelLeave();
    }
  }

  @Override
  public boolean waitsFor(Replica replica) {
    return ServerHost.isNode(replica);
  }

  @Override
  public boolean isInSync(Replica replica) {
    Group group = member == null ? null : member.group();
    return group != null && group.members().containsKey(replica.options().nodeName());
  }

  @Override
  public boolean isLeader() {
    return member != null && member.isLeader();
  }

  @Override
  public long committed() {
    return member == null ? CommitOffset.NOTHING : member.committed();
  }

  @Override
  public String nodeName() {
    return host.name();
  }

  /** The consensus state machine; null until the node's identity is loaded. */
  @Nullable Member member() {
    return member;
  }

  VoterClient voters() {
    return voterAdmin;
  }

  RecentChanges changes() {
    return host.changes();
  }

  @Override
  public @Nullable String refusal(Command command, Context asked) {
    Member current = member;
    if (!command.touchesData()) {
      return null;
    }
    if (command.has(CommandFlag.PUBSUB)) {
      // Followers always accept Pub/Sub commands. A leader must commit a message before it replies,
      // so it refuses these commands while it is unable to commit.
      return current != null && current.isLeader()
          ? current.availability().refusal(false, 0, false)
          : null;
    }
    if (current == null) {
      return "LOADING This node is loading its consensus group membership.";
    }
    String refusal =
        current
            .availability()
            .refusal(command.isWrite(), host.minReplicas(), config.consensus.staleReads.value());
    return refusal != null || abilities.areComplete()
        ? refusal
        : abilities.refusal(command.fullName());
  }

  /** Writes the Consensus section of INFO. */
  void write(InfoWriter out) {
    Member current = member;
    Group group = current == null ? null : current.group();
    out.field("consensus_group", config.consensus.group.value());
    out.field("consensus_node", nodeName());
    out.field(
        "consensus_state",
        current == null ? "starting" : current.state().name().toLowerCase(Locale.ROOT));
    out.field("consensus_in_sync", current != null && current.availability().isInSync());
    if (current != null && group != null) {
      out.field("consensus_epoch", group.epoch());
      out.field("consensus_leader", group.leader().address());
      out.field("consensus_members", group.members().size());
      writeNodes(out, current.availability());
    }
    voterWatch.write(out);
  }

  private void writeNodes(InfoWriter out, Availability availability) {
    Collection<NodeStatus> nodes = availability.nodes();
    out.field("consensus_nodes", nodes.size());
    // Without a quorum, no failed node can be dismissed or replaced.
    boolean hasQuorum = voterWatch.toleratedFailures() >= 0;
    availability
        .toleratedFailures()
        .ifPresent(count -> out.field("consensus_tolerated_node_failures", hasQuorum ? count : 0));
    int number = 0;
    for (NodeStatus node : nodes) {
      String state = node.state().name().toLowerCase(Locale.ROOT).replace('_', '-');
      out.field(
          "consensus_node" + number++,
          "address=" + node.address() + ",state=" + state + ",zone=" + node.zone());
    }
  }

  @Override
  public void close() {
    busy.close();
    host.closeReadLine();
    voters.close();
    voterAdmin.close();
    files.close();
  }
}
