/**
 * Networking: event loops read requests, pass them to the executor in batches, and send the
 * replies.
 *
 * <p>The executor has at most one batch of each connection at a time. Meanwhile the event loop
 * fills a second batch. Once that is full, the loop stops reading the socket, unless stopping could
 * deadlock with the client ({@code Intake}).
 *
 * <p>An event loop copies its input into the connection's off-heap buffer and decodes it in place.
 * It also looks up each command and hashes the command's first key. On {@code tls-port},
 * connections first pass through {@code TlsAcceptor} (decision 0018). {@code Offering} decides when
 * and on which core the executor is woken (decision 0009).
 */
@NullMarked
package dev.millrace.engine.net;

import org.jspecify.annotations.NullMarked;
