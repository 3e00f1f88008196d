package dev.millrace.engine.consensus;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.admin.InfoWriter;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.member.Member;
import dev.millrace.engine.consensus.member.NodeIdentity;
import dev.millrace.engine.part.PartContext;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.replication.Consensus;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server as a node of a group: reads who it is, then does what its {@link Member} says.
 *
 * <p>Owned by: executor thread.
 */
final class ConsensusNode implements Consensus, Gatekeeper, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsensusNode.class);

  private static final int TICKS_BETWEEN_LOOKS_AT_CLUSTER = 3;
  private static final int TICKS_BETWEEN_TRIES = 50;

  private final PartContext server;
  private final Config config;
  private final VoterLine voters;
  private final BackgroundThread files;
  private final NodeIdentityFile file;
  private final ClusterSeat seat;
  private @Nullable Member member;
  private long ticks;
  private long againAtTick = -1;
  private long shown = Long.MAX_VALUE;
  private volatile String name = "";

  ConsensusNode(PartContext server) {
    this.server = server;
    config = server.config();
    voters = new VoterLine(server);
    files = new BackgroundThread(server.executor());
    file = new NodeIdentityFile(config.persistence.logDirectory());
    seat = new ClusterSeat(server.commands());
    server.replication().consensus(this);
    server.replies().holdUntilAgreed(this::commitOffset);
    server.executor().execute(this::begin);
  }

  private void begin() {
    SegmentedLog log = server.replication().log().log();
    boolean isWhole = log != null && !log.recovery().fresh() && !log.recovery().lacksEnd();
    files.run(
        () -> file.begin(isWhole),
        (identity, failure) -> {
          if (identity == null) {
            String why = failure == null ? "" : String.valueOf(failure.getMessage());
            LOG.error("Cannot read or write consensus.node, retrying in 5 s: {}", why);
            againAtTick = ticks + TICKS_BETWEEN_TRIES;
          } else {
            begin(identity);
          }
        });
  }

  private void begin(NodeIdentity identity) {
    name = identity.node();
    member =
        new Member(
            config.consensus.group.value(),
            config.consensus.timeout.value(),
            identity,
            new ServerHost(server, voters::localHost, file, files),
            voters);
  }

  /**
   * Some time has gone by. What follows from it is done between two rounds: so no reply is written
   * and not held back yet.
   */
  void tick() {
    ticks++;
    Member present = member;
    if (present == null && ticks == againAtTick) {
      begin();
    }
    if (present != null) {
      server.executor().execute(present::tick);
      if (config.cluster.enabled.value() && ticks % TICKS_BETWEEN_LOOKS_AT_CLUSTER == 0) {
        server.executor().execute(() -> seat.look(present));
      }
    }
  }

  @Override
  public boolean isOn() {
    return true;
  }

  @Override
  public long commitOffset() {
    Member present = member;
    long offset = present == null ? Long.MAX_VALUE : present.agreed();
    if (offset >= 0 && offset != shown) {
      shown = offset;
      server.replication().agreedUpTo(offset);
    }
    return offset;
  }

  @Override
  public String nodeName() {
    return name;
  }

  /** What decides; null until it is known who this is. */
  @Nullable Member member() {
    return member;
  }

  VoterLine voters() {
    return voters;
  }

  @Override
  public @Nullable String refusal(Command command, Asked asked) {
    if (!command.touchesData() || command.has(CommandFlag.PUBSUB)) {
      return null;
    }
    Member present = member;
    return present == null
        ? "LOADING This node is loading its consensus group membership."
        : present.refusal(
            command.isWrite(),
            config.replication.minReplicasToWrite.intValue(),
            config.consensus.staleReads.value());
  }

  /** Its section of INFO. */
  void write(InfoWriter out) {
    Member present = member;
    Group group = present == null ? null : present.group();
    out.field("consensus_group", config.consensus.group.value());
    out.field("consensus_node", name);
    out.field(
        "consensus_state",
        present == null ? "starting" : present.state().name().toLowerCase(Locale.ROOT));
    if (group != null) {
      out.field("consensus_epoch", group.epoch());
      out.field("consensus_leader", group.leader().address());
      out.field("consensus_members", group.members().size());
    }
  }

  @Override
  public void close() {
    voters.close();
    files.close();
  }
}
