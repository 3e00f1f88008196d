package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.HostNames;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.pubsub.Frame;
import dev.millrace.engine.pubsub.PubSub;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires up one voter: its Raft state machine, health checks and commands.
 *
 * <p>Owned by: the startup thread, then the executor thread; Ratis's threads call the listener.
 */
final class Voter implements RegisterMachine.Listener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Voter.class);

  private final RegisterMachine machine = new RegisterMachine(this);
  private volatile @Nullable PluginContext server;
  private volatile @Nullable VoterHealth health;
  private volatile boolean isClosing;
  private @Nullable RaftVoters voters;

  /** Joins the other voters. */
  void start(PluginContext context) throws IOException {
    server = context;
    Config config = context.config();
    List<ReplicaOf> configured = config.consensus.voters.value();
    OwnAddress address = new OwnAddress(config.network.bind.value(), InetAddress::getByName);
    List<Integer> ports =
        Stream.of(config.network.port.intValue(), config.tls.port.intValue())
            .sorted(Comparator.comparing(port -> port == 0))
            .toList();
    Path raftLog = RaftSettings.stateIn(config.persistence.directory());
    OwnNames names =
        new OwnNames(
            config.replication.replicaAnnounceIp.value(),
            HostNames.ofMachine(),
            Files.exists(raftLog) ? new OwnNameFile(raftLog).read() : null);
    ReplicaOf self = address.findIn(configured, ports, names);
    machine.belongsTo(self);
    CatchUp catchUp = new CatchUp(config.persistence.directory());
    RaftPortGuard guard =
        new RaftPortGuard(
            List.of(config.replication.masterauth.bytes(), config.server.requirepass.bytes()),
            () -> config.network.protectedMode.value() && !config.tls.replication.value(),
            self.text(),
            catchUp::mayVoteFor);
    List<InetAddress> listening = address.listening();
    if (!guard.requiresPassword()
        && !config.tls.replication.value()
        && !config.network.protectedMode.value()
        && !listening.stream().allMatch(InetAddress::isLoopbackAddress)) {
      LOG.warn(
          "The Raft port {} accepts any connection: set requirepass and masterauth on all voters",
          RaftPeers.raftPort(self));
    }
    Deployment deployment = new Deployment(machine::deploymentId, configured);
    PeerFaults faults = new PeerFaults(LOG::warn);
    DeploymentGuard deploymentGuard = new DeploymentGuard(self, deployment, faults);
    RaftSettings settings =
        new RaftSettings(context, listening, RaftPeers.raftPort(self), guard, deploymentGuard);
    List<ReplicaOf> running = OtherVoters.known(configured, self, context);
    RaftVoters raft =
        new RaftVoters(settings, self, running.isEmpty() ? configured : running, machine);
    voters = raft;
    RaftProbe probe = new RaftProbe(settings, self);
    DeploymentWatch watch =
        new DeploymentWatch(deployment, deploymentGuard, faults, raft, probe, configured);
    health = new VoterHealth(raft, probe, catchUp, watch, this::failed);
  }

  CommandGroup commands() {
    return new VoterCommands(
        machine.register(),
        machine::deploymentId,
        () -> Objects.requireNonNull(server),
        () -> Objects.requireNonNull(voters),
        () -> Objects.requireNonNull(health));
  }

  /** The Voter section of INFO. */
  void write(InfoWriter out) {
    Objects.requireNonNull(health).write(out);
    out.field("voter_groups", machine.register().all().size());
    out.field("voter_deployment", machine.deploymentId());
  }

  /**
   * Exits, so that a supervisor restarts the voter. The voter then recovers from disk as after a
   * crash.
   */
  @Override
  public void failed(String reason) {
    if (!isClosing) {
      LOG.error(
          "This voter cannot vote any more and exits: {}. Check its disk, then restart it.",
          reason);
      Runtime.getRuntime().halt(1);
    }
  }

  @Override
  public void changed(String name, Group before, Group now) {
    PluginContext context = server;
    if (context != null) {
      boolean listsFollowers = context.config().consensus.followerReads.value();
      List<SentinelEvent> events = SentinelEvent.between(name, before, now, listsFollowers);
      context
          .executor()
          .execute(() -> events.forEach(event -> publishEvent(context.channels(), event)));
    }
  }

  private static void publishEvent(PubSub channels, SentinelEvent event) {
    try (Frame channel = new Frame();
        Frame message = new Frame()) {
      channel.beginPart().raw(event.channel());
      message.beginPart().raw(event.text());
      channels.publish(
          channel.address(), (int) channel.bytes(), message.address(), message.bytes());
    }
  }

  @Override
  public void close() throws IOException {
    isClosing = true;
    VoterHealth watching = health;
    if (watching != null) {
      watching.close();
    }
    if (voters != null) {
      voters.close();
    }
  }
}
