/**
 * Simulation tests that run the real server code under random faults. {@code ServerScenario} is the
 * entry point. It picks a random configuration ({@code Settings}). It then runs client traffic
 * ({@code Workload}), fault injection ({@code Faults}) and admin commands ({@code Operator})
 * concurrently. {@code Scans}, {@code Consumers} and {@code Surges} bring about what random traffic
 * on a small dataset would not, and {@code Reach} requires that the default seeds get there.
 *
 * <p>{@code Witness}, {@code Monitor} and {@code ResyncRules} check the servers during the run, and
 * {@code Ending} checks them afterwards. Each check verifies a documented guarantee. It also lists
 * the {@code Event}s that weaken the guarantee, such as a full disk.
 *
 * <p>{@code ServerSimulationTest} draws a whole run from its seed. Each run omits most features and
 * faults, so that it takes the others further (swarm testing). It draws:
 *
 * <ul>
 *   <li><b>Servers:</b> a master and up to two replicas, also in a chain, delayed or writable, with
 *       segments, backlog, retention, buffers and {@code maxmemory} of kilobytes; every {@code
 *       appendfsync}, {@code aof-write-before-reply} and eviction policy, {@code appendonly no},
 *       compression.
 *   <li><b>Clients:</b> commands of every core value type, key and field expiry (also on access),
 *       transactions of up to 20,000 commands, scripts and blocking commands; slow readers, and
 *       clients that outlast {@code timeout}; a TTL set during the scan of a large hash; writes
 *       right behind the start of a snapshot; consumers that wait on lists, sorted sets and Redis
 *       Streams until they are served; a cache that overflows or fragments memory; a write peak
 *       that postpones a rewrite.
 *   <li><b>Disk faults:</b> slow and hanging operations, failed reads, writes and fsyncs, a lack of
 *       file descriptors, another program that fills the volume, removed files and directories,
 *       corrupt sectors, a replaced volume.
 *   <li><b>Other faults:</b> {@code kill -9} and power failures, also between any two disk
 *       operations; slow, stalled and broken links, also at a chosen byte of a base; bursts of
 *       writes that outrun a replica, or that it misses; clock jumps.
 *   <li><b>Before the faults:</b> in some runs: a promotion in the middle of a chain, a write while
 *       the disk hangs, or the shutdown of a replica whose segments begin in another database.
 *   <li><b>After the faults:</b> in some runs: a full sync or catch-up over a link so slow that it
 *       outlasts {@code repl-timeout}, and which may then stall.
 *   <li><b>An operator:</b> {@code BGSAVE}, {@code BGREWRITEAOF}, {@code CONFIG SET}, {@code CLIENT
 *       PAUSE}, {@code CLIENT KILL}, {@code FAILOVER}, {@code REPLICAOF}, {@code FLUSHALL}, {@code
 *       SHUTDOWN} and SIGTERM.
 * </ul>
 *
 * <p>The package {@code disk} says what a power failure loses. A sector decays only while no server
 * runs, and is not overwritten while its segment may be sent: a running server is not promised to
 * notice either in time.
 *
 * <p>A dataset of kilobytes would be scanned at once, and would never fill a slab. So two thirds of
 * the servers get smaller limits for snapshots: a value is saved in slices from 100 to 4,000 bytes
 * instead of 1 MB, the scan pauses at a queue of 256 KB, and each slice takes time. In half of the
 * servers, defragmentation also moves blocks that are not worth it. {@code SnapshotInsight} and
 * {@code Insight} set this by reflection, because the server has no hooks for tests.
 *
 * <p>The model records each master's effects on their way into the stream, and replays them on a
 * bare dataset. So it knows the dataset at every offset of every history, without the AOF, recovery
 * or replication. These are checked:
 *
 * <ul>
 *   <li><b>Datasets are right:</b> every key against the model, with its consumer groups and expiry
 *       times: after each start, full sync, rollback and promotion, after every 128 KB of stream,
 *       and in the replies to reads.
 *   <li><b>Snapshots are exact:</b> if a command has changed a key that the scan had not saved, the
 *       file equals the model at the offset in its header.
 *   <li><b>Blocked clients are served:</b> by the time of the producer's reply, in the order in
 *       which they blocked, each with its own element.
 *   <li><b>Transactions are atomic:</b> no reply, snapshot or sealed segment of any server has a
 *       part of a transaction that outlasts a replica's turn.
 *   <li><b>Acknowledged writes survive:</b> as "When a write is safe" in
 *       docs/reference/durability.md promises, and as {@code WAIT}, {@code WAITAOF}, {@code SAVE}
 *       and exit status 0 do. A start finds all that was reported as fsynced, and after a kill all
 *       that was written.
 *   <li><b>Replies keep their order:</b> against the disk and the sockets, whenever a socket gets
 *       the reply to a write: the AOF and every replica that keeps up have that write, as {@code
 *       aof-write-before-reply} promises. No such replica is ahead of a healthy AOF. Under {@code
 *       appendfsync always} it is fsynced. A demoted master has sent them all that it acknowledged.
 *       Nothing but a fault of the AOF's disk holds a reply for 50 ms.
 *   <li><b>{@code WAIT} and {@code WAITAOF} count correctly:</b> against the ACKs and accepted
 *       {@code PSYNC}s on the sockets and the fsyncs on all disks, also after a pop that had
 *       blocked.
 *   <li><b>Reads are durable:</b> a value that one client reads from a master right after another
 *       wrote it, also by a blocked read, is in the AOF, and the restart after a crash has it,
 *       unless the disk was a second behind. Under {@code appendfsync always} it is fsynced, on
 *       masters and replicas.
 *   <li><b>The disk is not late:</b> against the disk itself: unless its reply waits for the AOF
 *       write, no write runs while an earlier one is overdue (see "On a slow disk" in
 *       docs/reference/durability.md), and on a healthy disk nothing is unsynced after 1.2 s.
 *   <li><b>Redis can take over:</b> after a clean stop or a kill, a model of its loader (see "In
 *       place" in docs/reference/migrating.md) finds the model's dataset, or refuses where it may.
 *       {@code StockLoaderTest} compares that model with Redis.
 *   <li><b>Bounds hold:</b> {@code maxmemory}, the free-space limit and {@code aof-retention-size};
 *       no temporary or deleted file keeps its space.
 *   <li><b>Retention deletes only what it may:</b> at each deletion of a segment: a limit is
 *       exceeded, a restart does not need it, and no replica that is connected or within its grace
 *       has its last ACK in it.
 *   <li><b>Reports are true:</b> the written and durable offsets against the disk; a replica's age
 *       is never too low; no {@code MISCONF}, AOF error, failed start or exit status 1 without a
 *       fault that explains it.
 *   <li><b>No needless timeout:</b> a link times out only after a fault or a pause that can silence
 *       it.
 *   <li><b>No needless full sync:</b> the reason of each full sync and rollback has a cause since
 *       its replica was last caught up.
 *   <li><b>A broken full sync resumes:</b> also if the link, the snapshot or a server fails while
 *       the base is both written and sent. The reason for each refusal must be true, as judged by
 *       the files on both disks and the faults so far.
 *   <li><b>Liveness:</b> a link comes up within 8 s of the last fault in its chain, and the AOF
 *       recovers within 4 s of an error's end; once the faults end, writes are served and replicas
 *       catch up within 30 s.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.simulation.scenario;

import org.jspecify.annotations.NullMarked;
