/**
 * Connections that this process makes to other servers, on blocking sockets with optional TLS.
 *
 * <ul>
 *   <li>{@code BlockingClient} is the RESP client for a thread that may wait.
 *   <li>{@code DuplexSocket} reads and writes on virtual threads, for a thread that must not wait.
 *   <li>{@code RequestWriter} and {@code ReplyReader} are the client's side of RESP2, for both.
 * </ul>
 *
 * <p>Nothing here knows the server, so tools and benchmarks use it too.
 */
@NullMarked
package dev.millrace.engine.client;

import org.jspecify.annotations.NullMarked;
