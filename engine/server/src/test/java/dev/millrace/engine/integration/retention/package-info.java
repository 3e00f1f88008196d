/**
 * What servers retain for replicas that lag or are absent, how they report it, and how a new node
 * fetches it.
 *
 * <p>Tests {@code aof.retention}, {@code aof.fetch}, {@code engine.replication}, {@code
 * engine.persistence} and {@code engine.following.history}.
 */
@NullMarked
package dev.millrace.engine.integration.retention;

import org.jspecify.annotations.NullMarked;
