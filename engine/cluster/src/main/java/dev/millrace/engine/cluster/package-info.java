/**
 * The plugin that makes the server a Redis Cluster node.
 *
 * <p>Start with the package {@code state}, which holds the cluster state machine. It runs on the
 * executor thread, so a slot's owner never changes during a command. {@code Bus} does the socket
 * I/O on virtual threads.
 *
 * <p>Before each command, {@code Redirects} checks that this node serves the command's keys. For a
 * single key, the check is one table lookup, because the key's hash already contains its slot
 * number.
 */
@NullMarked
package dev.millrace.engine.cluster;

import org.jspecify.annotations.NullMarked;
