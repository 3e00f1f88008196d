package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.PacketType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica takes its working master's place without a write lost (CLUSTER FAILOVER).
 *
 * <pre>
 *   the replica                                    its master
 *   ASKED: HANDOVER sent                     ───►  PAUSED: holds writes, says how far its stream is
 *   CATCHING_UP: to where the writes stopped ◄───
 *   READY: has it all, and asks for votes
 * </pre>
 *
 * <p>A master that has died and started again holds writes no more, and what it takes then the
 * replica would not have. So both ask each other all the time, and the replica goes on only while
 * answers are fresh.
 *
 * <p>Forced, the replica needs nothing but votes. After {@value #LIMIT_MILLIS} ms it is as if
 * nobody had asked.
 */
final class Handover {
  private static final Logger LOG = LoggerFactory.getLogger(Handover.class);
  private static final long LIMIT_MILLIS = 5_000;

  /** So much longer does the master wait, for a slower clock and for the news of its successor. */
  private static final long NEWS_MILLIS = 1_000;

  /** So old may an answer be. A master that starts takes no writes for two seconds. */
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
  private long masterStoodMillis;

  /** The replica's master, or the master's successor. */
  private @Nullable Node partner;

  Handover(World world, Host host, Sender sender) {
    this.world = world;
    this.host = host;
    this.sender = sender;
  }

  /** Whether this replica is on its way to take over from a master that may be well. */
  boolean isWanted() {
    return stage != Stage.NONE && stage != Stage.PAUSED;
  }

  /** Whether nothing but votes is missing. */
  boolean isReady() {
    long now = world.now();
    boolean ready =
        stage == Stage.FORCED || (stage == Stage.READY && now - masterStoodMillis <= FRESH_MILLIS);
    return ready && now <= endsMillis;
  }

  /** A user wants this replica to be the master. */
  void begin(Node master) {
    start(Stage.ASKED, LIMIT_MILLIS);
    partner = master;
    sender.askForHandover(master);
    askPartner();
  }

  /** The same, whatever the master has that this replica has not. */
  void force() {
    start(Stage.FORCED, LIMIT_MILLIS);
  }

  private void start(Stage first, long limitMillis) {
    end();
    stage = first;
    endsMillis = world.now() + limitMillis;
    masterOffset = -1;
    masterStoodMillis = 0;
  }

  /** A replica of this master wants to take over. */
  void askedBy(Node replica, Link link) {
    LOG.info("Manual failover requested by replica {}: pausing writes", replica);
    start(Stage.PAUSED, LIMIT_MILLIS + NEWS_MILLIS);
    partner = replica;
    host.holdWrites(true);
    sender.paused(true);
    sender.ask(link, PacketType.PING);
  }

  /**
   * The master holds writes, and its stream ends there.
   *
   * @param askedMillis when the question was sent that it answers by this; 0 where it answers none
   */
  void masterStands(long offset, long askedMillis) {
    masterStoodMillis = Math.max(masterStoodMillis, askedMillis);
    if (partner != null && offset > masterOffset) {
      LOG.info("Received replication offset for paused master manual failover: {}", offset);
      masterOffset = offset;
      stage = Stage.CATCHING_UP;
      advance();
    }
  }

  /** Looks whether it is time to go on, or to give up. */
  void advance() {
    if (stage != Stage.NONE && world.now() > endsMillis) {
      LOG.warn("Manual failover timed out.");
      end();
      return;
    }
    if (stage == Stage.CATCHING_UP && hasAll()) {
      LOG.info("All master replication stream processed, manual failover can start.");
      stage = Stage.READY;
    }
    askPartner();
  }

  private void askPartner() {
    if (partner != null) {
      sender.pingUnlessPending(partner);
    }
  }

  /**
   * Whether this replica has caught up. Until its link is up, its offset may belong to another
   * master's stream. A silent link is no obstacle: an idle master sends only a rare PING.
   */
  private boolean hasAll() {
    return host.offset() >= masterOffset && host.isLinkUp();
  }

  /** It is done, or will not be. */
  void end() {
    if (stage == Stage.PAUSED) {
      host.holdWrites(false);
      sender.paused(false);
    }
    stage = Stage.NONE;
    partner = null;
  }
}
