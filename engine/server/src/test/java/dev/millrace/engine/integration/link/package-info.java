/**
 * The connection between a master and a replica: the bytes that it carries, its compression and
 * timeouts, and how both ends report it.
 *
 * <p>Tests {@code engine.replication} and {@code engine.following.link}.
 */
@NullMarked
package dev.millrace.engine.integration.link;

import org.jspecify.annotations.NullMarked;
