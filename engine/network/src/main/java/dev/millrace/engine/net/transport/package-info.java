/**
 * Moves bytes between sockets and memory without interpreting them (decision 0032).
 *
 * <p>A {@link dev.millrace.engine.net.transport.Transport} provides a {@code Listener} for each
 * address and a {@code Driver} for each event loop. The driver turns an accepted socket into a
 * {@code Link}, which reports to an {@code Endpoint}. {@code SocketLink} has the logic that all
 * transports share; {@code UringDriver}, {@code EpollDriver} and {@code NioDriver} make the system
 * calls. The io_uring and epoll drivers call Linux through the FFM API and allocate nothing per
 * request.
 */
@NullMarked
package dev.millrace.engine.net.transport;

import org.jspecify.annotations.NullMarked;
