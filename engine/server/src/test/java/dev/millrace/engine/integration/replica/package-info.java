/**
 * How a replica applies its master's stream: at once or delayed, with expired TTLs, and with
 * commands or types that it does not accept from clients.
 *
 * <p>Tests {@code engine.following} and {@code engine.recovery}.
 */
@NullMarked
package dev.millrace.engine.integration.replica;

import org.jspecify.annotations.NullMarked;
