/**
 * Outbound connections to other servers, on blocking sockets with optional TLS.
 *
 * <ul>
 *   <li>{@code BlockingClient} is the RESP client for threads that may block.
 *   <li>{@code DuplexSocket} reads and writes on virtual threads, for threads that must not block.
 *   <li>{@code RequestWriter} and {@code ReplyReader} implement the client side of RESP2 for both.
 *   <li>{@code ErrorTexts} holds the errors that both ends must agree on.
 * </ul>
 *
 * <p>The package does not depend on the server, so tools and benchmarks use it too.
 */
@NullMarked
package dev.millrace.engine.client;

import org.jspecify.annotations.NullMarked;
