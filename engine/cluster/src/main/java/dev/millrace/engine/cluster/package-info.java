/**
 * The plugin that makes the server a Redis Cluster node.
 *
 * <p>Start with the package {@code state}, which makes all decisions. {@code Bus} runs the sockets
 * on virtual threads, but decisions are made on the executor, so a slot's owner never changes while
 * a command runs. {@code Redirects} checks before each command that its keys are local. A key's
 * hash includes its slot, so this is one table lookup for a single key.
 */
@NullMarked
package dev.millrace.engine.cluster;

import org.jspecify.annotations.NullMarked;
