package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.PacketType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manual failover (CLUSTER FAILOVER): a replica replaces its healthy master without losing writes.
 *
 * <pre>
 *   replica                                      master
 *   ASKED: has sent HANDOVER               ───►  PAUSED: pauses writes, reports its offset
 *   CATCHING_UP: replicates to that offset ◄───
 *   READY: caught up, requests votes
 * </pre>
 *
 * <p>A master that restarts is no longer paused and could accept writes that the replica lacks. So
 * the two ping each other continuously, and the replica proceeds only while the replies are recent.
 *
 * <p>With FORCE, the replica needs only the votes. The attempt is abandoned after {@value
 * #LIMIT_MILLIS} ms.
 */
final class Handover {
  private static final Logger LOG = LoggerFactory.getLogger(Handover.class);
  private static final long LIMIT_MILLIS = 5_000;

  /**
   * The master keeps writes paused this long beyond the manual failover's timeout. The margin
   * covers clock drift, and the time until the master hears that its replica was promoted.
   */
  private static final long GRACE_MILLIS = 1_000;

  /**
   * In a manual failover, the master repeatedly confirms that its writes are paused. The replica
   * trusts each confirmation for this long. The value must stay below two seconds, because a master
   * that restarts forgets the pause and accepts writes two seconds later.
   */
  private static final long FRESH_MILLIS = 1_800;

  private enum Stage {
    NONE,
    ASKED,
    CATCHING_UP,
    READY,
    FORCED,
    PAUSED
  }

  private final World world;
  private final Host host;
  private final Sender sender;
  private Stage stage = Stage.NONE;
  private long endsMillis;
  private long masterOffset;
  private long pauseConfirmedMillis;

  /** The other node in the failover: the master, or the replica that will replace it. */
  private @Nullable Node partner;

  Handover(World world, Host host, Sender sender) {
    this.world = world;
    this.host = host;
    this.sender = sender;
  }

  /** Whether a manual failover to this replica is in progress. */
  boolean isRequested() {
    return stage != Stage.NONE && stage != Stage.PAUSED;
  }

  /** Whether the replica may request votes. */
  boolean isReady() {
    long now = world.now();
    boolean ready =
        stage == Stage.FORCED
            || (stage == Stage.READY && now - pauseConfirmedMillis <= FRESH_MILLIS);
    return ready && now <= endsMillis;
  }

  /** Starts a manual failover that is coordinated with the master. */
  void begin(Node master) {
    start(Stage.ASKED, LIMIT_MILLIS);
    partner = master;
    sender.askForHandover(master);
    pingPartner();
  }

  /** Starts a manual failover without catching up with the master. */
  void force() {
    start(Stage.FORCED, LIMIT_MILLIS);
  }

  private void start(Stage first, long limitMillis) {
    end();
    stage = first;
    endsMillis = world.now() + limitMillis;
    masterOffset = -1;
    pauseConfirmedMillis = 0;
  }

  /** Pauses writes, because a replica of this master has requested a manual failover. */
  void onRequest(Node replica, Link link) {
    if (host.isLedByVoters()) {
      LOG.warn(
          "Manual failover denied to replica {}: voters elect this shard's leader. Run MILLRACE"
              + " CONSENSUS TAKEOVER on a follower instead",
          replica);
      return;
    }
    LOG.info("Manual failover requested by replica {}: pausing writes", replica);
    start(Stage.PAUSED, LIMIT_MILLIS + GRACE_MILLIS);
    partner = replica;
    host.holdWrites(true);
    sender.paused(true);
    sender.ping(link, PacketType.PING);
  }

  /**
   * Called for each packet from the paused master. Records the offset that this replica must reach.
   *
   * @param pingSentMillis if the packet is a PONG, the time at which the PING was sent; otherwise 0
   */
  void onMasterPaused(long offset, long pingSentMillis) {
    pauseConfirmedMillis = Math.max(pauseConfirmedMillis, pingSentMillis);
    if (partner != null && offset > masterOffset) {
      LOG.info("Received replication offset for paused master manual failover: {}", offset);
      masterOffset = offset;
      stage = Stage.CATCHING_UP;
      advance();
    }
  }

  /** Advances the failover, or aborts it on timeout. */
  void advance() {
    if (stage != Stage.NONE && world.now() > endsMillis) {
      LOG.warn("Manual failover timed out.");
      end();
      return;
    }
    if (stage == Stage.CATCHING_UP && isCaughtUp()) {
      LOG.info("All master replication stream processed, manual failover can start.");
      stage = Stage.READY;
    }
    pingPartner();
  }

  private void pingPartner() {
    if (partner != null) {
      sender.pingUnlessPending(partner);
    }
  }

  /**
   * Whether this replica has reached the paused master's offset. The replication link must be up,
   * because the offset could otherwise date from a previous master. Recent traffic is not required,
   * because an idle master sends only occasional PINGs.
   */
  private boolean isCaughtUp() {
    return host.offset() >= masterOffset && host.isLinkUp();
  }

  /** Resets the state after the failover has completed or been aborted. */
  void end() {
    if (stage == Stage.PAUSED) {
      host.holdWrites(false);
      sender.paused(false);
    }
    stage = Stage.NONE;
    partner = null;
  }
}
