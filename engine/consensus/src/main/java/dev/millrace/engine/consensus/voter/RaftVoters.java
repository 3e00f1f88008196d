package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.TlsSettings;
import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.client.api.GroupManagementApi;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.RaftRetryFailureException;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * This voter among the others: a server of Ratis, and a client that brings proposals to whoever of
 * them leads the vote.
 *
 * <p>They speak with each other on a port of their own, {@value #APART} above that for clients, or
 * as much below where there is none above. The methods wait, and are for any thread but the
 * executor.
 */
final class RaftVoters implements AutoCloseable {
  private static final int APART = 10_000;

  private static final int PORT_MAX = 65535;
  private static final RaftGroupId ALL =
      RaftGroupId.valueOf(
          UUID.nameUUIDFromBytes("millrace voters".getBytes(StandardCharsets.US_ASCII)));

  /** Held here, for a logger that nobody holds forgets its level. */
  private static final Logger GRPC = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

  private static final int ELECTION_MILLIS_MIN = 1000;
  private static final int ELECTION_MILLIS_MAX = 2000;
  private static final int PROPOSAL_MILLIS = 1500;

  /** A new voter has its storage to make, in a JVM that has only just started. */
  private static final int CHANGE_MILLIS = 5000;

  private static final int RETRIES = 15;
  private static final int RETRY_MILLIS = 100;
  private static final int SNAPSHOT_EACH = 1000;

  private final RaftProperties properties = new RaftProperties();
  private final Parameters parameters = new Parameters();
  private final ReplicaOf self;
  private final RaftServer server;

  // With the voters that it knows.
  private @Nullable RaftClient client;
  private List<ReplicaOf> clientOf = List.of();

  /**
   * Joins the others.
   *
   * @param self where this one is reached
   * @param voters all there are; without this one where it is to be added to them
   */
  RaftVoters(Config config, ReplicaOf self, List<ReplicaOf> voters, RegisterMachine machine)
      throws IOException {
    this.self = self;
    configure(config);
    RaftServer.Builder builder =
        RaftServer.newBuilder()
            .setServerId(idOf(self))
            .setStateMachineRegistry(_ -> machine)
            .setProperties(properties)
            .setParameters(parameters)
            .setOption(RaftStorage.StartupOption.RECOVER);
    if (voters.contains(self)) {
      builder.setGroup(groupOf(voters));
    }
    server = builder.build();
    server.start();
  }

  private void configure(Config config) throws IOException {
    GRPC.setLevel(Level.WARNING);
    Path directory = config.persistence.directory().resolve("votes");
    RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
    GrpcConfigKeys.Server.setHost(properties, self.host());
    GrpcConfigKeys.Server.setPort(properties, betweenVoters(self).port());
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(ELECTION_MILLIS_MIN));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(ELECTION_MILLIS_MAX));
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
    RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, SNAPSHOT_EACH);
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("1MB"));
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("64KB"));
    TlsSettings tls = config.tls;
    if (tls.replication.value()) {
      GrpcConfigKeys.TLS.setConf(parameters, tlsOf(tls, config.persistence.directory()));
    }
  }

  private static GrpcTlsConfig tlsOf(TlsSettings tls, Path directory) throws IOException {
    if (!tls.caCertFile.isSet() || tls.keyFilePass.isSet()) {
      throw new IOException(
          "TLS between voters requires tls-ca-cert-file and a tls-key-file without a passphrase");
    }
    return new GrpcTlsConfig(
        directory.resolve(tls.keyFile.value()).toFile(),
        directory.resolve(tls.certFile.value()).toFile(),
        directory.resolve(tls.caCertFile.value()).toFile(),
        true);
  }

  private static TimeDuration millis(int count) {
    return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
  }

  /** The address, without the colons that Java's management has no names with. */
  private static RaftPeerId idOf(ReplicaOf voter) {
    return RaftPeerId.valueOf(voter.text().replace(':', '~'));
  }

  private static @Nullable ReplicaOf voterOf(RaftPeerId id) {
    return ReplicaOf.parse(id.toString().replace('~', ':'));
  }

  private static RaftPeer peer(ReplicaOf voter) {
    return RaftPeer.newBuilder().setId(idOf(voter)).setAddress(betweenVoters(voter).text()).build();
  }

  private static ReplicaOf betweenVoters(ReplicaOf voter) {
    int above = voter.port() + APART;
    return new ReplicaOf(voter.host(), above <= PORT_MAX ? above : voter.port() - APART);
  }

  private static RaftGroup groupOf(List<ReplicaOf> voters) {
    return RaftGroup.valueOf(ALL, peersOf(voters));
  }

  private static List<RaftPeer> peersOf(List<ReplicaOf> voters) {
    return voters.stream().map(RaftVoters::peer).toList();
  }

  /** All voters there are; none as long as this one was not added to them. */
  List<ReplicaOf> all() {
    List<ReplicaOf> all = new ArrayList<>();
    try {
      for (RaftPeer peer : peers()) {
        ReplicaOf voter = voterOf(peer.getId());
        if (voter != null) {
          all.add(voter);
        }
      }
    } catch (IOException notAddedYet) {
      return List.of();
    }
    return all;
  }

  /** Whether that is this one. */
  boolean isSelf(ReplicaOf voter) {
    return self.equals(voter);
  }

  private Collection<RaftPeer> peers() throws IOException {
    return server.getDivision(ALL).getRaftConf().getCurrentPeers();
  }

  /**
   * Has the voters decide.
   *
   * @throws IOException when they cannot, for want of a majority; it may still be decided
   */
  Answer propose(Proposal proposal) throws IOException {
    return RegisterMachine.answer(
        decided(() -> client().io().send(RegisterMachine.message(proposal))).getMessage());
  }

  private static RaftClientReply decided(CheckedSupplier<RaftClientReply, IOException> request)
      throws IOException {
    try {
      RaftClientReply reply = request.get();
      if (!reply.isSuccess()) {
        throw new IOException("the voters did not commit the request: " + reply.getException());
      }
      return reply;
    } catch (RaftRetryFailureException e) {
      throw new IOException("no quorum of voters is reachable", e);
    }
  }

  /** Adds a voter that was started and is none yet. After a failure it may be asked for again. */
  void add(ReplicaOf voter) throws IOException {
    List<ReplicaOf> present = present();
    List<ReplicaOf> more = Stream.concat(present.stream(), Stream.of(voter)).distinct().toList();
    try (RaftClient by = newClient(more, CHANGE_MILLIS)) {
      if (!present.contains(voter)) {
        introduce(by.getGroupManagementApi(idOf(voter)), voter, present);
      }
      change(by, present, more);
    }
  }

  /** Tells a new voter whom it is going to hear from, unless an earlier try has. */
  private static void introduce(GroupManagementApi at, ReplicaOf voter, List<ReplicaOf> present)
      throws IOException {
    if (!at.list().getGroupIds().contains(ALL)) {
      RaftClientReply told = at.add(groupOf(present));
      if (!told.isSuccess()) {
        throw new IOException(voter.text() + " failed to join: " + told.getException());
      }
    } else if (couldVoteWithout(present, voter, at.info(ALL).getGroup())) {
      // Raft would take entries of that other log for ours where term and index are the same.
      throw new IOException(
          voter.text()
              + " has Raft state of its own: start it on an empty directory while the current"
              + " voters are running");
    }
  }

  private static boolean couldVoteWithout(List<ReplicaOf> us, ReplicaOf voter, RaftGroup its) {
    List<RaftPeer> others = new ArrayList<>(its.getPeers());
    boolean isAlone = others.remove(peer(voter)) && others.isEmpty();
    return isAlone || !peersOf(us).containsAll(others);
  }

  /** Removes one. */
  void remove(ReplicaOf voter) throws IOException {
    List<ReplicaOf> present = present();
    try (RaftClient by = newClient(present, CHANGE_MILLIS)) {
      change(by, present, present.stream().filter(each -> !each.equals(voter)).toList());
    }
  }

  /**
   * What this voter knows may be behind, or not be decided yet. So the leader is asked even where
   * nothing seems to change, and refuses where the voters are others than {@code from}.
   */
  private static void change(RaftClient by, List<ReplicaOf> from, List<ReplicaOf> to)
      throws IOException {
    SetConfigurationRequest.Arguments change =
        SetConfigurationRequest.Arguments.newBuilder()
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(peersOf(from))
            .setServersInNewConf(peersOf(to))
            .build();
    decided(() -> by.admin().setConfiguration(change));
  }

  private List<ReplicaOf> present() throws IOException {
    List<ReplicaOf> voters = all();
    if (voters.isEmpty()) {
      throw new IOException("this voter has not been added to the Raft group yet");
    }
    return voters;
  }

  /** The one for proposals, which is closed when the voters change: so a change has its own. */
  private synchronized RaftClient client() throws IOException {
    List<ReplicaOf> voters = present();
    RaftClient known = client;
    if (known != null && clientOf.equals(voters)) {
      return known;
    }
    if (known != null) {
      known.close();
    }
    RaftClient made = newClient(voters, PROPOSAL_MILLIS);
    client = made;
    clientOf = voters;
    return made;
  }

  private RaftClient newClient(List<ReplicaOf> voters, int requestMillis) {
    RaftProperties its = new RaftProperties(properties);
    RaftClientConfigKeys.Rpc.setRequestTimeout(its, millis(requestMillis));
    return RaftClient.newBuilder()
        .setProperties(its)
        .setParameters(parameters)
        .setRaftGroup(groupOf(voters))
        .setRetryPolicy(
            RetryPolicies.retryUpToMaximumCountWithFixedSleep(RETRIES, millis(RETRY_MILLIS)))
        .build();
  }

  @Override
  public void close() throws IOException {
    synchronized (this) {
      if (client != null) {
        client.close();
      }
    }
    server.close();
  }
}
