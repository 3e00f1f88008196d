/**
 * Simulates the life of a deployment while one of its nodes is away. Each way to fail over supplies
 * a {@code Deployment}, and runs the seeds by extending {@code LifeSimulation}.
 *
 * <p>A seed draws a {@code Plan}, which is the same for every deployment. {@code Life} plays its
 * {@code Event}s on the {@code Nodes}, one at a time, and {@code Dataset} knows the keys that every
 * running node has had.
 *
 * <p>One node is stopped, killed or partitioned, as a replica or as the master. While it is away, a
 * seed plays up to 11 {@code Event}s in any order, on nodes with an AOF or with only an RDB file:
 * planned failovers and failbacks, crashes of the master, a master that restarts empty, clean
 * restarts, a replica replaced by an empty node, restarted Sentinels, the retention passing, and a
 * dataset that grows, drains, expires or is flushed. A replica may load for longer than a failover
 * takes, a former master may return to a volume without room for two copies of its data, and a
 * write peak may exceed the default retention, which is 128 KB here.
 *
 * <p>After each event, and after the node's return, there must be one master, it must have every
 * write that all running nodes had, and its replicas must equal it. The return may take one full
 * sync, and no remedy by an operator. If the master has listed the node as able to resume, it may
 * take none, unless the node has lost its position or cannot roll back. A loading replica must not
 * report that it is a master. A new node that stops fetching must say why, and must not stop within
 * what the default retention keeps after a peak.
 *
 * <p>Between the events, {@code Observer}s look at the deployment from outside. Only {@code
 * ObservedLifeTest} has the last four:
 *
 * <ul>
 *   <li><b>{@code AbsentList}:</b> The master lists every node that is away, unless a promotion has
 *       dropped a lost entry, the master has restarted without an AOF, or {@code StockReplica} was
 *       unknown to it and has passed for that node.
 *   <li><b>{@code NightlyBackup}:</b> It runs after every third event on average, and is restored
 *       to up to four random seconds at the end. Each restore has exactly the keys of that time. It
 *       may be refused only if the master changed, restarted or had no AOF between two runs, or the
 *       backup needed a full sync.
 *   <li><b>{@code MovingReader}:</b> It reads the change stream from a random node each time, and
 *       keeps an exact copy. A change has the same ID on all nodes and at all times, and only
 *       retention may make a node refuse an ID.
 *   <li><b>{@code WaitingClient}:</b> It writes and sends {@code WAIT} while a backup acknowledges
 *       the same write. At least as many replicas as {@code WAIT} reports have the write.
 *   <li><b>{@code StockReplica}:</b> It returns after every third event on average, with the
 *       handshake of Redis. In a cluster, it never begins at a stale offset outside the backlog.
 *       Elsewhere, it resumes whenever the AOF has its offset.
 * </ul>
 *
 * <p>In {@code InterruptedFetchTest}, a new node that fetches history (see "A new node fetches the
 * history" in docs/reference/absent-replicas.md) is interrupted twice: by a crash, a power failure,
 * a shutdown, a promotion, a rollback, a full sync, a full disk, a reset link, or a crash or change
 * of its master. It must keep its data, complete the fetch, and then serve the absent replica.
 */
@NullMarked
package dev.millrace.engine.simulation.life;

import org.jspecify.annotations.NullMarked;
