package dev.millrace.engine.replication.role;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.promotion.PromotionRequest;
import dev.millrace.engine.promotion.PromotionRequest.Kind;
import dev.millrace.engine.promotion.PromotionRequest.Mechanism;
import dev.millrace.engine.promotion.PromotionRule;
import dev.millrace.engine.promotion.ReplicaFacts;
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

  /** Whether this server follows a master, or waits for one to be elected. */
  default boolean isReplica() {
    return link() != null;
  }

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
   * Checks that a promotion would discard only what a delayed replica has been told to discard.
   *
   * @throws dev.millrace.engine.command.CommandError if other writes wait to be applied
   */
  void requireEndReached();

  /**
   * Starts a new, unrelated replication history from this master's dataset, in a new AOF. Until the
   * new AOF is ready, writes wait and {@link #isComplete} is false.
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
   * Whether this replica has stopped at a command that it cannot execute, or has skipped a write
   * that failed. Only an operator may promote it.
   */
  boolean hasFailedCommand();

  /**
   * Whether this replica is delayed or stuck. Its data is old and will not catch up, so Sentinel
   * and Cluster must not offer it to clients.
   */
  boolean isHidden();

  /** Whether the dataset contains every write up to its offset. */
  boolean isComplete();

  /** What this server knows about its own fitness for a promotion. */
  ReplicaFacts facts();

  /**
   * Whether the voters may elect this server. They elect only in-sync replicas, so they set no
   * limit on the age. Skipped data does not count: all nodes of a group lack the same.
   */
  default boolean mayBePromoted() {
    ReplicaFacts facts = facts();
    return facts.content() == ReplicaFacts.Content.SKIPPED_DATA
        || PromotionRule.consents(
            facts, PromotionRequest.ofAnyAge(Mechanism.VOTERS, Kind.AUTOMATIC));
  }

  /** How old this replica's data is. */
  DataAge age();

  /** Why this replica could not accept writes if it were promoted; null if it could. */
  @Nullable String writeObstacle();

  /** Schedules an ACK of the applied offset to the master. */
  void acknowledge();
}
