/**
 * The server: everything between a client's socket and the replication stream.
 *
 * <p>In addition to the threads that ARCHITECTURE.md lists, these threads run on demand:
 *
 * <ul>
 *   <li>{@code transfer-look}: checks in the AOF that a replica's resume offset is at a command
 *       boundary.
 *   <li>{@code link-compress}: up to four threads compress the live replication stream for replicas
 *       that accept zstd.
 *   <li>{@code master-ahead}: receives the replication stream while a full sync arrives over a
 *       second connection.
 *   <li>{@code history-fetch}: fetches the master's older segments, for a gap or for absent
 *       replicas. {@code history-store} verifies and fsyncs them.
 *   <li>{@code base-query}: on a replica that is far behind, asks whether a base would come first.
 *   <li>{@code delayed-read}: on a delayed replica, reads the local AOF back.
 *   <li>{@code rdb-reader}, {@code log-decoder}: read ahead of the thread that loads a dataset (the
 *       executor, or the master link in a full sync), through a bounded queue ({@code WorkAhead}).
 *   <li>{@code aof-compression}: compresses older segments, until none are left.
 *   <li>{@code log-start}, {@code background}: rare file work, such as starting an AOF or CONFIG
 *       REWRITE. A second {@code background} thread saves the positions of replicas.
 *   <li>{@code warm-up}, {@code warm-up-load}: warm up the JIT compiler once, by running temporary
 *       servers with their own threads.
 *   <li>{@code lua-start}: creates the Lua state at the first script, or after two seconds.
 *   <li>{@code lua-close}: frees a Lua state that has been replaced.
 *   <li>{@code prepared-pages}: maps memory before the allocator needs it (decision 0012).
 *   <li>{@code accept-*}: accepts the clients of one listening socket.
 *   <li>{@code tls-handshake}: computes TLS handshakes, one step at a time. {@code tls-timeout}
 *       ends those that stall.
 *   <li>{@code supervision}: tells systemd what the server is doing.
 *   <li>{@code millrace-certificates}: reloads certificates for {@code tls-auto-reload-interval}.
 *   <li>{@code millrace-times}: records the replication offset over time, for point-in-time
 *       recovery.
 *   <li>{@code forced-end}: halts the server if SHUTDOWN FORCE makes no progress.
 *   <li>{@code server-log}, {@code forced-end-log}, {@code lock-notice}: write the server log, and
 *       a shutdown's notice in the lock file, which a hung disk may block.
 *   <li>{@code migrate-watchdog}: closes idle or stalled MIGRATE connections.
 *   <li>{@code http-*}, {@code changes}: serve the HTTP port and the change stream, each in its
 *       plugin.
 *   <li>{@code changes-snapshot}: converts a base for a snapshot of the change stream.
 *   <li>{@code bus listener}, {@code slot-import}: belong to the cluster plugin.
 *   <li>{@code to-voters}, {@code to-voter}, {@code to-node}, {@code voter-health-*}, {@code
 *       consensus-*}, {@code check-voter}: belong to the consensus plugin.
 * </ul>
 *
 * <p>Replicas that are current have one {@code transfer-*} thread per core, but at least 4 and at
 * most 16. The others share one fewer. {@code millrace-ledger} loads Chronicle Queue after the port
 * is open (decision 0017). Decision 0009 says when threads are woken.
 */
@NullMarked
package dev.millrace.engine;

import org.jspecify.annotations.NullMarked;
