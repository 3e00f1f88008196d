package dev.millrace.engine.simulation.failover;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.Service;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** A mechanism for automatic failover: how an operator uses it, and what its manual promises. */
public interface FailoverMechanism {
  /** The directives that each member needs. */
  List<String> directives();

  /**
   * Makes the running members replicas of the first one, and starts the arbiters.
   *
   * @param onPromotion to be called whenever the mechanism has made a member the master
   */
  void deploy(List<Member> members, Consumer<Member> onPromotion) throws Exception;

  /** The servers that vote: the Sentinels, or the masters of the other shards. */
  List<Service> arbiters();

  /** How many arbiters an election needs. */
  int quorum();

  /** The address of the master to which this arbiter sends clients; empty if there is none. */
  String announcedBy(Service arbiter);

  /** Whether every server knows all others, and considers them healthy. */
  boolean isSettled();

  /** Requests a planned failover, to the given replica if the operator can choose. */
  Reply handOver(Member replica);

  /** Requests a failover that may discard writes. */
  Reply force(Member replica);

  /**
   * Applies the manual's remedy wherever the servers ask an operator to choose between datasets.
   */
  void resolveConflicts();

  /** The directive and the value that exclude a replica from automatic failovers. */
  List<String> exclusion();

  /** The greatest age of a replica's data that allows an automatic promotion. */
  Duration ageLimit();

  /** The longest time until writes are accepted again. */
  Duration outageLimit(Disturbance disturbance);
}
