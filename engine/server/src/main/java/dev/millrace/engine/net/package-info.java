/**
 * Networking: event loops read requests into batches for the executor and send its replies.
 *
 * <p>A connection has at most one batch in flight. Meanwhile it fills a second batch up to a limit,
 * and then leaves further bytes in the socket. It reads beyond that only where stopping could
 * deadlock ({@code Intake}).
 *
 * <p>An event loop copies its input into the connection's off-heap buffer, decodes it in place,
 * looks up the commands and hashes their first keys. On {@code tls-port}, connections first pass
 * through {@code TlsEntrance} (decision 0018). {@code Offering} decides when and on which core the
 * executor is woken (decision 0009).
 */
@NullMarked
package dev.millrace.engine.net;

import org.jspecify.annotations.NullMarked;
