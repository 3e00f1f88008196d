/**
 * The server: everything between a client's socket and the replication stream.
 *
 * <p>Beside the threads that ARCHITECTURE.md lists, these run when they are needed:
 *
 * <ul>
 *   <li>{@code transfer-look}: checks in the AOF that a command begins where a replica asks to
 *       resume.
 *   <li>{@code link-compress}: up to four compress the live stream for replicas that take zstd.
 *   <li>{@code master-ahead}: receives the stream while a full sync comes over a second connection.
 *   <li>{@code delayed-read}: reads our own AOF again for a delayed replica.
 *   <li>{@code rdb-reader}, {@code log-decoder}: read ahead of the thread that loads a dataset (the
 *       executor, or the link in a full sync), through a bounded queue ({@code WorkAhead}).
 *   <li>{@code aof-compression}: compresses older segments, while there are any.
 *   <li>{@code log-start}, {@code background}: rare file work, such as starting an AOF or CONFIG
 *       REWRITE. A second {@code background} thread saves the positions of replicas.
 *   <li>{@code warm-up}, {@code warm-up-load}: run a second, empty server for a few seconds, with
 *       threads of its own.
 *   <li>{@code lua-start}: creates the Lua state at the first script, or after two seconds.
 *   <li>{@code prepared-pages}: maps memory before the allocator needs it (decision 0012).
 *   <li>{@code accept-*}: accepts the clients of one listening socket.
 *   <li>{@code tls-handshake}: computes TLS handshakes, one step at a time.
 *   <li>{@code millrace-certificates}: reloads certificates for {@code tls-auto-reload-interval}.
 *   <li>{@code millrace-times}: records when the stream reached its offsets, for recovery by time.
 *   <li>{@code migrate-watchdog}: closes a connection of MIGRATE that is idle or stalled.
 *   <li>{@code http-*}, {@code changes}: the HTTP port and the change stream, each in its plugin.
 *   <li>{@code to-voters}, {@code to-voter}, {@code to-node}, {@code voter-health-*}: consensus.
 * </ul>
 *
 * <p>At most 16 {@code transfer-*} threads run at once. {@code millrace-ledger} loads Chronicle
 * Queue after the port is open (decision 0017). Decision 0009 says when threads are woken.
 */
@NullMarked
package dev.millrace.engine;

import org.jspecify.annotations.NullMarked;
