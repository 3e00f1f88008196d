package dev.millrace.engine.replication;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.core.DataAge;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Whether this server is a master or follows one, and how to change that.
 *
 * <p>Owned by: executor thread.
 */
public interface Role {
  /** The master that is followed; {@link ReplicaOf#NO_ONE} when this server is a master itself. */
  ReplicaOf master();

  /** The link to the master; null when this server is a master itself. */
  @Nullable LinkStatus link();

  /** Whether this is a replica that is connected to its master. */
  default boolean isLinkUp() {
    LinkStatus link = link();
    return link != null && link.isConnected();
  }

  /**
   * Becomes a replica of {@code master}, with a partial resync if the histories allow. With {@link
   * ReplicaOf#PENDING_ELECTION}, becomes a replica that has no master yet.
   */
  void follow(ReplicaOf master);

  /**
   * Swaps roles with one of this server's replicas: this server starts replicating from it, and
   * asks it to become the master.
   *
   * @param answered called on the executor thread, with true if the replica accepted
   */
  void handOver(ReplicaOf replica, Consumer<Boolean> answered);

  /** Becomes a master and continues the stream under a new replication ID. */
  void promote();

  /**
   * Starts a new, unrelated replication history from this master's dataset, in a new AOF. Until the
   * new AOF is ready, writes wait and {@link #mayBePromoted} is false.
   */
  void startNewHistory();

  /**
   * Protects this replica's data in case its master restarts with an empty dataset. The replica
   * then waits for a Sentinel failover instead of syncing from that master.
   *
   * @param sentinel the connection from the Sentinel; the protection ends when it closes
   * @param millis how long to wait for the failover
   */
  void keepData(Client sentinel, long millis);

  /**
   * Whether this replica has stopped at a command that it cannot execute. It will never catch up,
   * so only an operator may promote it.
   */
  boolean isStuck();

  /** Whether a failover may choose this server: see {@code ReplicaCondition}. */
  boolean mayBePromoted();

  /** How old this replica's data is. */
  DataAge age();

  /**
   * How stale this replica's data is, for the purpose of failover decisions. Negative if unknown or
   * not applicable.
   */
  default long stalenessMillis() {
    return age().stalenessMillis();
  }

  /** Formats a non-negative staleness for a message. */
  static String describeAge(long millis) {
    return DataAge.describe(millis);
  }

  /**
   * Returns the reason why a planned failover should not promote this replica now, or null if there
   * is none.
   */
  default @Nullable String handoverObstacle() {
    return age().isStale()
        ? "its data is " + describeAge(age().lagMillis()) + ", which exceeds replica-max-staleness"
        : writeObstacle();
  }

  /** Why this replica could not accept writes if it were promoted; null if it could. */
  @Nullable String writeObstacle();

  /** Schedules an ACK of the applied offset to the master. */
  void acknowledge();
}
